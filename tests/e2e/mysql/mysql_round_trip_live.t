#!/bin/bash
# Unedited dumps of written and generated databases go from MySQL 8.4 through drover and back, and from
# MariaDB through drover to MySQL. SEED and SEEDS choose the generated ones.
# Needs: mysqld mysql-client mariadbd
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/testing/load_servers.sh
. "$(dirname "$0")/../testing/load_servers.sh"

make_cluster c --nodes 1 --mysql-compat 8.4
must up --mysql-compat 8.4
start_mariadb ''
start_mysql
wait_for 60 log_has 1 'feature level [4-9]'
ours=$((base + 3)) mariadb=${MARIADB##*:}
python() { (cd "$ROOT/tests/e2e/clients" && /usr/bin/python3 -B "$@"); }
fill() { # PORT FILE
	cat - "$ROOT"/tests/data/round_trip/{both,"$2"}.sql <<<'DROP DATABASE IF EXISTS shop; CREATE DATABASE shop CHARSET utf8mb4; USE shop;' |
		mariadb --no-defaults -h 127.0.0.1 -u root -c --default-character-set=utf8mb4 -P "$1" 2>&1
}
to_mysql() {
	python -c "import round_trip; exit(round_trip.from_drover($ours, $MYSQL_PORT, 'shop', '$1') or 0)"
}

is "$(fill "$MYSQL_PORT" mysql)$(fill "$mariadb" mariadb)$(fill $ours mysql)" '' 'each server has a database'
run_is 0 "drover's own goes to MySQL" to_mysql mysqldump
is "$(fill "$MYSQL_PORT" mysql)" '' 'MySQL has its own again'
run_is 0 'it comes back' python round_trip.py "$MYSQL_PORT" $ours shop mysqldump
run_is 0 'also without --hex-blob' python round_trip.py "$MYSQL_PORT" $ours shop mysqldump --routines --events
run_is 0 "MariaDB's comes back" python round_trip.py "$mariadb" $ours shop mariadb-dump
for tool in mysqldump mariadb-dump; do
	run_is 0 "and goes on to MySQL with $tool" to_mysql $tool
done
run_is 0 'generated databases go to MySQL and back' python round_trip_random.py "$MYSQL_PORT" $ours \
	"${SEED:-0}" "${SEEDS:-72}" mysqldump mariadb-dump
run_is 0 'and to MariaDB' python round_trip_random.py "$mariadb" $ours "${SEED:-0}" 12 mariadb-dump
finish
