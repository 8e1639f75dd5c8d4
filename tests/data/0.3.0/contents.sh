# What the 0.3.0 test cluster holds, for tests/data/0.3.0/make and tests/e2e/releases/released_0.3.t.
#
# shellcheck shell=bash disable=SC2154,SC2034
DATA=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
# shellcheck source=tests/data/cluster.sh
. "$DATA/../cluster.sh"
USERS=(amy bob eve)

# Prints the rows of a result in the namespace app, or the error's code.
http() { # USER SQL
	curl -sS -u "$1:$1-password" "127.0.0.1:$((base + 2))/v1/api/sql" \
		-d "{\"sql\":\"$2\",\"namespace_id\":\"app\"}" | jq -c '.error.code // .results[0].rows'
}

# Reads everything but the tables of till, and changes some of it. Of an error only the number is printed.
print_contents() {
	local user namespace
	my --force <"$DATA/read.sql" 2>"$C/errors"
	grep -Eo '^ERROR [0-9]+' "$C/errors"

	rows main "SELECT * FROM prices;
		SELECT id FROM prices INDEXED BY by_rounded WHERE round(amount, 2) = round(2.675, 2);
		SELECT id FROM prices INDEXED BY unsold WHERE sold = 0 AND amount = 4.5;
		SELECT count(*), sum(value) FROM readings INDEXED BY odd WHERE id % 2 AND value % 10 = 9"
	rows main "INSERT INTO prices(name, amount) VALUES('TEA', 1)" 2>&1 | grep -o 'UNIQUE constraint failed'
	rows main "UPDATE prices SET sold = 0 WHERE id = 3" 2>&1 | grep -o 'UNIQUE constraint failed'
	rows main "DELETE FROM prices WHERE id = 1; UPDATE prices SET name = 'Bun', amount = 3, sold = 0 WHERE id = 3;
		DELETE FROM readings WHERE id < 100" >/dev/null
	rows main 'SELECT * FROM prices; SELECT count(*), sum(value) FROM readings'

	for user in "${USERS[@]}"; do
		http "$user" "INSERT INTO notes(body) VALUES('more') RETURNING id"
		http "$user" 'SELECT * FROM notes'
	done
	http amy 'SELECT * FROM tags'
	rows 'app~1' "SELECT name FROM sqlite_schema WHERE name GLOB 'notes@*' ORDER BY 1"
	rows 'app~2' "SELECT name FROM sqlite_schema WHERE name GLOB 'notes@*' ORDER BY 1"

	rows main 'SELECT name, options FROM system.namespaces ORDER BY name'
	rows main 'SELECT namespace, table_name, column_name, policy FROM system.conflict_policies'
	d config get store.online_rows
	for namespace in main shop till app 'app~1' 'app~2'; do
		rows "$namespace" 'PRAGMA quick_check'
	done
	rows main 'PRAGMA integrity_check(prices); PRAGMA integrity_check(readings)'
	rows shop 'PRAGMA integrity_check(orders); PRAGMA integrity_check(parcels); PRAGMA integrity_check(reviews)'
}
