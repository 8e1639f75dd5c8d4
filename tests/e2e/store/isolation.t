#!/bin/bash
# Fixed schedules of concurrent transactions give the expected results at each isolation level, at the
# leader and at followers. ONLY=REGEX selects schedules by name.
# Needs: pymysql
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

schedules_pass() { # WHERE PORT...
	run /usr/bin/python3 -B "$ROOT/tests/e2e/store/isolation/fixed.py" --only "${ONLY:-}" "${@:2}"
	if [ "$code" = 0 ]; then pass "$1: $out"; else fail "$1" "$out" "$err"; fi
}

start_cluster c --nodes 3
for node in 1 2 3; do
	wait_for 60 log_has "$node" 'feature level [3-9]'
done
lead=$(leader)
ports=() # the leader's comes first
for n in 2 3 4; do
	ports+=($((base + 3 + 4 * ((lead + n) % 3))))
done

schedules_pass 'at the leader' "${ports[0]}"
schedules_pass 'at the followers' "${ports[@]:1}"
[ -z "${THOROUGH:-}" ] || schedules_pass 'spread over all nodes' "${ports[@]}"
verify_ok 'all nodes hold the same rows'

finish
