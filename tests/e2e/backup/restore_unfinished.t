#!/bin/bash
# A restore that cannot finish says so before it drops data, or leaves data that cannot pass for complete.
# Needs: sqlite3
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
R=$WORK/repository
export TMPDIR=$WORK

views_are() { # COUNT NAMESPACE
	sql_gives "$1" "SELECT count(*) FROM sqlite_schema WHERE type = 'view'" -d "$2"
}

start_cluster c --nodes 1
must_write 'CREATE NAMESPACE shop'
wait_for 60 exits_with 0 d backup enable "$R"

for ns in main shop; do
	must_write 'CREATE TABLE t(x); INSERT INTO t VALUES(1), (2)' -d $ns
	must backup -d $ns "$WORK/$ns.db"
	sqlite3 "$WORK/$ns.db" "DELETE FROM t WHERE x = 2;
		CREATE TRIGGER unsupported AFTER INSERT ON t BEGIN SELECT raise(ROLLBACK, 'no'); END"
	run_is 1 "a restore of $ns fails midway" d restore "$WORK/$ns.db" --yes
	holds 'which is an event' until_true 60 story_has "left namespace $ns partly restored"
	run d backup -d $ns "$WORK/partial-$ns.db"
	like "$code $err" '^0 .*warning: .*it is incomplete' 'a backup of the result warns'
	run_is 8 'and is not restored' d restore "$WORK/partial-$ns.db" -d copy --yes
	run_is 0 'except on request' d restore "$WORK/partial-$ns.db" -d copy --yes --allow-missing
	holds 'and then keeps the mark' views_are 1 copy
	must backup now
	run_is 8 'the continuous backup is no source of rows' d restore "$R" --into $ns
	run_is 8 'nor is its latest time restored' d restore "$R" --only $ns --yes
	named=$(sed -n 's/.* of the state at \([^ ]*\) .*/\1/p' <<<"$err")
	run_is 0 'the time that the error names is' d restore "$R" --only $ns --yes --until "$named"
	holds 'with all rows' sql_gives 2 'SELECT count(*) FROM t' -d $ns
	holds 'and without the mark' views_are 0 $ns
done

sqlite3 "$WORK/wide.db" 'CREATE TABLE wide(a, b); INSERT INTO wide VALUES(zeroblob(9000000), zeroblob(9000000))'
for flag in --dry-run --yes; do
	run d restore "$WORK/wide.db" -d shop $flag
	like "$code $err" '^1 .*table wide: a row of 17 MiB' "with $flag, a row that no request can carry is named"
done
holds 'and nothing is dropped' sql_gives 2 'SELECT count(*) FROM t' -d shop

# Each row takes milliseconds to index, and all of them seconds.
sqlite3 "$WORK/slow.db" 'CREATE TABLE t(x); INSERT INTO t SELECT 500000 + value FROM generate_series(1, 1000);
	CREATE INDEX slow ON t(length(hex(zeroblob(x))))'
must config set statement_ms=500
run_is 0 'an index that takes longer than statement_ms is restored' d restore "$WORK/slow.db" -d slow
diag "$err"
holds 'and exists' sql_gives 1 "SELECT count(*) FROM sqlite_schema WHERE name = 'slow'" -d slow

finish
