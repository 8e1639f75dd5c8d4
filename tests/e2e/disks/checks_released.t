#!/bin/bash
# CHECK TABLE and the checks of base copies beside the previous release.
# Needs: 0.4.0 mariadb sqlite3
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/disks/pages.sh
. "$(dirname "$0")/pages.sh"

OLD=$("$ROOT/scripts/released" 0.4.0) || give_up 'release 0.4.0 is built'
old() { DROVER=$OLD/drover DROVER_AGENT=$OLD/droverd "$@"; }
check_gives() { # REGEX: on n1
	run mariadb --no-defaults --protocol=tcp -h 127.0.0.1 -P $((base + 3)) -u root -N main -e 'CHECK TABLE t'
	grep -Eq -- "$1" <<<"${out//$'\t'/,}"
}
upgrade() { # NODE
	must stop "$1" --yes
	must start "$1"
	wait_health healthy || give_up 'the cluster becomes healthy'
}
TABLE='CREATE TABLE t(a); CREATE INDEX by_a ON t(a); INSERT INTO t VALUES(1)'

old start_cluster c --nodes 2
wait_for 60 log_has 1 'feature level 4'
must_write "$TABLE"
upgrade 1
holds 'during an upgrade, CHECK TABLE says that it has not checked' \
	check_gives '^main.t,check,note,The table was not checked.* upgrade all nodes'
must transfer 1
must backup enable "$WORK/mixed"
holds 'a base copy is compared with the old node' backup_has '"@{$_->{base_compared_with}}" eq "n2"'
run_is 0 'the old release verifies it' old d backup verify
upgrade 2
holds 'afterwards the table is checked' until_true 60 check_gives '^main.t,check,status,OK$'
must stop all --yes

old start_cluster single --nodes 1
wait_for 60 log_has 1 'feature level 4'
must_write "$TABLE"
old must backup enable "$WORK/old"
run_is 0 "the old release's base copy verifies" d backup verify "$WORK/old"
like "$out" ': not compared$' 'and counts as not compared'
old must stop 1 --yes
find_leaf "$(database_file 1 1)" by_a
put_page "$(database_file 1 1)" "$page" /dev/zero
old must start 1
wait_for 60 has_leader
old must backup now --base
run d backup verify "$WORK/old" --latest
like "$code $err" '^1 .*base copy of .*namespace with id 1' 'verify finds a damaged index inside a base copy'
finish
