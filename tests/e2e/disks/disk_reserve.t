#!/bin/bash
# Disks that fill together can be recovered from: the log goes first, then only growth is refused, and
# DELETE, DROP, TRUNCATE and settings work.
# Needs: curl mariadb
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

unshare_test --mount
SEGMENT_MB=1
make_cluster c --nodes 3 --mysql-defaults
for n in 1 2 3; do
	data=$C/node$n/data
	mkdir -p "$data"
	set_key "$n" wal tail_mb 1
	set_key "$n" store reserve_mb 16
	set_key "$n" store compact_mb 0
	cp -a "$data" "$WORK/data$n"
	mount -t tmpfs -o size=100m,mode=700 drover-e2e "$data" || skip_all 'tmpfs cannot be mounted'
	mounts+=("$data")
	cp -a "$WORK/data$n/." "$data/"
done
run d start all
wait_health healthy || give_up 'the cluster becomes healthy'

m() { # NODE STATEMENTS
	mariadb --no-defaults --skip-print-query-on-error -h 127.0.0.1 -P $((base + 4 * $1 - 1)) -u root -N main <<<"$2"
}
http() { # NODE PATH [ARGUMENT...]
	curl -s -w ' %{http_code}' "http://127.0.0.1:$((base + 4 * $1 - 2))$2" "${@:3}"
}
on() { # 'NODE...' COMMAND...: it holds for each node
	local n
	for n in $1; do
		"$2" "$n" "${@:3}" || return 1
	done
}
is_tight() { # NODE
	http "$1" /metrics | grep -q '^drover_problems.kind="disk_nearly_full",grade="warns". 1'
}
has_reserve() { # NODE
	[ "$(du -m "$C/node$1/data/reserve" 2>/dev/null | cut -f 1)" = 16 ]
}
segments() { # NODE
	http "$1" /metrics | awk '/^drover_log_segments/ { print $2 }'
}
has_short_log() { # NODE
	[ "$(segments "$1")" -le 2 ]
}
fill() { # NODE: takes what is free now, but not the reserve that the node then releases
	local data=$C/node$1/data
	dd if=/dev/zero of="$data/filler" bs=64k iflag=count_bytes count=$(($(stat -f -c '%a * %S' "$data"))) \
		status=none 2>/dev/null
	:
}
unfill() { # NODE
	rm -f "$C/node$1/data/filler"
}
rows() { # TABLE COUNT BYTES: an INSERT
	echo "INSERT INTO $1(b) WITH RECURSIVE n(i) AS (VALUES(1) UNION ALL SELECT i + 1 FROM n WHERE i < $2)
		SELECT randomblob($3) FROM n"
}
grows() { sql "$(rows big 200 900)"; }
is_refused() { # REGEX
	! grows && [ "$code" = 1 ] && [[ $err =~ $1 ]]
}
way_out='nearly full.*enlarge the database; DELETE, DROP and TRUNCATE still work'

holds 'each node has allocated its reserve' on '1 2 3' has_reserve
for table in big dropped emptied indexed small; do
	run m 1 "CREATE TABLE $table(id INT AUTO_INCREMENT PRIMARY KEY, b BLOB, k INT DEFAULT 7, KEY by_k(k))"
	[ "$code" = 0 ] || give_up 'the tables are created'
done
must_write 'CREATE NAMESPACE other'

# --- a backup that still needs the log ---

must backup enable "$WORK/repository" --max-lag 1s
must backup now
mv "$WORK/repository" "$WORK/away"
wait_for 60 backup_has '$_->{error}'
for table in dropped emptied indexed; do
	must_write "$(rows "$table" 21000 40)"
