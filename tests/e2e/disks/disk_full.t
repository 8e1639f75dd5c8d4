#!/bin/bash
# A full disk without a reserve: the node refuses writes, stays up for reads, and goes on when there is space.
# Needs: curl
# shellcheck source=tests/e2e/lib.sh

# A small disk is a mount, so this wants a root, be it one in a namespace of its own.
if [ "$(id -u)" != 0 ] && [ -z "${E2E_UNSHARED:-}" ]; then
	if unshare --user --map-root-user --mount true 2>/dev/null; then
		E2E_UNSHARED=1 exec unshare --user --map-root-user --mount "$0" "$@"
	fi
fi
. "$(dirname "$0")/../lib.sh"

small_disk() { # NODE MIB
	local data=$C/node$1/data
	cp -a "$data" "$WORK/data$1"
	mount -t tmpfs -o "size=$2m,mode=700" drover-e2e "$data" 2>/dev/null || return 1
	mounts+=("$data")
	cp -a "$WORK/data$1/." "$data/"
}
fill() { # NODE
	dd if=/dev/zero of="$C/node$1/data/filler" oflag=append conv=notrunc bs=64k status=none 2>/dev/null
	dd if=/dev/zero of="$C/node$1/data/filler2" oflag=append conv=notrunc bs=1k status=none 2>/dev/null
	:
}
unfill() { # NODE
	rm -f "$C/node$1/data/filler" "$C/node$1/data/filler2"
}

make_cluster c --nodes 3
for n in 1 2 3; do
	mkdir -p "$C/node$n/data"
	set_key "$n" wal segment_mb 1
	set_key "$n" wal tail_mb 1
done
# Several times what is written below: the room that a node keeps for its next start must fit, too.
if ! small_disk 1 64 || ! small_disk 2 64 || ! small_disk 3 64; then
	skip_all 'a small disk cannot be mounted here'
fi
run_is 0 'three nodes with small disks start' d start all
holds 'the cluster is healthy' wait_health healthy
must_write 'CREATE TABLE t(x INTEGER PRIMARY KEY, b BLOB)'
must_write 'INSERT INTO t VALUES(1, randomblob(100))'
# Reading it makes a node put it into its file; only then can a full disk not keep it from readers.
for n in 1 2 3; do
	sql 'SELECT count(*) FROM t WHERE x = 1' "$n" --read linearizable
	is "$value" 1 "node $n has the first row"
done
agents="$(pid_of 1) $(pid_of 2) $(pid_of 3)"

http() { # NODE PATH
	curl -s "http://127.0.0.1:$((base + 4 * ($1 - 1) + 2))$2"
}
says() { # NODE STATUS, in its answer to a load balancer
	http "$1" /health | grep -q "^{\"status\":\"$2\""
}
lags() { # NODE: entries wait there, and for how long
	http "$1" /metrics >"$WORK/metrics"
	awk '/^drover_raft_lag_entries.*shard-1/ { n = $2 } /^drover_raft_lag_seconds.*shard-1/ { s = $2 }
		END { exit !(n > 0 && s > 0) }' "$WORK/metrics"
}

big() { # FROM: some 200 KiB of rows
	d sql --timeout 5s -e "REPLACE INTO t WITH RECURSIVE n(i) AS (VALUES($1) UNION ALL
		SELECT i + 1 FROM n WHERE i < $1 + 19) SELECT i, randomblob(10000) FROM n" >/dev/null
}

# One node's disk is full, the leader's: another takes over, and the cluster goes on.
full=$(leader)
fill "$full"
next=1000
write_on() { # until the log needs its next segment
	big "$next" >/dev/null 2>&1 && next=$((next + 20))
	[ "$(leader)" != "$full" ] && [ -n "$(leader)" ]
}
holds 'the leader on the full disk hands over' until_true 60 write_on
holds 'and the cluster writes on' until_true 60 big 5000
is "$(pid_of 1) $(pid_of 2) $(pid_of 3)" "$agents" 'every agent lives'
holds 'the full node asks for no more requests' until_true 30 says "$full" failing
falls_behind() { # once its log has used up the room that it had kept
	big 5000 && lags "$full"
}
holds 'and tells how late it is' until_true 30 falls_behind
like "$(http "$full" /metrics)" '^drover_problems.kind="disk_full",grade="stops". 1' \
	'its metrics have the cause'
