#!/bin/bash
# A continuous backup under writes that outgrow wal.keep_mb before they are shipped.
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
R=$WORK/repository
export TMPDIR=$WORK

overwrite='UPDATE t SET n = n + 1, x = randomblob(200000);'
write_mib() { # COUNT
	for _ in $(seq "$1"); do
		must_write "$overwrite$overwrite$overwrite$overwrite$overwrite"
	done
}
keep_writing() {
	until [ -e "$WORK/enough" ] || [ "$SECONDS" -gt 600 ]; do
		d sql -e "$overwrite$overwrite$overwrite$overwrite$overwrite" >/dev/null 2>&1
	done
}
log_is_short() { [ "$(find "$C/node1/data/log" -name '*.seg' | wc -l)" -le 2 ]; }
restores_everything() {
	local query='SELECT n || hex(substr(x, 1, 16)) FROM t'
	must backup now
	exits_with 0 d restore "$R" --only main -d copy --yes &&
		sql_gives "$(d sql -o tsv -e "$query" | tail -n 1)" "$query" -d copy
}

SEGMENT_MB=1
make_cluster c --nodes 1
set_key 1 wal keep_mb 1
must start all
write_after_fault 'CREATE TABLE t(n, x); INSERT INTO t VALUES(0, 0)'
# A copy syncs each file, so with slow syncs it takes seconds.
for n in {1..40}; do
	echo "CREATE NAMESPACE s$n; USE s$n; CREATE TABLE t(x);"
done >"$WORK/create.sql"
must_write "$(<"$WORK/create.sql")"

# --- during the first base copy ---

wait_for 60 exits_with 0 d config set wal.unshipped_mb=0
must fault add n1 fsync-stall 60ms --for 10m --yes
background keep_writing
writer=$!
run_is 6 'enable fails if the log cannot keep the writes during a base copy' \
	timeout 120 "$DROVER" -c "$C/cluster.ini" backup enable "$R" --max-lag 1h -t 1s
like "$err" 'raise wal.unshipped_mb' 'and names the setting'
must config unset wal.unshipped_mb
run_is 0 'with the default, the copy completes under the same load' d backup now --base
touch "$WORK/enough"
wait $writer
must fault clear
holds 'and has the writes' restores_everything

# --- between two rounds ---

write_mib 6
holds 'a burst is shipped before the round is due, which frees the log' until_true 60 log_is_short

# --- in an outage ---

must backup now -o json
shipped=$(j '$_->{shipped}[1]')
mv "$R" "$R.away"
write_mib 6
must restart all --yes
wait_for 60 exits_with 3 d backup status
run d status -o json
is "$(j "\$G{1}{first_index} <= $shipped + 1")" 1 'the unshipped log is kept, also across a restart'
mv "$R.away" "$R"
holds 'the backup catches up' restores_everything
holds 'none of this has left a gap' backup_has '$_->{gaps} == 0'
holds 'and the log shrinks again' until_true 60 log_is_short

finish
