#!/bin/bash
# Affected rows, ids and warnings pass between nodes of release 0.4.0 and new ones, in both directions.
# Needs: 0.4.0 python3
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

OLD=$("$ROOT/scripts/released" 0.4.0) || give_up 'release 0.4.0 is built'
old() { DROVER=$OLD/drover DROVER_AGENT=$OLD/droverd "$@"; }
effects() { # NODE DATABASE [released]
	/usr/bin/python3 -B "$ROOT/tests/e2e/sqlfuzz/reported.py" $((base + 4 * $1 - 1)) "${@:2}" 2>&1
}
upgrade() { # NODE
	must stop "$1" --yes
	must start "$1"
	wait_health healthy || give_up 'the cluster becomes healthy'
}

old make_cluster c --nodes 2 --mysql-compat 8.4
set_key 1 raft balance no
set_key 2 raft balance no
old must start all
wait_for 60 log_has 1 'feature level 4'
upgrade 1

must transfer 2
is "$(effects 1 a released)" '19 statements' 'a new node forwards to an old leader'
must transfer 1
is "$(effects 2 b released)" '19 statements' 'an old node forwards to a new leader'

upgrade 2
wait_for 60 log_has 2 'feature level [5-9]'
is "$(effects 2 c)" '26 statements' 'after the upgrade, all reports are right'
run_is 0 "0.4.0's command line inserts" old d sql -d c -o json -e 'INSERT INTO t (id) VALUES (70), (71)'
like "$out" '"changes":2,"last_rowid":71' 'and gets the last rowid'
finish
