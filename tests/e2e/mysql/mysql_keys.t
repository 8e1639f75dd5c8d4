#!/bin/bash
# Keys of texts that ignore accents serve ranges, MIN, MAX and ORDER BY, with MariaDB's answers.
# SEED=n gives other rows and bounds.
# Needs: mariadbd pymysql
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/testing/load_servers.sh
. "$(dirname "$0")/../testing/load_servers.sh"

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

# At feature level 2, new tables have the format of release 0.2.0. A replica that never starts keeps the
# cluster at that level.
make_cluster old --nodes 1 --replicas 1
must start 1
must stop 1 --yes
echo 2 >"$C/node1/data/features"
must start 1
write_after_fault 'CREATE TABLE ready(x)'
compare ' walk'
run d restore "$WORK/new.db" -d restored
like "$err" 'tables of format 2 need drover 0.3.0' 'a backup with new tables is not restored there'

finish
