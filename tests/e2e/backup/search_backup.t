#!/bin/bash
# A search continues in the continuous backup where the nodes have discarded their log.
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

SEGMENT_MB=1
make_cluster c --nodes 1
set_key 1 wal keep_entries 0
set_key 1 wal keep_mb 1
must start all
wait_for 60 log_has 1 'feature level [4-9]'
must_write 'CREATE TABLE first(id INTEGER PRIMARY KEY, v); CREATE TABLE filler(v)'
must backup enable "$WORK/repo" --max-lag 1s
since=since:$(date -u +%FT%T.%6N)
must_write "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 4000)
	INSERT INTO first SELECT i, printf('%0200d', i) FROM n"
must_write 'ALTER TABLE first RENAME TO t'
must_write "UPDATE t SET v = char(0) WHERE id <= 50"
last=$(d wal 1 -n 1 -o tsv | tail -n 1 | cut -f 1)

is_discarded() {
	must_write 'INSERT INTO filler VALUES(randomblob(200000))'
	run d status -o json
	[ "$(j '$G{1}{first_index}')" -gt "$last" ]
}
wait_for 90 is_discarded

run_is 0 'the discarded entries are searched' d search wal table:main.t rows:50 "$since"
like "${out//$'\n'/ }" "admin +4000 +main.first +insert.* $last/1 +admin +50 +main.t +update" \
	'with positions, users and rows, also from before a rename'
like "$out" '2 matches .*in the continuous backup' 'and the summary says where'
unlike "$out" 'shard-1' 'and that this group is complete'
run d search wal table:t op:insert "$since" limit:600 -o tsv
is "$(tail -n +2 <<<"$out" | cut -f 6)" "$(seq -f id=%g 3401 4000)" 'a limit keeps the newest rows'
unlike "$err" 'all there are' 'and they are not called complete'
run d search wal table:t since:2001-01 rows:1
like "$out" 'no longer on the nodes: .*shard-1' 'nor is a search from before the backup'
run d search wal table:t
like "$out" '0 matches .*add since:' 'without since: there is a hint'
mv "$WORK/repo/log" "$WORK/lost"
run_is 3 'a backup that cannot be read makes the search incomplete' d search wal table:t "$since"
finish
