#!/bin/bash
# Clusters written by release 0.2.0 open whole: one that was stopped, and one that was killed. They hold
# every column type and collation, triggers, routines, per-user tables, users, and files with chunks.
# tests/data/0.2.0/make wrote them, and recorded what 0.2.0 reads from them.
# Needs: curl jq mariadb
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/data/0.2.0/contents.sh
. "$ROOT/tests/data/0.2.0/contents.sh"

unpack() { # NAME
	C=$WORK/$1
	base=$(free_base) || give_up 'no free ports'
	mkdir "$C"
	tar -C "$C" --no-same-owner -xzf "$DATA/$1.tar.gz" || give_up 'the archive unpacks'
	perl -i -pe "s/(?<=127\\.0\\.0\\.1:)\\d+/\$& - $MADE_AT + $base/e" "$C/cluster.ini" "$C/node1/agent.ini"
}

for how in stopped killed; do
	unpack $how
	run_is 0 "a node that 0.2.0 left $how starts" d start 1
	holds 'it is healthy' wait_health healthy
	holds 'it raises the feature level' until_true 60 log_has 1 'feature level [3-9]'
	is "$(print_contents 2>&1 | diff "$DATA/expected.txt" -)" '' 'it gives the results that 0.2.0 gave'
	run_is 0 'it restarts' d restart 1 --yes
	holds 'with what was written since' until_true 60 sql_gives Cy 'SELECT max(name) FROM customers' -d shop
	is "$(http bob 'SELECT body FROM notes')" '[["of bob"]]' 'and with its users'
	run d stop 1 --yes
done

finish
