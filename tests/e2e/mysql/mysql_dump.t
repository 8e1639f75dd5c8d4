#!/bin/bash
# mariadb-dump gives a consistent dump of a bank under transfers or fails, and locks do lock.
# DUMP_ROUNDS=20 makes more dumps.
# Needs: mariadb pymysql
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

STATISTICS=yes make_cluster c --nodes 3 --replicas 1
for n in 1 2 3; do
	set_key $n transactions idle_ms $((3000 * ${E2E_PATIENCE:-1}))
done
run d start all
wait_health healthy || give_up 'the cluster becomes healthy'
for n in 1 2 3 4; do
	wait_for 60 log_has $n 'feature level [2-9]'
done

timeout -k 10 $((100 * ${E2E_PATIENCE:-1} * ${DUMP_ROUNDS:-1})) /usr/bin/python3 "$ROOT/tests/e2e/clients/dump.py" \
	"$base" "$(leader)" "$DROVER" -c "$C/cluster.ini" >"$WORK/shown" 2>&1
said=$(tail -n 20 "$WORK/shown")
while read -r line; do
	case $line in
	'ok - '*) pass "${line#ok - }" ;;
	'not ok - '*) fail "${line#not ok - }" ;;
	'# '*) diag "${line#\# }" ;;
	esac
done <"$WORK/shown"
is "$(tail -n 1 "$WORK/shown")" end 'the client comes to its end'

run d sql -e 'FLUSH TABLES WITH READ LOCK'
like "$code $err" '^1 .*only over the MySQL protocol' 'a protocol without sessions rejects the lock'

finish
