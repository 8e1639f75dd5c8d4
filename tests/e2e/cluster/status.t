#!/bin/bash
# What is the matter with a node is told by every way, with its cause and what to do: status,
# /health, the metrics. Lag is told against the leader, whatever a node can know by itself.
# Needs: curl
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

start_cluster c --nodes 3
url() { # NODE
	echo "http://127.0.0.1:$((base + 4 * ($1 - 1) + 2))"
}
http() { # NODE PATH: its status into $http, what it says into $out
	http=$(curl -s -m 20 -o "$WORK/answer" -w '%{http_code}' "$(url "$1")$2")
	out=$(cat "$WORK/answer")
	said="n$1 responds to $2 with $http: $out"
}
answers() { # NODE PATH STATUS [REGEX]
	http "$1" "$2"
	[ "$http" = "$3" ] && grep -Eq -- "${4:-}" <<<"$out"
}
has_problem() { # NODE KIND
	run d status -o json
	[ "$(j "scalar grep { \$_->{kind} eq '$2' } @{\$N{$1}{problems}}")" = 1 ]
}
measures() { # NODE NAME{LABELS} CONDITION
	curl -s -m 20 "$(url "$1")/metrics" |
		awk -v name="$2" '$1 == name && $2 '"$3"' { found = 1 } END { exit !found }'
}
lags() { # NODE ENTRIES MS: at least so much
	run d status -o json
	[ "$(j "\$G{$1}{lag_entries} >= $2 && \$G{$1}{lag_ms} >= $3 ? 1 : 0")" = 1 ]
}

must_write 'CREATE TABLE t(a INTEGER PRIMARY KEY, b TEXT)'
is "$(when_not_slow curl -s -m 20 -w ' %{http_code}' "$(url 1)/health" | tr -d '\n')" '{"status":"ok"} 200' \
	'a healthy node says so as shortly as ever'
lead=$(leader)
one=$(follower)
other=$((6 - lead - one))

run_is 0 'a follower is cut off' d partition isolate "$one" --for 10m --yes
for ((i = 0; i < 20; i++)); do
	must_write "INSERT INTO t(b) VALUES('row $i')"
done
holds 'it lags behind what is written without it, and for as long as it hears nobody' \
	until_true 60 lags "$one" 20 1500
holds 'its own metrics tell the same' \
	until_true 60 measures "$one" 'drover_raft_lag_seconds{group="shard-1"}' '>= 1.5'
holds 'and those of the leader' until_true 60 \
	measures "$lead" "drover_raft_follower_lag_entries{group=\"shard-1\",peer=\"$one\"}" '>= 20'
holds 'it is not ready' until_true 60 answers "$one" /health/ready 503 '"no_leader".*drover heal'
holds 'but alive' answers "$one" /health/alive 200
run_is 3 'the cluster is degraded' d status
is_available() { # once all groups have leaders again
	run d status
	[[ $out = *'still available'* ]]
}
wait_for 60 is_available
like "$out" "the network is partitioned .* n$one: no leader; still available, but no more may fail" 'and has nobody to spare'
run_is 0 'it is healed' d heal
wait_health healthy || give_up 'the cluster becomes healthy'

run_is 0 'a disk is full, another is slow, a clock is wrong' \
	d fault add "$one" disk-full --for 10m --yes
run d fault add "$other" fsync-stall 400 --for 10m --yes
run d fault add "$lead" clock 1h --for 10m --yes
background bash -c "while :; do '$DROVER' -c '$C/cluster.ini' sql -e \"INSERT INTO t(b) VALUES('x')\"; sleep 0.05; done" \
	>/dev/null 2>&1
writer=$!
holds 'a full disk is told' until_true 60 has_problem "$one" disk_full
holds 'the node is not ready, since the others have room' answers "$one" /health 503
holds 'a slow one' until_true 60 has_problem "$other" disk_slow
holds 'a wrong clock' until_true 60 has_problem "$lead" clock
kill "$writer"
run_is 3 'each has its remedy' d status
like "$out" "^n$one: the disk of .*node$one/data is full" 'the cause is named'
like "$out" "^    .*drover fault clear" 'and what to do'
# The slow node may be handing over a group just now, and meanwhile all nodes are "waiting".
holds '/health says so' until_true 60 answers "$one" /health 503 '"status":"failing".*"disk_full".*"remedy"'
holds 'a node that can work stays in use' until_true 60 answers "$lead" /health 200 '"kind":"clock"'
holds 'others know of it' until_true 60 \
	answers "$lead" /v1/api/cluster/health 200 "\"degraded\".*\"id\":$one,[^}]*\"well\":false"
holds 'an alert can go by the metrics' \
	measures "$one" 'drover_problems{kind="disk_full",grade="stops"}' '== 1'
run_is 0 'all faults end' d fault clear
holds 'and all is well' wait_health healthy

run_is 0 'two of three nodes end' d stop "$one" "$other" --yes
rm -rf "$C/node$one/data" "$C/node$other/data"
run d start "$one" "$other" --timeout 1s
no_way() {
	run d status
	[ "$code" = 4 ] && grep -q 'lost their data.*droverd recover' <<<"$out"
}
holds 'without their data nobody can lead: the way out is named' until_true 60 no_way

finish
