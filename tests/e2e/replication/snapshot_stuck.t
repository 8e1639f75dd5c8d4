#!/bin/bash
# A follower that lacks only a few entries, but has no space for the snapshot that it needs, is reported
# and does not count as a spare voter.
# Needs: full early
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
unshare_test --mount

make_cluster c --nodes 3
for id in 1 2 3; do
	set_key "$id" wal segment_mb 1
	set_key "$id" wal keep_mb 2
	set_key "$id" wal keep_entries 10
done
data=$C/node3/data
cp -a "$data" "$WORK/data"
mount -t tmpfs -o size=60m,mode=700 drover-e2e "$data" || skip_all 'tmpfs cannot be mounted'
mounts+=("$data")
cp -a "$WORK/data/." "$data/"
run d start all
wait_health healthy || give_up 'the cluster becomes healthy'
must_write 'CREATE TABLE t(v)'

run_is 0 'a node stops' d stop n3 --yes
log_is_cut() {
	must_write "DELETE FROM t; $(printf 'INSERT INTO t VALUES(randomblob(30000));%.0s' {1..40})"
	run d status -o json
	[ "$(j '$G{1}{first_index} > 20 && $G{2}{first_index} > 20 ? 1 : 0')" = 1 ]
}
holds 'the others compact their logs' until_true 60 log_is_cut
run d start n3
is_reported() {
	run d status
	[[ $code = 3 && $out =~ n3.*is\ [0-9]{1,3}\ entries.*behind ]]
}
holds 'status reports that it stays behind' until_true 90 is_reported
like "$out" 'no more may fail' 'and that no other node may fail'

mount -o remount,size=200m "$data"
holds 'with space it catches up' wait_health healthy
finish
