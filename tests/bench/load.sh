#!/bin/bash
# For bench_load: fills and loads real databases with `drover load` and with the tools that come with
# them, one after the other, each through one connection or the same number of callers. Prints one
# line, "load: NAME OURS PEER [NAME OURS PEER...]".
#
#   tests/bench/load.sh postgresql|mariadb|mixed|memory|stall|limit
#
# shellcheck disable=SC2016,SC2119 # Perl in single quotes is meant as it is; servers are made here
set -u
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../e2e/lib.sh"
# shellcheck source=tests/e2e/testing/load_servers.sh
. "$(dirname "$0")/../e2e/testing/load_servers.sh"
cd "$WORK" || exit 1
SEGMENT_MB=64 # the default

ROWS=2000000 # of a filling
CALLERS=64
SECONDS_EACH=15

schema() { # NAME COLUMN...
	{
		printf 'tables:\n  - name: %s\n    columns:\n' "$1"
		shift
		printf '      - %s\n' "$@"
	} >schema.yaml
}

worker() { # ADDRESS FLAG...: leaves worker.json
	rm -rf results
	run "$DROVER" load worker --source "${1%%:*}" --schema schema.yaml --connection-string "$@" \
		--metrics-output results/worker.json
	[ "$code" = 0 ] || give_up 'a worker has done its part' "$said"
}

from_result() { # PERL: with $_ the worker's result
	perl -MJSON::PP -0777 -ne '$_ = decode_json($_); print '"$1" results/worker.json
}

# The table of pgbench, byte for byte. Both make the primary key, and neither has any other index.
postgresql() {
	local took
	start_postgresql
	schema pgbench_accounts \
		'{name: aid, data_type: int, primary_key: true, generator: {type: sequential, start: 1}}' \
		'{name: bid, data_type: int, generator: {type: int_range, min: 1, max: 20}}' \
		'{name: abalance, data_type: int, generator: {type: static, value: 0}}' \
		'{name: filler, data_type: char, length: 84, generator: {type: static, value: ""}}'
	worker "$POSTGRESQL/ours" --row-count $ROWS --batch-size 10000 --concurrency 1
	took=$(pgbench -i -s $((ROWS / 100000)) -h 127.0.0.1 -p "${POSTGRESQL##*:}" -U postgres postgres 2>&1 |
		sed -n 's/^done in \([0-9.]*\) s.*/\1/p')
	echo "load: postgresql $(from_result '$_->{metrics}{rows_per_second}') $(perl -e "print $ROWS / $took")"
}

sysbench_to() { # SCRIPT FLAG...
	local script=$1
	shift
	sysbench "$script" --mysql-host=127.0.0.1 --mysql-port="${MARIADB##*:}" --mysql-user=root \
		--mysql-db=theirs "$@"
}

mariadb_ready() {
	start_mariadb
	mariadb -h 127.0.0.1 -P "${MARIADB##*:}" -u root -e 'CREATE DATABASE theirs'
}

# The table of sysbench's bulk_insert.
mariadb_filled() {
	local theirs
	mariadb_ready
	schema sbtest1 '{name: id, data_type: int, primary_key: true, generator: {type: sequential, start: 1}}' \
		'{name: k, data_type: int, nullable: false, generator: {type: int_range, min: 1, max: 2000000}}'
	worker "$MARIADB/ours" --row-count $ROWS --batch-size 1000 --concurrency 1
	sysbench_to bulk_insert --threads=1 prepare >/dev/null
	theirs=$(sysbench_to bulk_insert --threads=1 --time=0 --events=$ROWS run)
	echo "load: mariadb $(from_result '$_->{metrics}{rows_per_second}')" \
		"$(perl -ne "print $ROWS / \$1 if /total time: +([0-9.]+)s/" <<<"$theirs")"
}

spent() { # sets seconds: processor time of all that this shell has waited for
	times >cpu.txt
	seconds=$(tail -n 1 cpu.txt | perl -ne 'my $s = 0; $s += $1 * 60 + $2 while /(\d+)m([0-9.]+)s/g; print $s')
}

