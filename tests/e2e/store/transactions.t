#!/bin/bash
# Transactions over several requests: what two clients see of each other, transfers while leaders are
# killed, and what the shell and status say of them.
# Needs: e2e/transactions
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

start_cluster c --nodes 3
must_write 'CREATE TABLE t(x); INSERT INTO t VALUES(1)'
run d sql -e 'BEGIN; INSERT INTO t VALUES(2); SELECT count(*) AS n FROM t; COMMIT' -o tsv
is "$out" $'n\n2' 'a script sends its transaction as a whole'
run d status -o json
is "$(j '$G{$G{1}{leader_id}}{open_transactions}')" 0 'status counts open transactions'
run_is 0 'the cluster is stopped' d stop all --yes

run timeout -k 10 $((240 * ${E2E_PATIENCE:-1})) "$(dirname "$DROVER")/e2e/transactions" 4
is "$code" 0 'transactions of several clients'
grep -v '^ok\|^1\.\.' <<<"$out" | while read -r line; do diag "$line"; done

finish
