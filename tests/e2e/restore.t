#!/bin/bash
# Restores of what only an agent can run or read: MySQL's ALTER TABLE, types, triggers and routines,
# and schemas that use drover's functions and collations. The history is in clients/restore.py.
# Needs: pymysql 0.1.0 0.2.0
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/e2e/python.sh
. "$(dirname "$0")/python.sh"

start_cluster c --nodes 1
python_checks restore.py

run "$DROVERD" replay
is "$code" 2 'droverd replay is not for use by hand'
like "$err" 'use drover restore' 'and says what is'

for release in 0.1.0 0.2.0; do
	OLD=$("$ROOT/scripts/released" $release) || give_up "release $release is built"
	DROVER=$OLD/drover DROVER_AGENT=$OLD/droverd start_cluster "old$release" --nodes 1
	if [ $release != 0.1.0 ]; then
		until_true 60 log_has 1 'feature level 2' || give_up 'the feature level rises'
	fi
	diag "release $release"
	DROVER_AGENT=$OLD/droverd python_checks restore.py "$OLD/drover"
done

finish
