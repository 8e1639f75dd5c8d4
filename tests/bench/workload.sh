#!/bin/bash
# For bench_workload: runs tests of sysbench, and the files in tests/bench/workloads that have the same
# statements, on one table of one MariaDB. Prints a line for each test and round:
# "workload: TEST OUR-RATE THEIR-RATE OUR-CPU THEIR-CPU", with processor time in µs per operation.
#
#   tests/bench/workload.sh ROUNDS TEST...
#
# shellcheck disable=SC2016,SC2119 # Perl in single quotes is meant as it is; the server is made here
set -u
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../e2e/lib.sh"
# shellcheck source=tests/e2e/testing/load_servers.sh
. "$(dirname "$0")/../e2e/testing/load_servers.sh"
cd "$WORK" || exit 1

CONNECTIONS=16
SECONDS_EACH=2
TIMEFORMAT='%3U %3S'

# The measure_ functions run a test; the count_ functions print its operations and their rate.
measure_ours() { # TEST SEED
	rm -rf results
	"$DROVER" load worker --connection-string "$MARIADB/sbtest" --workload "$ROOT/tests/bench/workloads/$1.yaml" \
		--concurrency $CONNECTIONS --duration ${SECONDS_EACH}s --seed "$2" --metrics-output results/worker.json
}

count_ours() {
	perl -MJSON::PP -0777 -ne '$m = decode_json($_)->{mixed}{metrics};
		print "$m->{operations} $m->{operations_per_second}"' results/worker.json
}

measure_theirs() { # TEST SEED [COMMAND]
	sysbench "$1" --mysql-host=127.0.0.1 --mysql-port="${MARIADB##*:}" --mysql-user=root --mysql-db=sbtest \
		--table-size=100000 --rand-type=uniform --rand-seed="$2" --threads=$CONNECTIONS --time=$SECONDS_EACH \
		"${3:-run}"
}

count_theirs() {
	perl -ne 'print "$1 $2" if /transactions: +(\d+) +\(([0-9.]+) per sec/' log
}

# Sets rate[WHO] and cpu[WHO]. The processor time is that of the whole program, with its start.
declare -A rate cpu
measure() { # ours|theirs TEST SEED
	local operations user system
	{ time "measure_$1" "$2" "$3" >log 2>&1; } 2>spent || give_up "$2 runs ($1)" "$(cat log)"
	read -r operations "rate[$1]" < <("count_$1")
	read -r user system <spent
	cpu[$1]=$(perl -e "print 1e6 * ($user + $system) / $operations")
}

# With a small redo log, checkpoints would decide which run is the faster one.
mkdir -p mariadb
echo --innodb-buffer-pool-size=256M --innodb-log-file-size=512M >mariadb/flags
start_mariadb
mariadb --no-defaults -h 127.0.0.1 -P "${MARIADB##*:}" -u root -e 'CREATE DATABASE sbtest'
measure_theirs oltp_read_write 1 prepare >log || give_up 'sysbench fills its table' "$(cat log)"
for test in "${@:2}"; do
	measure theirs "$test" 1 # warms the server up
	for ((round = 1; round <= $1; round++)); do
		order=(ours theirs)
		((round % 2)) || order=(theirs ours)
		for who in "${order[@]}"; do
			measure "$who" "$test" $((round + 1))
		done
		echo "workload: $test ${rate[ours]} ${rate[theirs]} ${cpu[ours]} ${cpu[theirs]}"
	done
done