holds 'the log of the full node says why' until_true 30 log_has "$full" 'space|full'
sql 'SELECT count(*) FROM t WHERE x = 1' "$full" --read stale
is "$value" 1 'the full node serves stale reads'
unfill "$full"
holds 'with space again it catches up' \
	until_true 60 sql_gives 20 'SELECT count(*) FROM t WHERE x >= 5000' "$full" --read stale
holds 'the cluster is healthy' wait_health healthy
verify_ok 'all nodes hold the same'

# All disks are full.
for n in 1 2 3; do
	fill "$n"
done
next=10000
# The logs' segments end at different entries. If the followers run out of room first, the leader
# only lacks a quorum; they get another segment, so that it can use up its own.
extend_followers() {
	local n lead
	lead=$(leader)
	for n in 1 2 3; do
		[ "$n" = "$lead" ] || unfill "$n"
	done
	big "$next" 2>/dev/null
	for n in 1 2 3; do
		[ "$n" = "$lead" ] || fill "$n"
	done
}
refused() {
	local n
	for n in 1 2 3; do
		fill "$n" # again, since the nodes return their logs and WALs
	done
	run big "$next"
	next=$((next + 20))
	[ "$code" != 4 ] || extend_followers
	[ "$code" = 1 ] && grep -q 'disk .* is full' <<<"$err"
}
holds 'with all disks full writes are refused' until_true 60 refused
is "$(pid_of 1) $(pid_of 2) $(pid_of 3)" "$agents" 'every agent lives'
some_says() { # STATUS
	says 1 "$1" || says 2 "$1" || says 3 "$1"
}
holds 'where no node is better off, requests still come for what can be read' \
	until_true 30 some_says read_only
alive() {
	local pid
	for pid in $agents; do
		kill -0 "$pid" 2>/dev/null || return 1
	done
}
holds 'as a process' alive
for n in 1 2 3; do
	sql 'SELECT count(*) FROM t WHERE x = 1' "$n" --read stale
	is "$value" 1 "node $n serves stale reads"
done
for n in 1 2 3; do
	unfill "$n"
done
holds 'with space again writes are taken' until_true 60 big 90000
holds 'the cluster is healthy' wait_health healthy
sql 'SELECT count(*) FROM t WHERE x >= 90000' --read linearizable
is "$value" 20 'and read'
verify_ok 'all nodes hold the same'

# Full before the start: it serves what it has, and nothing is lost.
must_write 'CREATE NAMESPACE later'
must_write 'CREATE TABLE t(x UNIQUE)' -d later
for end in stop kill; do
	run_is 0 "node 2 ends: $end" d "$end" 2
	write_after_fault "REPLACE INTO t VALUES('$end')" -d later
	fill 2
	run_is 0 'it starts on a full disk' d start 2
	sql 'SELECT count(*) FROM t WHERE x = 1' 2 --read stale
	is "$value" 1 'and serves reads'
	holds 'its log says what to do' log_has 2 'disk of .*/node2/data is full.*free some space to resume writes'
	unfill 2
	holds 'with space it is well' wait_health healthy
	holds 'and catches up' until_true 60 sql_gives 1 \
		"SELECT count(*) FROM t WHERE x = '$end'" 2 -d later --read stale
	holds 'and keeps room for the next such start' until_true 60 test -e "$C/node2/data/ballast"
done

# A limit on the size of files, which those of the log just keep to, is a full disk too.
limited=$(leader)
prlimit --pid "$(pid_of "$limited")" --fsize=1048576:unlimited
full=$limited
holds 'a leader whose files may not grow hands over' until_true 60 write_on
holds 'and lives' kill -0 "$(pid_of "$limited")"
prlimit --pid "$(pid_of "$limited")" --fsize=unlimited:unlimited
holds 'without the limit it is well again' wait_health healthy
verify_ok 'all nodes hold the same'

# No room to start.
run_is 0 'node 2 is stopped' d stop 2
rm -rf "${C:?}"/node2/data/*
fill 2
run_agent "$C/node2/agent.ini"
is "$code" 1 'an agent without room for its log does not start'
like "$err" '[Nn]o space left' 'and says why'
unfill 2
rm -rf "${C:?}"/node2/data/*
run_is 0 'with room it starts' d start 2
holds 'and comes back' wait_health healthy
verify_ok 'all nodes hold the same'
run_is 0 'the end' d stop all --yes

finish
