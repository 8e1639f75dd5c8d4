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
finish
