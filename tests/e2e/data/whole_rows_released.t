#!/bin/bash
# `drover wal` of earlier releases stops at whole rows with an error, and reads the other namespaces.
# 0.3.0 reads them, also after the origin of a schema change (common/proto/origin.h).
# Needs: 0.1.0 0.2.0 0.3.0 mariadb
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

start_cluster c --nodes 1
wait_for 60 log_has 1 'feature level [4-9]'
must_write 'CREATE NAMESPACE app'
must_write "ALTER NAMESPACE app WITH (FEED_ROWS = 'FULL')"
must_write 'CREATE TABLE t(a, b); INSERT INTO t VALUES(1, 2); UPDATE t SET b = 3' -d app
must_write 'CREATE TABLE t(a, b); INSERT INTO t VALUES(4, 5); UPDATE t SET b = 6'

for release in 0.1.0 0.2.0; do
	OLD=$("$ROOT/scripts/released" $release) || give_up "release $release is built"
	for format in json table tsv; do
		DROVER=$OLD/drover run_is 1 "$release fails on whole rows as $format" \
			d wal 1 -d app --from 1 -o $format
		like "$err" 'entry [0-9]+ (cannot be|does not) decode' 'and names the entry'
		unlike "$out" 'insert|update' 'without printing a row'
	done
	DROVER=$OLD/drover run_is 0 "$release reads another namespace" d wal 1 -d main --from 1 -o json
	like "$out" '"values":\{"b":6\}' 'with its changes'
done

run_is 0 'a MySQL client changes the schema' mariadb --no-defaults -h 127.0.0.1 -P $((base + 3)) -u root app \
	-e 'CREATE TABLE u(n INT PRIMARY KEY); INSERT INTO u VALUES(7)'
OLD=$("$ROOT/scripts/released" 0.3.0) || give_up 'release 0.3.0 is built'
DROVER=$OLD/drover run_is 0 '0.3.0 reads past its origin' d wal 1 -d app --from 1 -o json
like "$out" '"n":7' 'to the next row'
finish
