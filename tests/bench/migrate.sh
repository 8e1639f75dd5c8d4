#!/bin/bash
# For bench_migrate: fills a MariaDB, and takes each measurement of migrate.py on a new cluster.
#
#   tests/bench/migrate.sh PART RUNS SECONDS
set -u
SERVER=mariadb
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../e2e/lib.sh"
# shellcheck source=tests/e2e/migrate/migrate.sh
. "$(dirname "$0")/../e2e/migrate/migrate.sh"
SEGMENT_MB=64 STATISTICS=yes # the defaults
part=$1 runs=$2 seconds=$3

if [ "$part" = migrate_kills ]; then
	THOROUGH=1 "$ROOT/tests/e2e/migrate/migrate_kills.t" >"$WORK/log" || said=$(<"$WORK/log") give_up 'the test passes'
	awk '/rows are wrong/ { wrong += $4 } / killing / { kills++ }
		END { print "figure: migrate_kills", wrong; print "figure: migrate_kills_count", kills }' "$WORK/log"
	exit
fi

export E2E_PATIENCE=60
mib=${MIGRATE_MIB:-1024} nodes=3
[ "$part" != migrate_large ] || mib=${MIGRATE_LARGE_MIB:-10240}
[[ $part != migrate_@(memory|large) ]] || nodes=1
rows=$((mib * 1048576 / 200 / 4)) # in each of four tables; a row takes 200 bytes in a dump
needed=$((mib * (2 + 2 * nodes)))
(($(df -m --output=avail "$WORK" | tail -n 1) > needed)) || give_up "$needed MiB of the disk are free"

start_server --innodb-buffer-pool-size=2G --innodb-log-file-size=512M --innodb-flush-method=O_DIRECT \
	--innodb-flush-log-at-trx-commit=1 --sync-binlog=1
must_on_server 'CREATE DATABASE sbtest; CREATE TABLE sbtest.heartbeat(id INT PRIMARY KEY)'
for table in sbtest{1..4}; do
	must_on_server "SET sql_log_bin = 0; CREATE TABLE $table(id INT AUTO_INCREMENT PRIMARY KEY,
		k INT NOT NULL DEFAULT 0, c CHAR(120) NOT NULL DEFAULT '', pad CHAR(60) NOT NULL DEFAULT '');
		INSERT INTO $table SELECT seq, RAND(1) * $rows, LEFT(SHA2(seq, 512), 119), LEFT(SHA2(seq, 256), 59)
		FROM seq_1_to_$rows; CREATE INDEX k ON $table(k)" sbtest
done

measure() { # FUNCTION of migrate.py; sets the array `got` to its results
	start_mysql_cluster $nodes
	PYTHONPATH=$ROOT/tests/e2e/migrate/migration exits_with 0 /usr/bin/python3 -B "$ROOT/tests/bench/migrate.py" \
		"$DROVER" "$C/cluster.ini" "$base" "$SERVER_DIR" "$rows" "$seconds" "$1" ||
		said=$err give_up "$1 is measured"
	read -ra got <<<"$out"
	must stop all --yes
	rm -r "$C"
}

figure() { echo "figure: $part$1 $2"; } # SUFFIX VALUE

declare -A took
figure _size "$mib"
for ((round = 1; round <= runs; round++)); do
	case $part in
	migrate_copy)
		order=(import dump)
		((round % 2)) || order=(dump import)
		for how in "${order[@]}"; do
			measure "copy_by_$how"
			took[$how]=${got[0]}
			figure "_$how" "${got[0]}"
		done
		figure '' "$(perl -e "print ${took[dump]} / ${took[import]}")"
		;;
	migrate_lag)
		measure lag
		figure _commands 1 # or the measurement would have failed
		figure '' "${got[0]}"
		figure _rate "${got[1]}"
		figure _maximum "${got[2]}"
		;;
	migrate_cutover)
		for suffix in '' _late; do
			measure "cutover$suffix"
			figure "$suffix" "${got[0]}"
		done
		;;
	*)
		measure memory
		figure '' "${got[0]}"
		;;
	esac
done
