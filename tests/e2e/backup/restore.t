#!/bin/bash
# Restores of what only an agent can run or read: MySQL's ALTER TABLE, types, triggers and routines,
# and schemas that use drover's functions and collations. The history is in clients/restore.py.
# Needs: pymysql
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/python.sh
. "$(dirname "$0")/../python.sh"

start_cluster c --nodes 1
python_checks restore.py

run "$DROVERD" replay
is "$code" 2 'droverd replay is not for use by hand'
like "$err" 'use drover restore' 'and says what is'

finish
