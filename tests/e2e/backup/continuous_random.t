#!/bin/bash
# Continuous backup to a directory restores random times of a random history: clients/continuous.py.
#
# Needs: early pymysql
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/python.sh
. "$(dirname "$0")/../python.sh"
diag "SEED=${SEED:-$DEFAULT_SEED}"
start_cluster live --shards 3
python_checks continuous.py "$(free_base)" "$WORK/repository" "$WORK/repository"
finish
