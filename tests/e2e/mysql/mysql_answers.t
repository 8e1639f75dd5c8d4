#!/bin/bash
# MySQL's functions and operators answer what MariaDB answers: the same statements for both.
# Needs: mariadbd
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/testing/load_servers.sh
. "$(dirname "$0")/../testing/load_servers.sh"

start_beside_mariadb --nodes 1

answers() { # PORT: each statement with its rows
	mariadb --no-defaults --protocol=tcp -h 127.0.0.1 -P "$1" -u root -N -B -v --force main \
		<"$(dirname "$0")/../../data/mysql_answers.sql" 2>"$WORK/errors"
	cat "$WORK/errors"
}
answers "${MARIADB##*:}" >"$WORK/wanted"
answers $((base + 3)) >"$WORK/got"
is "$(grep -c '^SELECT' "$WORK/got")" "$(grep -c '^SELECT' "$WORK/wanted")" 'both answer to the end'
is "$(differences answers)" '' 'the answers are the same'

finish
