#!/bin/bash
# drover import --settings takes over the variables that the application's sessions inherit.
# Needs: mariadbd
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/migrate/migrate.sh
. "$(dirname "$0")/migrate.sh"

TZ=CET-1 start_server --sql-mode=NO_ZERO_DATE --transaction-isolation=READ-COMMITTED \
	--character-set-server=latin1 --collation-server=latin1_bin
start_mysql_cluster 1
must_on_server "CREATE DATABASE shop; CREATE TABLE shop.t(id INT PRIMARY KEY, at TIMESTAMP NULL);
	INSERT INTO shop.t VALUES(1, FROM_UNIXTIME(86400))"
values() {
	on_cluster 'SELECT @@sql_mode, @@tx_isolation, @@time_zone, @@character_set_server, @@collation_server' | xargs
}
before=$(values)

run d import "$URL/shop" --check
like "$out" 'add --settings' 'the check offers the flag'
run d import "$URL/shop" --settings
is "$code" 8 'a time zone that has no name stops the import'
like "$out" 'cannot take over time_zone, since SYSTEM and CET' 'with the reason'
must_on_server "SET GLOBAL time_zone = '+02:00'"
run_is 0 'the check passes once it has one' d import "$URL/shop" --check --settings
run_is 0 'an import without the flag succeeds' d import "$URL/shop"
is "$(values)" "$before" 'none of these changes a variable'

run_is 0 'the flag can be added later' d import "$URL/shop" --settings --verify
is "$(values)" 'NO_ZERO_DATE READ-COMMITTED +02:00 latin1 latin1_bin' "the cluster has the server's values"
is "$(on_cluster 'SELECT at FROM shop.t')" '1970-01-02 02:00:00' 'and shows its times'

must_on_server "SET GLOBAL sql_mode = 'ALLOW_INVALID_DATES', GLOBAL time_zone = '+03:00'"
run d import "$URL/shop" --settings
is "$code" 8 'a value that the cluster would ignore fails the command'
like "$err" 'ALLOW_INVALID_DATES has no effect' 'which names it'
is "$(values)" 'NO_ZERO_DATE READ-COMMITTED +03:00 latin1 latin1_bin' 'and takes the others'
run_is 0 'the cutover succeeds' d import "$URL/shop" --cutover --watch 0 --quiet-time 100ms
finish
