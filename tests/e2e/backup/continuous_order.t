#!/bin/bash
# The latest time of a continuous backup is one point in time for all groups: it has no write without
# those that were acknowledged before it began.
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
R=$WORK/repository

start_cluster c --nodes 3 --shards 3
must_write 'CREATE NAMESPACE slow; CREATE NAMESPACE second; CREATE TABLE t(x); USE second; CREATE TABLE t(x)'
# The shipper, n1, asks the groups for their commit indexes in turn. Group 2 lies between the two
# that are written, and responds late.
for group in 0 1 3; do
	wait_for 60 exits_with 0 d transfer n1 --group $group
done
wait_for 60 exits_with 0 d transfer n2 --group 2
run_is 0 'the backup is enabled' d backup enable "$R" --max-lag 1h
run_is 0 'one group is slow' d fault add n1:n2 delay 100ms types read --for 10m --yes

alternate() {
	while [ ! -e "$WORK/stop" ]; do
		d sql n1 -e 'INSERT INTO t VALUES(1); USE second; INSERT INTO t VALUES(1)' >/dev/null || return
	done
}
count() { # NAMESPACE
	d sql n1 -o tsv -d "$1" -e 'SELECT count(*) FROM t' | tail -n 1
}
has_rows() { [ "$(count second)" -gt 0 ]; }
background alternate
writer=$!
wait_for 60 has_rows
acknowledged=$(count second)
run_is 0 'it ships while a client writes to two groups in turn' d backup now
touch "$WORK/stop"
holds 'whose writes all succeed' wait $writer
run d kill all --yes

make_cluster new --nodes 1
run_is 0 'the latest time is restored' d restore "$R" --key-file "$WORK/c/keys/backup.key"
first=$(count main) second=$(count second)
like $((first - second)) '^[01]$' "the groups are in step ($first and $second rows)"
holds "with the $acknowledged writes before the request" test "$second" -ge "$acknowledged"
finish