# Half of the operations read a row by its key, half update all its other columns. Both tables fit into
# the server's memory, so that it is not the disk that is measured.
mixed() {
	local seconds before ours theirs ours_cpu theirs_cpu rows=100000
	mariadb_ready
	schema sbtest1 '{name: id, data_type: int, primary_key: true, generator: {type: sequential, start: 1}}' \
		'{name: k, data_type: int, generator: {type: int_range, min: 1, max: 200000}}' \
		'{name: c, data_type: char, length: 120, generator: {type: pattern, pattern: "{letters:119}"}}' \
		'{name: pad, data_type: char, length: 60, generator: {type: pattern, pattern: "{letters:59}"}}'
	worker "$MARIADB/ours" --row-count $rows
	mariadb -h 127.0.0.1 -P "${MARIADB##*:}" -u root \
		-e 'CREATE TABLE theirs.sbtest1 LIKE ours.sbtest1; INSERT INTO theirs.sbtest1 SELECT * FROM ours.sbtest1'
	spent && before=$seconds
	worker "$MARIADB/ours" --row-count $rows --append --update-existing --concurrency $CALLERS \
		--duration ${SECONDS_EACH}s
	spent
	ours=$(from_result '$_->{mixed}{metrics}{operations_per_second}')
	ours_cpu=$(perl -e "print 1e6 * ($seconds - $before) / ($ours * $SECONDS_EACH)")
	spent && before=$seconds
	theirs=$(sysbench_to "$ROOT/tests/bench/mixed.lua" --threads=$CALLERS --time=$SECONDS_EACH \
		--rows=$rows run)
	spent
	theirs=$(perl -ne 'print $1 if /total number of events: +(\d+)/' <<<"$theirs")
	theirs_cpu=$(perl -e "print 1e6 * ($seconds - $before) / $theirs")
	echo "load: mixed $ours $(perl -e "print $theirs / $SECONDS_EACH") mixed_cpu $ours_cpu $theirs_cpu"
}

peak_mib() { # ROWS: the largest resident size of a worker that fills them, then reads and updates
	rm -rf results
	/usr/bin/time -f %M -o peak.txt "$DROVER" load worker --schema schema.yaml --replace \
		--connection-string "$POSTGRESQL/ours" --row-count "$1" --batch-size 1000 --duration 10s >log 2>&1 ||
		give_up 'a worker has done its part' "$(cat log)"
	peaks+=("$(perl -ne 'print $_ / 1024' peak.txt)")
}

memory() {
	local peaks=()
	start_postgresql
	schema t '{name: id, data_type: int, primary_key: true}' '{name: email, data_type: email}'
	peak_mib 10000000
	peak_mib 1000000
	echo "load: memory ${peaks[*]}"
}

# The server notes when it executes each operation. The nth of them was planned n/RATE seconds after the
# first, which gives the true latencies without the worker's clock or histogram.
stall() {
	local rate=1000 client pid truth
	mariadb_ready
	client=(mariadb -N -h 127.0.0.1 -P "${MARIADB##*:}" -u root theirs)
	"${client[@]}" -e 'CREATE TABLE seen (at DECIMAL(20,6))'
	printf 'operations:\n  - name: note\n    sql: INSERT INTO seen VALUES (UNIX_TIMESTAMP(SYSDATE(6)))\n' >note.yaml
	background "$DROVER" load worker --connection-string "$MARIADB/theirs" --workload note.yaml --rate $rate \
		--duration 12s --metrics-output results/worker.json >log 2>&1
	pid=$!
	sleep 3
	kill -STOP "$(cat mariadb/pid)"
	sleep 6
	kill -CONT "$(cat mariadb/pid)"
	wait $pid || give_up 'a worker has done its part' "$(cat log)"
	truth=$("${client[@]}" -e 'SELECT at FROM seen ORDER BY at' | RATE=$rate perl -e '
		my $n = 0;
		my @late = sort { $a <=> $b } map { $_ - $n++ / $ENV{RATE} } <STDIN>;
		print 1000 * ($late[0.99 * $n - 1] - $late[0]) if $n == 12 * $ENV{RATE}')
	[ -n "$truth" ] || give_up 'the server has executed every planned operation'
	echo "load: stall $(from_result '$_->{mixed}{latency_ms}{p99}') $truth"
}

limit() {
	local found=()
	mariadb_ready
	schema t '{name: id, data_type: int, primary_key: true}' '{name: email, data_type: email}'
	for _ in 1 2; do
		worker "$MARIADB/ours" --row-count 100000 --replace --concurrency 16 --read-ratio 0.9 --duration 3s \
			--find-limit 'p99<20ms'
		found+=("$(from_result '$_->{mixed}{limit}{rate}')")
	done
	echo "load: limit ${found[*]}"
}

case ${1:-} in
postgresql | mixed | memory | stall | limit) "$1" ;;
mariadb) mariadb_filled ;;
*) sed -n 's/^#   //p' "$0" ;;
esac
