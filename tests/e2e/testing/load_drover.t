#!/bin/bash
# drover as the source of a load test, over each of its protocols: it takes every type of a schema, and a
# crash of the agent loses no row.
# Needs: curl mariadb e2e/source_test
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/testing/load_others.sh
. "$(dirname "$0")/load_others.sh"

start_cluster c --nodes 1
for address in "$C/cluster.ini?namespace=own" "http://127.0.0.1:$((base + 2))/http" "mysql://127.0.0.1:$((base + 3))/mysql"; do
	run source_test drover "$address" "$types" 200 150
	is "$code" 0 "drover at ${address##*/}: all types come back as they were written"
	run source_test drover "$address" "$WORK/users.yaml" 1800 30 \
		"$DROVER -c $C/cluster.ini kill n1 --yes; $DROVER -c $C/cluster.ini start n1"
	is "$code" 0 'and a crash costs no row'
done

finish
