#!/bin/bash
# drover check --faults --proxy: clients that never retry lose nothing while their nodes fail.
# Needs: mariadb
# shellcheck source=tests/e2e/lib.sh disable=SC2016
. "$(dirname "$0")/../lib.sh"

export TMPDIR=$WORK/tmp
mkdir "$TMPDIR"
seed=${SEED:-$DEFAULT_SEED}

check_holds() { # FLAG...
	run_is 0 "the check passes with $* (SEED=$seed)" timeout -k 10 $((300 * ${E2E_PATIENCE:-1})) \
		"$DROVER" check --faults "$seed" --proxy -o json "$@"
	[ "$code" = 0 ] || tail -n 40 "$WORK/err" "$TMPDIR"/*/proxy.log | sed 's/^/# /'
	is "$(j 'join " ", map { "$_->{name}:$_->{verdict}" } @{$_->{workloads}}')" \
		'append:holds predicate:holds autocommit:holds' 'all workloads were checked'
	like "$(j 'join " ", map { $_->{what} } @{$_->{faults}}')" 'kill.*pause.*partition' \
		'nodes were killed, frozen and cut off'
	like "$(j '$_->{replays}')" '^[1-9]' "transactions were replayed: $(j '$_->{replays}')"
}

check_holds --duration 14s
is "$(j 'join " ", map { $_->{unknown} } @{$_->{workloads}}')" '0 0 0' 'with a quorum, every outcome is known'
is "$(j '$_->{workloads}[2]{failed}')" 0 'and no autocommit statement fails'
is "$(own_pids; find "$TMPDIR" "$HOME" -type f)" '' 'no process or file is left'
if [ -n "${THOROUGH:-}" ]; then
	check_holds --duration 120s --isolation serializable
	check_holds --duration 60s --isolation read-committed --tls --nodes 5 --shards 1
fi

# The check must not hide a lost connection by opening another.
background "$DROVER" check --faults "$seed" --proxy --shards 1 >"$WORK/lost" 2>&1
check=$!
wait_for 120 grep -q ' s  kill' "$WORK/lost"
kill -KILL "$(pgrep -P "$check" -f ' proxy --listen ')"
wait "$check"
is $? 1 'the check fails if its proxy dies'
like "$(<"$WORK/lost")" 'unexpected error through the proxy' 'and says why'

run_is 2 '--proxy requires --faults' "$DROVER" check --proxy

finish
