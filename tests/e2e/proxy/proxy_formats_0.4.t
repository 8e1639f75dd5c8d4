#!/bin/bash
# During an upgrade from 0.4.0, a proxy's client is offered only what every node understands.
# Needs: pymysql openssl 0.4.0
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/python.sh
. "$(dirname "$0")/../python.sh"

OLD=$("$ROOT/scripts/released" 0.4.0) || give_up 'release 0.4.0 is built'
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout "$WORK/own.key" -out "$WORK/own.crt" \
	-subj /CN=own 2>/dev/null || give_up 'openssl makes a certificate'
DROVER=$OLD/drover STATISTICS=yes make_cluster c --nodes 3
DROVER_AGENT=$OLD/droverd must start all
for node in 1 2 3; do
	wait_for 60 log_has $node 'feature level 4'
done
python_checks proxy_formats.py "$OLD" "$WORK"
finish
