# A three-node cluster for the tests of GET_LOCK, and a view of its lock rows. Source it after lib.sh.
# shellcheck shell=bash

start_cluster c --nodes 3
for n in 1 2 3; do
	wait_for 60 log_has $n 'feature level [2-9]'
done

m() { # NODE STATEMENTS
	mariadb --no-defaults --protocol=tcp -h 127.0.0.1 -P $((base + 4 * $1 - 1)) -u root -N -n main -e "$2" 2>&1
}
lives=$(leader)
rows() { # those of group 0, each with a lock's name
	sqlite3 -readonly "$C/node$lives/data/group-0/ns-1.db" \
		"SELECT group_concat(substr(name, 6)) FROM (SELECT name FROM secrets WHERE name LIKE 'lock %' ORDER BY name)"
}
rows_are() { [ "$(rows)" = "$1" ]; }
