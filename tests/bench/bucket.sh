#!/bin/bash
# For bench_bucket: continuous backup to MinIO, through a proxy that counts requests and delays each by 100 ms.
#
#   tests/bench/bucket.sh bucket_shipping RUNS SECONDS
#   tests/bench/bucket.sh bucket_idle
# shellcheck disable=SC2016 # Perl expressions
set -u
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../e2e/lib.sh"
# shellcheck source=tests/e2e/backup/s3.sh
. "$ROOT/tests/e2e/backup/s3.sh"
# shellcheck source=tests/e2e/fs/mounts.sh
. "$ROOT/tests/e2e/fs/mounts.sh"
SEGMENT_MB=64 STATISTICS=yes # the defaults

figure() { echo "figure: $1 $(perl -e "print(($2))")"; } # NAME EXPRESSION
enable_backup() { # PREFIX [FLAG...]
	url="s3://bucket/$1?endpoint=$S3_PROXY"
	must backup enable "$url" "${@:2}"
}
count_log() { # sets log_mib
	must backup list "$url" -o json
	[ "$(j 'scalar @{$_->{ranges}}')" = 1 ] || give_up 'the backup has no gap'
	log_mib=$(j 'do { my $n; $n += $_->{log_bytes} for @{$_->{bases}}; $n / 2**20 }')
}
write_for() { # SECONDS
	d stress --duration "$1s" --concurrency 32 --value-bytes 8192 --keys 8192 --read-ratio 0 --hot-keys 0 \
		--no-verify >"$WORK/stress" 2>&1
}
watch_lag() { # FIGURE PAUSE COMMAND...: the longest lag while the command runs
	local worst=0 lag pid
	background "${@:3}"
	pid=$!
	until is_gone $pid; do
		must backup status -o json
		lag=$(j '$_->{lag_ms}')
		worst=$((lag > worst ? lag : worst))
		sleep "$2"
	done
	wait $pid || give_up "$3 succeeds"
	figure "$1" "$worst / 1000"
}

measure_shipping() { # RUNS SECONDS
	start_cluster c --nodes 3
	for n in $(seq "$1"); do
		enable_backup "load$n"
		watch_lag bucket_shipping_lag 0.25 write_for "$2"
		must backup now
		count_log
		figure bucket_shipping_written "$log_mib / $2"

		enable_backup "backlog$n"
		echo '403:AccessDenied PUT' >"$S3_FAULTS.rules"
		write_for 8 || give_up 'a backlog is written'
		: >"$S3_FAULTS.rules"
		s3_forget
		wait_for 60 grep -q 'PUT slow' "$S3_FAULTS.log"
		begun=$EPOCHREALTIME
		must backup now
		ended=$EPOCHREALTIME
		count_log
		figure bucket_shipping "$log_mib / ($ended - $begun)"
	done
}

measure_idle() {
	mounting
	start_cluster c --nodes 3 --shards 3
	must fs create files
	mount_files "$WORK/mounted"
	seq 100000 >"$WORK/mounted/file"
	must_write 'CREATE TABLE t(x)'
	mariadb --no-defaults -h 127.0.0.1 -P $((base + 3)) -u root main -e \
		'CREATE EVENT nightly ON SCHEDULE EVERY 1 DAY STARTS NOW() + INTERVAL 1 HOUR DO DELETE FROM t' ||
		give_up 'an event is scheduled'
	enable_backup idle --retain 1s
	sleep 10
	s3_forget
	must backup now --base
	must verify
	sleep 90 # for the old base copy to be deleted, and for state-copy
	daily=$(s3_requests 'PUT|DELETE')
	s3_forget
	watch_lag bucket_idle_lag 2 sleep 600
	# Each of two followers also writes and deletes a probe every hour.
	figure bucket_idle "$daily + 144 * $(s3_requests 'PUT|DELETE') + 2 * 2 * 24"
	figure bucket_idle_reads "144 * $(s3_requests GET)"
}

start_s3 http
start_s3_proxy
echo 'slow*' >"$S3_FAULTS"
if [ "$1" = bucket_idle ]; then measure_idle; else measure_shipping "$2" "$3"; fi
