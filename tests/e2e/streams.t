#!/bin/bash
# Large results are streamed over MySQL, HTTP and `drover sql`, from every kind of node. They are
# complete, or end with an error.
# Needs: mariadb pymysql
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/e2e/python.sh
. "$(dirname "$0")/python.sh"

STATISTICS=yes make_cluster c --nodes 2 --replicas 1
set_key 3 replica tables big # so its transactions read on the leader
must start all
for n in 1 2 3; do
	wait_for 60 log_has $n 'feature level [3-9]'
done
python_checks streams.py "$(leader)"
finish
