#!/bin/bash
# A mistake, random migrations, and then an undo or a restore, against a twin database in which the mistake
# never happened: tests/e2e/clients/undo_migrations.py. The cluster has its default options.
#
#   SEED=7       chooses the histories
#   ROUNDS=500   for each dialect
#
# Needs: pymysql
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/python.sh
. "$(dirname "$0")/../python.sh"

[ -z "${THOROUGH:-}" ] || : "${ROUNDS:=300}"
start_cluster c --nodes 1 --replicas 1 --mysql-defaults
wait_for 60 log_has 1 'feature level [5-9]'
python_checks undo_migrations.py "${SEED:-$DEFAULT_SEED}" "${ROUNDS:-25}"
verify_ok "both nodes have the same rows"
finish
