#!/bin/bash
# A node repairs its damaged log: while it runs by compacting, and at a start from the other nodes.
# Needs: curl
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

rate=100
scrub_now() {
	must config set scrub_mb=$((++rate))
}
has_problem() { # NODE KIND
	run d status -o json
	[ "$(j "scalar grep { \$_->{kind} eq '$2' } @{\$N{$1}{problems}}")" = 1 ]
}
has_rows() { # NODE COUNT
	until_true 60 sql_gives "$2" 'SELECT count(*) FROM t' "$1" --read stale
}
records() { # NODE
	find "$C/node$1/data" -path '*/damaged/*.txt' | wc -l
}
has_records() { # NODE COUNT
	[ "$(records "$1")" = "$2" ]
}
insert() { # COUNT
	write_after_fault "INSERT INTO t(v) WITH RECURSIVE n(i) AS (VALUES(1) UNION ALL SELECT i + 1 FROM n
		WHERE i < $1) SELECT hex(randomblob(50)) FROM n"
}
# The first frame of the oldest segment, which was synced before the file got its name.
damage_log() { # NODE
	local segments=("$C/node$1"/data/log/*.seg)
	printf 'XXXX' | dd of="${segments[0]}" bs=1 seek=4112 conv=notrunc status=none
}
is_synced() { # NODE
	run d status -o json
	[ "$(j "\$G{$1}{synced} == \$G{$1}{last_index}")" = 1 ]
}
has_scrubbed() { # NODE
	run d status -o json
	curl -s -m 20 "http://$(j "\$N{$1}{addresses}{http}")/metrics" >"$WORK/metrics"
	grep -q '^drover_scrub_completed_timestamp_seconds [1-9]' "$WORK/metrics"
}

make_cluster c --nodes 3 --replicas 1
set_key 3 node damage_faults yes
set_key 1 wal tail_mb 1
must start all
holds 'the cluster is healthy' wait_health healthy
must_write 'CREATE TABLE t(x INTEGER PRIMARY KEY, v TEXT)'
insert 1000
wait_for 60 exits_with 0 d config set scrub_mb=$rate
holds 'a pass of the scrubber ends' until_true 60 has_scrubbed 3
like "$(<"$WORK/metrics")" '^drover_scrub_read_bytes_total [1-9][0-9]{5}' 'it has read the log'
unlike "$(cat "$C"/node?/droverd.log)" 'is damaged' 'and found nothing'

# While running. A follower that is down needs the entries of the leader's damaged segment.
must stop 2 --yes
insert 1000
must transfer 3
pid=$(pid_of 3)
run_is 0 'a byte of the log is flipped' d fault add 3 flip-byte 3 in log
scrub_now
holds 'the node repairs its log' until_true 60 has_records 3 1
holds 'and says so' story_has 'repaired the log .*\.seg is damaged at byte'
holds 'the segment is kept' until_true 60 exits_with 0 compgen -G "$C/node3/data/damaged/*-log/segment"
is "$(grep -c 'droverd .* pid' "$C/node3/droverd.log") $(pid_of 3)" "1 $pid" 'without a restart'
must start 2
holds 'the follower catches up' has_rows 2 2000
run_is 0 'the repaired log opens' d restart 3
holds 'the cluster is healthy again' wait_health healthy

# At a start, while another voter is down.
must stop 3 --yes
must stop 2 --yes
damage_log 3
mkdir -p "$C/node3/data/chunks"
touch "$C/node3/data/chunks/kept"
background "$DROVERD" -c "$C/node3/agent.ini" 2>>"$C/node3/droverd.log"
pid=$!
holds 'a damaged node waits for every voter' until_true 60 log_has 3 'waiting .* because n2 does not respond'
is "$(records 3) $(find "$C/node3/data/log" -name '*.seg' -printf x -quit)" '1 x' 'and has moved nothing'
must start 2
holds 'then it fetches the data again' has_rows 3 2000
is "$(pid_of 3)" "$pid" 'with the same pid'
holds 'it says what happened' story_has "moved this node's data to .*/damaged/.*-node.* is damaged at byte 4096"
like "$(echo "$C"/node3/data/damaged/*-node/*)" '/group-0.*/group-1.*/log ' 'the old files are kept'
holds 'file contents stay' test -e "$C/node3/data/chunks/kept"
holds 'the cluster is healthy' wait_health healthy

# A replica, which needs only a source, and a move that a crash has interrupted.
must stop 4 --yes
must stop 3 --yes
damage_log 4
must start 4
holds 'a replica repairs itself while a voter is down' has_rows 4 2000
is "$(records 4)" 1 'and has a record of it'
echo 'a test' >"$C/node3/data/unusable"
rm -r "$C/node3/data/log"
must start 3
holds 'an interrupted repair is completed' has_rows 3 2000
holds 'the third repair reports a failing disk' until_true 60 has_problem 3 disk_failing
run_is 0 'which does not hold up a rolling restart' d restart 2 --rolling --yes
like "$(d doctor 2>&1)" 'repaired 3 times' 'but doctor reports it'
rm -r "$C/node3/data/damaged"
holds 'deleting the records ends that' wait_health healthy

# While running, in an entry that the leader has not replicated and no longer has in memory.
must transfer 1
pid=$(pid_of 1)
must fault add '1>2' '1>3' loss 100% types append --for 10m
background d sql 1 --timeout 2m -e "INSERT INTO t VALUES(0, 'unreplicated' || hex(randomblob(700000)))" >"$WORK/writer" 2>&1
writer=$!
wait_for 60 exits_with 0 grep -Habo 'unreplicated[0-9A-F]' "$C"/node1/data/log/*.seg
IFS=: read -r segment offset _ <<<"$out"
wait_for 60 is_synced 1
printf 'XXXX' | dd of="$segment" bs=1 seek="$offset" conv=notrunc status=none
run d heal
holds 'a leader that cannot read its log restarts' until_true 60 log_has 1 'restarting to replace'
wait "$writer"
holds 'and fetches the data again' has_rows 1 2001
is "$(pid_of 1) $(records 1)" "$pid 1" 'with the same pid'
holds 'the cluster is healthy at the end' wait_health healthy
verify_ok 'all nodes hold the same'
must stop all --yes

make_cluster single --nodes 1
set_key 1 node damage_faults yes
must start all
write_after_fault 'CREATE TABLE t(x INTEGER PRIMARY KEY, v TEXT)'
insert 1000
wait_for 60 exits_with 0 d config set auto_repair=no
must fault add 1 misplace-page 2 in log
scrub_now
holds 'without auto_repair, damage is reported' until_true 60 has_problem 1 log_damaged
must config set auto_repair=yes
holds 'with it, even a single node repairs its log' until_true 60 has_records 1 1
must restart 1 --yes
holds 'and keeps its rows' has_rows 1 1000
insert 1000
must backup enable "$WORK/repository"
has_problem_or_records() { has_problem 1 log_damaged || has_records 1 2; }
# Two pages, since the next append may write the last one again, and so undo its damage.
must fault add 1 zero-page 2 in log
scrub_now
wait_for 60 has_problem_or_records
run_is 0 'a stop finishes the repair first' d restart 1 --yes
holds 'with all rows' has_rows 1 2000
must stop 1 --yes
repairs=$(records 1)
damage_log 1
run_agent "$C/node1/agent.ini"
is "$code" 1 'a single node cannot start with a damaged log'
like "${err//$'\n'/ }" '\.seg is damaged at byte 4096.* no other voter.*drover restore' 'and names the restore'
is "$(records 1) $(find "$C/node1/data" -name unusable)" "$repairs " 'nothing was changed'
run_is 1 "'drover start' fails too" d start 1
run d status
like "${out//$'\n'/ }" "exited unexpectedly: .*is damaged at byte 4096.*no other voter.*see 'drover logs n1'" \
	'status gives the whole reason, and says where the remedy is'

finish
