#!/bin/bash
# The files of release 0.4.0 get checksums while they are written to. Damage that a node already has is
# not sealed in, and a single node names the restore.
# Needs: sqlite3 curl 0.4.0
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

OLD=$("$ROOT/scripts/released" 0.4.0) || give_up 'release 0.4.0 is built'
DAMAGES=yes

file_of() { # NODE
	echo "$C/node$1"/data/group-1*/ns-1.db
}
has_checksums() { # NODE...
	local node
	for node; do
		curl -s "http://127.0.0.1:$((base + 4 * node - 2))/metrics" |
			grep -qx 'drover_databases_without_checksums 0' || return 1
	done
}
status_has() { # REGEX
	run d status
	grep -Eq -- "$1" <<<"$out"
}
flip() { # NODE TEXT: of a stopped node
	local at
	sqlite3 "$(file_of "$1")" 'PRAGMA wal_checkpoint(TRUNCATE)' >/dev/null
	at=$(grep -abo "$2" "$(file_of "$1")" | cut -d : -f 1)
	printf '#' | dd of="$(file_of "$1")" bs=1 seek="$at" conv=notrunc status=none
}
start_old() { # NAME NODES
	DROVER=$OLD/drover make_cluster "$1" --nodes "$2"
	DROVER=$OLD/drover DROVER_AGENT=$OLD/droverd must start all
	wait_for 60 log_has 1 'feature level 4'
	DROVER=$OLD/drover must_write "CREATE TABLE t(owner TEXT); CREATE TABLE ticks(x);
		INSERT INTO t(rowid, owner) WITH RECURSIVE s(i) AS (VALUES(1) UNION ALL SELECT i + 1 FROM s
		WHERE i < 20000) SELECT 3 * i, printf('owner-%05d', i) FROM s"
	DROVER=$OLD/drover wait_for 60 verified
	DROVER=$OLD/drover must stop all --yes
}
ticks=0
converted_under_load() {
	write_after_fault 'INSERT INTO ticks VALUES(1)' && ticks=$((ticks + 1))
	has_checksums "$@"
}

start_old c 3
flip 3 owner-10000
must start all
holds 'the intact nodes get checksums' until_true 60 converted_under_load 1 2
holds 'the node with old damage differs, and the operator chooses' \
	until_true 60 status_has 'not proven which copy is right.*drover repair n3'
holds 'its damage is not sealed in' exits_with 1 has_checksums 3
holds 'and is not served' sql_gives owner-10000 'SELECT owner FROM t WHERE rowid = 30000'
run_is 0 'drover repair replaces it' d repair 3 --yes
holds 'with a file that has checksums' has_checksums 3
verify_ok 'all nodes have the same data'
holds 'no write is lost' sql_gives $ticks 'SELECT count(*) FROM ticks'
must stop all --yes
is "$(sqlite3 "$(file_of 1)" 'PRAGMA integrity_check; SELECT sum(rowid) FROM t' | paste -sd ' ')" 'ok 600030000' \
	'sqlite3 reads the file, with the same rowids'

start_old single 1
must start all
holds 'a single node gets checksums' until_true 60 has_checksums 1
must_write 'INSERT INTO ticks VALUES(1)'
must stop all --yes
flip 1 owner-10000
must start all
wait_for 60 sql_gives owner-00001 'SELECT owner FROM t WHERE rowid = 3'
run d sql -e 'SELECT owner FROM t WHERE rowid = 30000'
like "$code $err" '^1 .*page [0-9]+ of ns-1.db is damaged' 'a statement that meets the damage fails'
holds 'others work' sql 'INSERT INTO ticks VALUES(2)'
holds 'status names the page' until_true 60 status_has 'namespace main: page [0-9]+ of ns-1.db'
like "$code $out" "^3 .*" 'is not healthy'
like "$out" "no other voter has a copy.*drover restore" 'and names the restore'
run d repair 1 --yes
like "$code $err" '^1 .*no other voter' 'drover repair says why it cannot help'
finish
