#!/bin/bash
# Queries answer what MariaDB answers, and tell the same of their columns: the same statements for both.
# Needs: mariadbd pymysql
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/testing/load_servers.sh
. "$(dirname "$0")/../testing/load_servers.sh"

start_beside_mariadb --nodes 1

# Errors are compared by their numbers. Lengths, and what clients make of flags, may differ.
answers() { # PORT FILE: each statement with its columns and rows
	mariadb --no-defaults --protocol=tcp -h 127.0.0.1 -P "$1" -u root -B -v --force \
		--column-type-info --default-character-set=utf8mb4 main \
		<"$2" 2>"$WORK/errors" |
		sed -E '/^(Catalog|Collation|Length|Max_length|Decimals|Flags):/d'
	sed -E 's/^(ERROR [0-9]+) .* (at line [0-9]+).*/\1 \2/' "$WORK/errors"
}
for file in "$(dirname "$0")"/../../data/mysql/queries*.txt; do
	answers "${MARIADB##*:}" "$file" >"$WORK/wanted"
	answers $((base + 3)) "$file" >"$WORK/got"
	is "$(differences "$(basename "$file" .txt)")" '' \
		"the answers are the same: $(basename "$file" .txt)"
done

run timeout 60 /usr/bin/python3 "$ROOT/tests/e2e/clients/pipelined.py" $((base + 3))
is "$out" 1000 'requests that are sent together are answered without a pause'

finish
