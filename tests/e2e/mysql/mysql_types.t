#!/bin/bash
# Geometry, multi-valued indexes and full-text relevance. The results in clients/types.txt and
# clients/types_random.txt were recorded from MySQL 8.4; mysql_types_live.t compares them again.
# Needs: mariadb pymysql
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/python.sh
. "$(dirname "$0")/../python.sh"

make_cluster c --nodes 3 --mysql-compat 8.4
must up --mysql-compat 8.4
must config set store.online_rows=2
node=$(follower)
port=$((base + 4 * node - 1))
login=(--no-defaults --protocol=tcp -h 127.0.0.1 -P "$port" -u root --default-character-set=utf8mb4)
is_ready() { [ "$(mariadb "${login[@]}" -Ne "SELECT ST_X(POINT('a' = 'A', 0))" 2>&1)" = 1 ]; }
wait_for 60 is_ready

for name in types types_random; do
	cases=$ROOT/tests/e2e/clients/$name.txt
	is "$(/usr/bin/python3 "$ROOT/tests/e2e/clients/recorded.py" "$port" "$cases" $name 2>&1 | diff "$cases" -)" '' \
		"the results of $name.txt are MySQL's"
done

must backup "$WORK/backup.db" -d types
run_is 0 'a backup is restored' d restore "$WORK/backup.db" -d restored
is "$(mariadb-dump "${login[@]}" types place job item | mariadb "${login[@]}" main 2>&1)" '' 'and so is a dump'
python_checks types_protocols.py "$node"
verify_ok 'the nodes hold the same'
finish
