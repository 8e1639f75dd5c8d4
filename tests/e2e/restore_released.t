#!/bin/bash
# The restores of restore.t, from the backups and change feeds of earlier releases.
# Needs: pymysql 0.1.0 0.2.0
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/e2e/python.sh
. "$(dirname "$0")/python.sh"

for release in 0.1.0 0.2.0; do
	OLD=$("$ROOT/scripts/released" $release) || give_up "release $release is built"
	DROVER=$OLD/drover DROVER_AGENT=$OLD/droverd start_cluster "old$release" --nodes 1
	if [ $release != 0.1.0 ]; then
		until_true 60 log_has 1 'feature level 2' || give_up 'the feature level rises'
	fi
	diag "release $release"
	DROVER_AGENT=$OLD/droverd python_checks restore.py "$OLD/drover"
	must_write 'CREATE TABLE kept(x); INSERT INTO kept VALUES(7)'
	DROVER=$OLD/drover DROVER_AGENT=$OLD/droverd run_is 0 'the release backs up main' \
		d backup -d main "$C/main.db"
	mkdir "$WORK/backup$release" && mv "$C/main.db" "$WORK/backup$release"
	make_cluster "new$release" --nodes 1
	run_is 0 'a new cluster is restored from it' d restore "$WORK/backup$release" -o json
	like "$out" '"installed":true' 'by installing the file'
	holds 'and has its rows' sql_gives 7 'SELECT x FROM kept'
done

finish
