#!/bin/bash
# Random histories with one transaction undone, against a model: tests/e2e/clients/undo_model.py.
#
#   SEED=7       chooses the histories
#   ROUNDS=500   for each dialect with old values, and with whole rows; a fifth as many with the backup
#
# Needs: pymysql
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/python.sh
. "$(dirname "$0")/../python.sh"

[ -z "${THOROUGH:-}" ] || : "${ROUNDS:=300}"
start_cluster c --nodes 1 --replicas 1 --mysql-defaults
wait_for 60 log_has 1 'feature level [5-9]'
must backup enable "$WORK/repository"
python_checks undo_model.py "${SEED:-$DEFAULT_SEED}" "${ROUNDS:-20}"
verify_ok "both nodes have the same rows"
finish
