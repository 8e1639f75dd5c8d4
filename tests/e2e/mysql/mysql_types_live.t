#!/bin/bash
# Geometry, multi-valued indexes and full-text search give the results of a running MySQL 8.4, and their
# dumps go both ways. SEED chooses other statements. RECORD=1 also renews the recordings of mysql_types.t.
# Needs: mysqld mysql-client pymysql
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/testing/load_servers.sh
. "$(dirname "$0")/../testing/load_servers.sh"

make_cluster c --nodes 1 --mysql-compat 8.4
must up --mysql-compat 8.4
start_mysql
wait_for 60 log_has 1 'feature level [4-9]'
port=$((base + 3)) clients=$ROOT/tests/e2e/clients

results() { /usr/bin/python3 "$clients/recorded.py" "$@"; }
client() { # PROGRAM PORT ARGUMENT...
	"$ROOT/build/mysql-client/bin/$1" --no-defaults -h 127.0.0.1 -u root -P "${@:2}"
}
dump() { client mysqldump "$1" --skip-comments --no-tablespaces "$2" place job item; }

cp "$clients/types.txt" "$WORK/types"
/usr/bin/python3 "$clients/types_random.py" 1 8 >"$WORK/types_random"
/usr/bin/python3 "$clients/types_random.py" "${SEED:-2}" "${ROUNDS:-200}" >"$WORK/many"
for name in types types_random many; do
	results "$MYSQL_PORT" "$WORK/$name" $name >"$WORK/$name.txt" || give_up 'MySQL runs the statements'
	is "$(results $port "$WORK/$name" $name | diff "$WORK/$name.txt" -)" '' "$name: the results are MySQL's"
done
[ -z "${RECORD:-}" ] || cp "$WORK/types.txt" "$WORK/types_random.txt" "$clients"

dump "$MYSQL_PORT" types >"$WORK/dump" || give_up 'MySQL writes a dump'
client mysql "$MYSQL_PORT" -e 'CREATE DATABASE back'
is "$(client mysql $port main <"$WORK/dump" 2>&1)" '' "drover loads MySQL's dump"
is "$(dump $port main | client mysql "$MYSQL_PORT" back 2>&1)" '' "MySQL loads drover's"
is "$(dump "$MYSQL_PORT" back | diff -a "$WORK/dump" -)" '' 'with the same rows and definitions'
finish
