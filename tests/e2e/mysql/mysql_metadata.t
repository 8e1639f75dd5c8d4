#!/bin/bash
# With mysql_compat, result types, metadata and error numbers are those recorded from MySQL 8.4. What
# administration tools read is true in every mode.
# Needs: pymysql
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/python.sh
. "$(dirname "$0")/../python.sh"

make_cluster c --nodes 3 --shards 3 --mysql-compat 8.4
for n in 1 2 3; do
	set_key $n store cache_mb 48
done
must up --mysql-compat 8.4
node=$(follower)
wait_for 60 log_has "$node" 'feature level [4-9]'
run_is 0 "the results are MySQL's" /usr/bin/python3 -B "$ROOT/tests/e2e/clients/metadata.py" \
	$((base + 4 * node - 1)) --recording "$ROOT/tests/data/mysql/metadata.json.xz"
like "$out" "^0 differences.*'type': [0-9]{4}" 'of thousands of statements'
python_checks administration.py "$node"
finish
