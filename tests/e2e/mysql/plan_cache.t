#!/bin/bash
# Plans are cached by the shape of their statements: other literals give the same results as without the
# cache, and usual workloads hardly plan at all.
# Needs: mariadb python3 sysbench
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

m() { mariadb --no-defaults --protocol=tcp -h 127.0.0.1 -P $((base + 3)) -u root -N main -e "$1" 2>&1; }
counts() { m "SHOW STATUS LIKE 'Plan_cache_%'" | cut -f2 | paste -s; }
bench() { # WORKLOAD ARGUMENT...
	[[ $1 != *tpcc.lua ]] || set -- "$@" --small
	sysbench --db-driver=mysql --db-ps-mode=disable --mysql-host=127.0.0.1 --mysql-port=$((base + 3)) \
		--mysql-user=root --mysql-db=main --rand-seed=1 --events=300 --time=0 "$@" 2>&1
}

seed=1 cases=15
[ -z "${THOROUGH:-}" ] || seed=$RANDOM cases=600
for defaults in '' --mysql-defaults; do
	make_cluster "c$defaults" --nodes 1 $defaults
	must up $defaults
	wait_for 60 log_has 1 'feature level [4-9]'
	run_is 0 "other literals give the same results ${defaults:-by default}, seed ${SEED:-$seed}" \
		/usr/bin/python3 -B "$ROOT/tests/e2e/sqlfuzz/repeat.py" $((base + 3)) "${SEED:-$seed}" "${CASES:-$cases}"
	like "$out" '[0-9]{4} hits$' 'from cached plans'
	seed=$((seed + cases))
done

for workload in oltp_read_write "$ROOT/tests/bench/tpcc.lua"; do
	run_is 0 "${workload##*/} fills its tables" bench "$workload" prepare
	run_is 0 'and warms up' bench "$workload" run
	read -r hits misses < <(counts)
	run_is 0 'and runs with other values' bench "$workload" --rand-seed=2 run
	read -r all_hits all_misses < <(counts)
	hits=$((all_hits - hits)) misses=$((all_misses - misses))
	holds "over 99 % of its statements are hits ($hits hits, $misses misses)" [ "$hits" -gt $((99 * misses)) ]
done
run_is 0 'the tables are consistent' bench "$ROOT/tests/bench/tpcc.lua" check

m 'CREATE DATABASE d1; CREATE DATABASE d2; CREATE TABLE d1.a(x INT); CREATE TABLE d1.b(y INT); CREATE TABLE d2.a(z INT)'
is "$(m "$(printf "SELECT COLUMN_NAME FROM information_schema.COLUMNS WHERE TABLE_SCHEMA = '%s' AND TABLE_NAME = '%s';" \
	d1 a d1 b d2 a d2 b d1 a d2 a)" | xargs)" 'x y z x z' 'each filter on information_schema gives its own rows'

is "$(m "$(printf 'SET %s; SELECT id / 3, HOUR(FROM_UNIXTIME(id)), WEEK(MAKEDATE(2024, id)) FROM sbtest1 WHERE id = 1;' \
	"time_zone = '+00:00'" "time_zone = '+02:00'" "time_zone = '+03:00'" 'div_precision_increment = 2' \
	'default_week_format = 1')" | tr '\t' , | xargs)" '0.3333,0,0 0.3333,2,0 0.3333,3,0 0.33,3,0 0.33,3,1' \
	'a plan is not used under other settings'

m "CREATE DATABASE other; CREATE USER ann IDENTIFIED BY 'pw'; GRANT SELECT ON other.* TO ann"
is "$(m 'SELECT id FROM main.sbtest1 WHERE id = 1')" 1 'the catalog and a plan are cached'
like "$(mariadb --no-defaults --protocol=tcp -h 127.0.0.1 -P $((base + 3)) -u ann -ppw other \
	-e 'SELECT id FROM main.sbtest1 WHERE id = 1' 2>&1)" 'ERROR 1142' 'a user without privileges is refused'
finish
