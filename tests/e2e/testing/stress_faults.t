#!/bin/bash
# drover stress over all protocols at once, while nodes are killed, paused and partitioned and the leader changes.
# Every load must verify, and sqlite3 must find the reported numbers of writes in a backup. DROVER_SEED chooses the
# faults, and ROUNDS their number.
# Needs: long curl mariadb sqlite3
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/stress.sh
. "$(dirname "$0")/../stress.sh"

RANDOM=${DROVER_SEED:=$DEFAULT_SEED}
diag "DROVER_SEED=$DROVER_SEED"
make_cluster c --nodes 3 --replicas 1
# With these limits the nodes report failures themselves, before the loads with the longer timeout give up.
# The transactions of a killed node keep their locks for idle_ms.
for node in 1 2 3 4; do
	set_key $node transactions idle_ms 3000
	set_key $node transactions lock_wait_ms 1000
	set_key $node limits request_ms 1000
done
must start all
wait_health healthy || give_up 'the cluster becomes healthy'

# A counting load writes each key about once, so that a failed write that was committed stays visible.
declare -A kinds=(
	[counting]='--read-ratio 0 --hot-ratio 1 --batch 3 --keys 1000000 --timeout 3s'
	[single]='--read-ratio 0 --hot-ratio 1 --batch 1 --timeout 3s'
	[session]='--read-ratio 0.7 --keys 12 --hot-ratio 0.1 --timeout 1s --hosts all'
	[linearizable]='--read-ratio 0.5 --keys 12 --batch 2 --timeout 1s --read linearizable'
)
loads=()
for protocol in native mysql http; do
	for kind in "${!kinds[@]}"; do
		STRESS=$protocol-$kind
		loads+=("$STRESS")
		# shellcheck disable=SC2086
		launch_stress --protocol $protocol --concurrency 4 --rate 60 --keep ${kinds[$kind]}
	done
done

all_go_on() {
	for STRESS in "${loads[@]}"; do
		stress_goes_on 10 || give_up "$STRESS: requests succeed"
	done
}

for ((round = 0; round < ${ROUNDS:-15}; round++)); do
	all_go_on
	wait_leader 0 || give_up 'there is a leader'
	node=$((RANDOM % 3 + 1))
	((RANDOM % 2)) || node=$(leader)
	other=$((node % 3 + 1))
	faults=("kill $node --yes" "pause $node --yes" "partition isolate $node --yes" "transfer $other"
		"pause $node $other --yes" "kill $node $other --yes" "partition 1/2/3 --yes" "partition isolate 4 --yes")
	fault=${faults[(round + DROVER_SEED) % ${#faults[@]}]}
	diag "$fault"
	# shellcheck disable=SC2086
	run d $fault
	# A transfer may be overtaken by an election.
	[ "$code" = 0 ] || [[ $fault = transfer* ]] || give_up "this succeeds: drover $fault"
	sleep $((RANDOM % 4 + 1))
	case $fault in
	kill*) must start all ;;
	pause*) must resume all ;;
	partition*) must heal ;;
	esac
	wait_health healthy || give_up 'the cluster recovers'
done

all_go_on
declare -A summaries
for STRESS in "${loads[@]}"; do
	end_stress
	is "$code $(j '$_->{verified}')" '130 1' "$STRESS: verified"
	diag "$STRESS: $(j '"ok $_->{ok}, failed $_->{failed}, unknown $_->{unknown}; " .
		join ", ", map { "$_->{count} $_->{code}" } @{$_->{errors}}')"
	summaries[$STRESS]=$out
done

must backup "$WORK/stress.db" -d stress
for STRESS in {mysql,http}-{counting,single}; do
	counted=$(sqlite3 "$WORK/stress.db" "SELECT sum(count) FROM $(stress_tables)_hot")
	out=${summaries[$STRESS]}
	diag "$STRESS: $counted writes were committed"
	is "$(j "\$_->{ok} <= $counted && $counted <= \$_->{ok} + \$_->{unknown} ? 1 : 0")" 1 \
		"$STRESS: the counters hold the acknowledged writes, and at most the unknown ones besides"
	is "$(j '$_->{failed} > 0 ? 1 : 0')" 1 "$STRESS: the faults had an effect"
done

# The level of reads decides whether a node serves them while it is cut off.
for protocol in mysql http; do
	for level in stale linearizable; do
		STRESS=$protocol-$level start_stress --protocol $protocol --hosts 2 --read-ratio 1 --read $level
	done
done
must partition isolate 2 --yes
for protocol in mysql http; do
	STRESS=$protocol-linearizable
	holds "$STRESS: reads fail without a quorum" until_true 60 grep -q 'Failed: [1-9]' "$WORK/$STRESS.err"
	STRESS=$protocol-stale
	holds "$STRESS: reads go on" stress_goes_on
done
must heal
for STRESS in {mysql,http}-{linearizable,stale}; do
	stop_stress "$STRESS"
	[[ $STRESS != *stale ]] || is "$(j '$_->{failed}')" 0 "$STRESS: no read has failed"
done

# Workers write at n1 and then fail over to the replica, which is cut off. They must not read old values there.
wait_health healthy || give_up 'the cluster recovers'
for STRESS in mysql http; do
	start_stress --protocol $STRESS --hosts 1,4 --concurrency 1 --keys 1 --read-ratio 0.95 --hot-keys 0 --timeout 1s
done
must partition isolate 4 --yes
for STRESS in mysql http; do
	stress_goes_on 400 || give_up 'the load goes on'
done
must kill 1
for STRESS in mysql http; do
	wait_for 60 grep -q 'No success for [2-9]' "$WORK/$STRESS.err"
done
must start 1
must heal
for STRESS in mysql http; do
	stop_stress "$STRESS: session reads at another node"
done

finish
