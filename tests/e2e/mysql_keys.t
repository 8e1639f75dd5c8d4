#!/bin/bash
# Keys of texts that ignore accents serve ranges, MIN, MAX and ORDER BY, with MariaDB's answers.
# SEED=n gives other rows and bounds.
# Needs: mariadbd pymysql 0.2.0
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/e2e/load_servers.sh
. "$(dirname "$0")/load_servers.sh"

compare() { # WORD: that EXPLAIN shows for such a key
	for what in utf8mb4_general_ci utf8mb4_unicode_ci utf8mb4_general_nopad_ci plans; do
		said=$(/usr/bin/python3 "$ROOT/tests/e2e/clients/ordered.py" $((base + 3)) "${MARIADB##*:}" \
			"${SEED:-1}" $what "$1" 2>&1 | tail -n 20)
		is "$said" end "all is as it should be: $what, $1"
	done
}

start_beside_mariadb --nodes 1
compare collated
must backup "$WORK/new.db"

# While a member runs release 0.2.0, new tables have its format.
OLD=$("$ROOT/scripts/released" 0.2.0) || give_up 'release 0.2.0 is built'
DROVER=$OLD/drover DROVER_AGENT=$OLD/droverd start_cluster old --nodes 1 --replicas 1
wait_for 60 log_has 1 'feature level 2'
DROVER_AGENT=$DROVERD must restart 1 --yes
wait_for 60 has_health healthy
compare ' walk'
run d restore "$WORK/new.db" -d restored
like "$err" 'tables of format 2 need drover 0.3.0' 'a backup with new tables is not restored there'

finish
