#!/bin/bash
# Large results are streamed over MySQL, HTTP and `drover sql`, from every kind of node. They are
# complete, or end with an error.
# Needs: curl mariadb pymysql
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/python.sh
. "$(dirname "$0")/../python.sh"

STATISTICS=yes make_cluster c --nodes 2 --replicas 1
set_key 3 replica tables big # so its transactions read on the leader
must start all
for n in 1 2 3; do
	wait_for 60 log_has $n 'feature level [3-9]'
done
python_checks streams.py "$(leader)"

# Both queries are forwarded while there is no leader, so one comes back to its own node.
must kill all --yes
start_cluster three --nodes 3
must_write 'CREATE TABLE t(i); WITH n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n LIMIT 50) INSERT INTO t SELECT i FROM n'
verify_ok 'all nodes have the table'
lead=$(leader)
must partition isolate "$lead" --for 10m --yes
for n in $((lead % 3 + 1)) $(((lead + 1) % 3 + 1)); do
	background curl -s --noproxy '*' -o "$WORK/result$n" "http://127.0.0.1:$((base + 4 * n - 2))/v1/api/sql" \
		-H 'Accept: application/x-ndjson' -H 'X-Drover-Read: linearizable' \
		-d '{"sql":"SELECT hex(zeroblob(30000)) FROM t"}'
done
wait "${children[@]}"
is "$(cat "$WORK"/result? | grep -c '"status":"success".*"row_count":50')" 2 'streams that begin in an election are complete'
finish