done
must_write "$(rows small 2000 900)"
must_write 'CREATE TABLE t(b)' -d other
must_write "$(rows t 1000 900)" -d other
on '1 2 3' fill
holds 'nodes whose disks another program has filled use their reserves' until_true 60 on '1 2 3' is_tight
holds 'and refuse to grow' until_true 60 is_refused "$way_out"
run_is 0 'but delete' d sql -e 'DELETE FROM small WHERE id > 1900'
holds 'the log that the backup lacks is kept' test "$(segments "$(leader)")" -ge 5
mv "$WORK/away" "$WORK/repository"
holds 'the backup catches up' until_true 60 exits_with 0 d backup now
run "$DROVER" backup list "$WORK/repository" --key-file "$C/keys/backup.key" -o json
is "$(j 'scalar @{$_->{ranges}}')" 1 'without a gap'
holds 'and then the log goes, despite keep_mb' until_true 60 on '1 2 3' has_short_log
must backup disable --permanent
on '1 2 3' unfill
holds 'with space, the reserves return' until_true 60 on '1 2 3' has_reserve
holds 'the cluster is healthy' wait_health healthy
holds 'and grows' until_true 60 grows

# --- filled by INSERTs ---

first=$(sql 'SELECT count(*) FROM big' --read linearizable && echo "$value")
batches=0
stays_refused() {
	while sql "$(rows big 1000 900)"; do
		((++batches < 100)) || give_up 'the rows take disk space'
	done
	# 6: it was sent to two leaders. The count below shows that neither has executed it.
	[[ $code = [16] && $err =~ disk ]] || give_up 'only a lack of space fails an INSERT'
	[[ $err =~ $way_out ]] && { on '1 2' is_tight || on '1 3' is_tight || on '2 3' is_tight; }
}
holds 'INSERTs fill the disks of a majority' until_true 60 stays_refused
top_up() { # NODE: the third may have a little more space
	is_tight "$1" && return
	head -c 256K /dev/zero >>"$C/node$1/data/filler"
	false
}
for n in 1 2 3; do
	wait_for 60 top_up "$n"
done
holds 'after the log has made way for the rows' test "$batches" -ge 45
holds 'exactly the acknowledged ones are stored' \
	sql_gives $((first + 1000 * batches)) 'SELECT count(*) FROM big' --read linearizable
run d status
is "$code" 3 'the cluster is degraded'
like "$out" 'degraded: all nodes are up; n1: disk nearly full' 'status says so'
like "$out" 'refuses writes that would enlarge a database' 'and what that means'
for n in 1 2 3; do
	like "$(http "$n" /health | tr -d '\n')" '"disk_nearly_full".* 200$' "node $n stays ready"
done

must stop all --yes
must start all
holds 'the state outlasts a restart' until_true 60 on '1 2 3' is_tight
holds 'with its refusal' until_true 60 is_refused "$way_out"

f=$(follower)
copy='INSERT INTO big(b) SELECT b FROM small LIMIT 1500'
run m "$f" "$copy"
like "$err" "^ERROR 1021 .*$way_out" 'MySQL clients get 1021, also at a follower'
run m "$f" "BEGIN; $copy; COMMIT"
like "$err" "^ERROR 1021 .*$way_out" 'and for a transaction'
like "$(http "$f" /v1/api/sql -d "{\"sql\":\"$copy\"}" | tr -d '\n')" "DISK_FULL.*$way_out.* 503\$" 'HTTP clients get 503'
run m "$f" 'DELETE FROM big WHERE id % 4 = 0'
like "$err" '^ERROR 1021 .*needs [0-9]+ MiB.*delete in smaller batches' 'a DELETE that changes too many pages is refused'
run m "$f" 'BEGIN; DELETE FROM big WHERE id % 4 = 0; COMMIT'
like "$err" '^ERROR 1021 .*needs [0-9]+ MiB.*delete in smaller batches' 'also in a transaction'
holds 'none of these has changed anything' \
	sql_gives $((first + 1000 * batches)) 'SELECT count(*) FROM big' --read linearizable
run m "$f" 'OPTIMIZE TABLE big'
like "$out$err" 'needs [0-9]+ MiB of free disk space, and there are [0-9]+ MiB; free [0-9]+ MiB' \
	'OPTIMIZE says how much space it lacks'

