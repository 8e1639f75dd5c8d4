#!/bin/bash
# The restores of restore.t, from the backups and change feeds of a release.
# Needs: pymysql 0.4.0
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/python.sh
. "$(dirname "$0")/../python.sh"

OLD=$("$ROOT/scripts/released" "$RELEASE") || give_up "release $RELEASE is built"
DROVER=$OLD/drover DROVER_AGENT=$OLD/droverd start_cluster old --nodes 1
[ "$RELEASE" = 0.1.0 ] || wait_for 60 log_has 1 'feature level [2-9]'
DROVER_AGENT=$OLD/droverd python_checks restore.py "$OLD/drover"
must_write 'CREATE TABLE kept(x); INSERT INTO kept VALUES(7)'
mkdir "$WORK/backup"
DROVER=$OLD/drover DROVER_AGENT=$OLD/droverd run_is 0 "$RELEASE backs up main" d backup -d main "$WORK/backup/main.db"
make_cluster new --nodes 1
run_is 0 'a new cluster is restored from it' d restore "$WORK/backup" -o json
like "$out" '"installed":true' 'by installing the file'
holds 'and has its rows' sql_gives 7 'SELECT x FROM kept'

finish
