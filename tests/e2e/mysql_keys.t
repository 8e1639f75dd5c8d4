#!/bin/bash
# Keys of texts that ignore accents serve ranges, MIN, MAX and ORDER BY, with MariaDB's answers.
# SEED=n gives other rows and bounds.
# Needs: mariadbd pymysql
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/e2e/load_servers.sh
. "$(dirname "$0")/load_servers.sh"

start_beside_mariadb --nodes 1

for what in utf8mb4_general_ci utf8mb4_unicode_ci utf8mb4_general_nopad_ci plans; do
	said=$(/usr/bin/python3 "$ROOT/tests/e2e/clients/ordered.py" $((base + 3)) "${MARIADB##*:}" \
		"${SEED:-1}" $what 2>&1 | tail -n 20)
	is "$said" end "all is as it should be: $what"
done

finish
