#!/bin/bash
# Indexes and generated columns survive changes of SQLite's version: node by node, and through
# restores. round(2.675, 2) is 2.68 in Debian 12's library, and 2.67 in the others.
# Needs: sqlites sqlite3
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

[ "$(sqlite3 :memory: 'SELECT round(2.675, 2)')" = 2.68 ] || skip_all "the system's SQLite is newer than Debian 12's"
DEBIAN13=$("$ROOT/scripts/sqlite-library" debian13) || give_up "Debian 13's library is there"
NEWEST=$("$ROOT/scripts/sqlite-library" newest) || give_up 'the newest library is there'

upgrade() { # NODE LIBRARY
	must stop "$1" --yes
	LD_LIBRARY_PATH=$2 must start "$1"
}
status_has() { # REGEX
	run d status
	grep -Eq -- "$1" <<<"$out"
}
not_suspended() {
	! status_has suspended
}
file_gives() { # NODE WANTED QUERY
	run sqlite3 -readonly "$C/node$1"/data/group-1*/ns-1.db "$3"
	[ "$out" = "$2" ]
}

make_cluster c --nodes 3 --shards 1
for node in 1 2 3; do
	set_key $node store verify_every_ms 1000
done
must start all
must_write 'CREATE TABLE t(id INTEGER PRIMARY KEY, x REAL, note TEXT, g AS (round(x, 2)) STORED);
	CREATE INDEX rounded ON t(round(x, 2)); CREATE INDEX stored ON t(g); CREATE INDEX plain ON t(lower(note));
	CREATE TABLE u(x REAL); CREATE UNIQUE INDEX cents ON u(round(x, 2));
	CREATE TABLE r(v AS (a + 1), a, b TEXT, s AS (a * 2) STORED);
	CREATE TABLE w(v AS (a + 1), a PRIMARY KEY, b TEXT, s AS (a * 2) STORED) WITHOUT ROWID;
	INSERT INTO t(x) VALUES(2.675), (2.675), (2.675); INSERT INTO u VALUES(2.675), (2.67)'
must backup "$WORK/backup/"
must backup enable "$WORK/repository" --max-lag 1s

upgrade 2 "$DEBIAN13"
# The newest version refuses these names, but must apply what was accepted before it came.
must stop 3 --yes
wait_for 60 exits_with 0 d transfer 1
write_after_fault 'CREATE TABLE o(a, b); CREATE INDEX ob ON o(b); ALTER TABLE o ADD COLUMN oid INT;
	ALTER TABLE o RENAME b TO "rowid"; INSERT INTO o VALUES(1, 2, 3)'
LD_LIBRARY_PATH=$NEWEST must start 3
holds 'an index is rebuilt' log_has 2 'rebuilt index rounded for SQLite 3\.46\.[0-9]+ \(built by 3\.40'
unlike "$(<"$C/node2/droverd.log")" 'rebuilt index plain' 'but not one that cannot differ'
holds 'status reports duplicates under the new version' until_true 60 status_has 'suspended \(cents in namespace main'
holds 'and the comparison reports stored values' until_true 60 status_has 'generated columns differ.*table t'
run_is 7 'so does verify' d verify
like "$err" 'main differs .* in the stored generated columns of t;' 'which finds no other difference'

wait_for 60 exits_with 0 d transfer 3
write_after_fault "UPDATE t SET note = 0.1 + 0.2; DELETE FROM t WHERE id = 1; ANALYZE;
	INSERT INTO r(a, b) VALUES(1, 'x'), (2, 'y'); UPDATE r SET b = 'z' WHERE a = 1;
	INSERT INTO w(a, b) VALUES(1, 'x'), (2, 'y'); UPDATE w SET b = 'z' WHERE a = 1; DELETE FROM w WHERE a = 2"
holds 'an old follower gets the right columns from the newest leader' until_true 60 file_gives 1 '1z,2y,1z' \
	'SELECT group_concat(a || b) FROM (SELECT a, b FROM r UNION ALL SELECT a, b FROM w)'
holds "drover's functions may mark their results" sql_gives 3 'SELECT my_sum(a) FROM r'
run d sql -e 'INSERT INTO u VALUES(2.671)'
like "$err" 'UNIQUE constraint failed' 'a suspended index still refuses new duplicates'

upgrade 1 "$NEWEST"
verify_ok 'the nodes agree after the upgrade'
holds 'the indexes are sound' until_true 60 sql_gives ok 'PRAGMA integrity_check'
holds 'and no row is lost' sql_gives 2 'SELECT count(*) FROM u WHERE round(x, 2) = 2.67'
write_after_fault 'DELETE FROM u WHERE x = 2.67; REINDEX cents'
holds 'REINDEX ends the suspension' until_true 60 not_suspended

export LD_LIBRARY_PATH=$NEWEST
run_is 0 'the old backup is restored through SQL' d restore "$WORK/backup/main.db" -d copy
like "$err" 'warning: .*cents' 'with a warning about the duplicates'
holds 'which are kept' sql_gives 2 'SELECT count(*) FROM u' -d copy
restores_later_state() {
	exits_with 0 d restore "$WORK/repository" --only main -d later --yes && sql_gives 1 'SELECT count(*) FROM u' -d later
}
holds 'the continuous backup is restored' until_true 60 restores_later_state
must stop all --yes

make_cluster new --nodes 1 --shards 1
run_is 0 'the old backup is restored into a new cluster' d restore "$WORK/backup"
like "$err" 'warning: .*cents' 'with the same warning'
write_after_fault 'DELETE FROM t WHERE id = 1'
holds 'whose indexes are sound' sql_gives ok 'PRAGMA integrity_check'

# The versions read each of these defaults differently, and old rows do not store them.
upgrade 1 ''
write_after_fault 'CREATE TABLE added(id); INSERT INTO added VALUES(1), (2);
	ALTER TABLE added ADD r REAL DEFAULT 0.00000491; CREATE INDEX added_r ON added(r);
	ALTER TABLE added ADD t TEXT DEFAULT TRUE; CREATE INDEX added_t ON added(t);
	ALTER TABLE added ADD h INT DEFAULT 0x100000000; CREATE INDEX added_h ON added(h)'
run_is 0 'a backup of indexes on added columns is sound for another version' d backup "$WORK/added.db"
upgrade 1 "$NEWEST"
write_after_fault 'DELETE FROM added WHERE id = 1'
holds 'and a node rebuilds them' sql_gives ok 'PRAGMA integrity_check'

# A full-text index holds the text of a real number, which the versions print differently.
upgrade 1 ''
write_after_fault 'CREATE VIRTUAL TABLE words USING fts5(x); INSERT INTO words VALUES(0.1 + 0.2), (1.0 / 3)'
upgrade 1 "$NEWEST"
write_after_fault 'DELETE FROM words WHERE rowid = 2'
run d sql -e "INSERT INTO words(words) VALUES('integrity-check')"
like "$err" 'malformed|checksum' 'a full-text index of real numbers is outdated'
run_is 0 'the node goes on, and rebuilds it on request' d sql -e "INSERT INTO words(words) VALUES('rebuild')"
holds 'which makes it sound' sql_gives ok 'PRAGMA integrity_check'
finish
