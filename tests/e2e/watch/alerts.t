#!/bin/bash
# Alerts reach a webhook; status reports a backup that is off, and nodes that it cannot reach.
#
# Needs: pymysql curl openssl
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/python.sh
. "$(dirname "$0")/../python.sh"
export no_proxy=127.0.0.1

start_cluster c --nodes 3 ${THOROUGH:+--replicas 1}
python_checks alerts.py
finish