run_is 0 'a setting is changed' d config set keep_mb 64
run_is 0 'a user is created' m "$f" "CREATE USER alice IDENTIFIED BY 'a long password'"
run_is 0 'TRUNCATE works' m "$f" 'TRUNCATE emptied'
run_is 0 'DROP TABLE works' m "$f" 'DROP TABLE dropped'
run_is 0 'DROP INDEX works' m "$f" 'DROP INDEX by_k ON indexed'
run_is 0 'DROP DATABASE works' m "$f" 'DROP DATABASE other'
run_is 0 'an UPDATE in place works' m "$f" 'UPDATE small SET k = 8 WHERE id = 1'
run_is 0 'DELETE works in a transaction' m "$f" 'BEGIN; DELETE FROM big WHERE id <= 2000; DELETE FROM big WHERE id <= 4000; COMMIT'
like "$(http "$f" /v1/api/sql -d '{"sql":"DELETE FROM big WHERE id <= 5000"}' | tr -d '\n')" '"success".* 200$' 'and over HTTP'
run_is 0 'an INSERT reuses the freed pages' m "$f" "$copy"
holds 'while the disks are still nearly full' on '1 2 3' is_tight

# Together these write more to the WAL than the disk has free, and as fast as they can.
delete_in_batches() { # CONDITION
	m "$f" "$(for i in {1..30}; do echo "DELETE FROM big WHERE $1 AND id <= $i * 3000;"; done)"
}
run_is 0 'the refused DELETE works in batches' delete_in_batches 'id % 4 = 0'
holds 'completely' sql_gives 0 'SELECT count(*) FROM big WHERE id % 4 = 0' --read linearizable
run_is 0 'most rows are deleted' delete_in_batches 'id > 0'
run m "$f" 'OPTIMIZE TABLE big'
like "$code $out" '^0 .*status.OK' 'then OPTIMIZE fits'
on '1 2 3' unfill
wait_for 60 on '1 2 3' has_reserve
holds 'the cluster is healthy' wait_health healthy
holds 'and grows' until_true 60 grows
verify_ok 'all nodes hold the same'
never_ran_out() { # NODE: since the restart
	! sed -n '/SIGTERM/,$p' "$C/node$1/droverd.log" | grep 'database or disk is full'
}
holds 'no node ran out of space meanwhile' on '1 2 3' never_ran_out

# --- a leader with space, and followers without ---

followers=$(tr -d "$(leader)" <<<'1 2 3')
on "$followers" fill
holds 'two followers use their reserves' until_true 60 on "$followers" is_tight
holds 'so the leader refuses growth' until_true 60 is_refused "too many voters are $way_out"
run_is 0 'but not a DELETE' d sql -e 'DELETE FROM small WHERE id > 1000'
# The rewrite needs about 15 MiB, which the reserve and the released log may or may not have freed.
leave_11_mib() { # NODE
	local data=$C/node$1/data
	wait_for 60 has_short_log "$1"
	wait_for 60 sql_gives 1000 'SELECT count(*) FROM small' "$1" --read stale
	local excess=$(($(stat -f -c '%a * %S' "$data") - (11 << 20)))
	((excess <= 0)) || head -c "$excess" /dev/zero >>"$data/filler"
}
on "$followers" leave_11_mib
run_is 1 'VACUUM fails' d sql -e VACUUM
like "$err" "not rewritten on n[${followers// /}]: .*free [0-9]+ MiB" 'and names a follower that lacks the space'
on "$followers" unfill
holds 'with space it grows again' until_true 60 grows

# --- a start on a disk that was filled meanwhile ---

holds 'node 2 has its reserve' until_true 60 has_reserve 2
must kill 2
fill 2
write_after_fault 'DELETE FROM small WHERE id > 500'
must start 2
holds 'it starts on that, and catches up' until_true 60 sql_gives 500 'SELECT count(*) FROM small' 2 --read stale
unfill 2
holds 'the cluster is healthy' wait_health healthy
verify_ok 'all nodes hold the same'
finish
