#!/bin/bash
# A replica with a table filter stays right when MySQL clients change tables inside and outside the filter.
# Needs: pymysql
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/python.sh
. "$(dirname "$0")/../python.sh"

make_cluster c --nodes 1 --replicas 1 --mysql-defaults
set_key 2 replica tables 't, u'
must start all
wait_for 60 log_has 1 'feature level [5-9]'
python_checks filter_schema.py

must_write 'DROP TABLE u; CREATE TABLE p(id INTEGER PRIMARY KEY); CREATE TABLE t(a REFERENCES p);
	ALTER TABLE p RENAME TO q'
sql "SELECT 1; SELECT sql FROM sqlite_schema WHERE name = 't'" 2
expect_failure "SQLite edits the reference only as part of the rename, which the replica does not get" \
	like "$value" 'REFERENCES "q"' 'a foreign key follows an unlisted table that is renamed in SQLite'"'"'s dialect'
finish
