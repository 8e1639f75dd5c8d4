# What the 0.2.0 test clusters hold, for tests/data/0.2.0/make and tests/e2e/releases/released_0.2.t.
# The caller defines `d` (drover, on that cluster) and `base` (its first port).
#
# shellcheck shell=bash disable=SC2154,SC2034
DATA=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
MADE_AT=21800 # the first port in the archives' ini files

my() {
	mariadb --no-defaults --protocol=tcp -h 127.0.0.1 -P $((base + 3)) -u root -N \
		--default-character-set=utf8mb4 "$@"
}

# Prints the rows of a result, or that there was none.
http() { # USER SQL
	curl -sS -u "$1:$1-password" "127.0.0.1:$((base + 2))/v1/api/sql" -d "{\"sql\":\"$2\"}" |
		jq -c 'if .status == "success" then .results[0].rows else "rejected" end'
}

# Reads everything, and changes some of it. Of an error only the number is printed.
print_contents() {
	local user file
	my --force <"$DATA/read.sql" 2>"$C/errors"
	grep -Eo '^ERROR [0-9]+' "$C/errors"
	# A column with a key for each collation. The key must find what was stored.
	my shop -e "SELECT CONCAT('SELECT ''', IFNULL(collation_name, 'binary'), ''', id, ',
		column_name, ' FROM ', table_name, ' WHERE ', column_name, ' = ''Ram'';')
		FROM information_schema.columns
		WHERE table_name LIKE 'collated%' AND column_name <> 'id' ORDER BY collation_name" | my shop
	d sql -d shop -o tsv -e 'PRAGMA integrity_check'

	d sql -o tsv -e "SELECT body FROM search WHERE search MATCH 'wool'"
	d user list -o json | jq -c '.. | objects | select(.role and .name) | [.name, .role]'
	for user in ann bob; do
		http "$user" 'SELECT * FROM notes'
		http "$user" 'SELECT count(*) FROM search'
		http "$user" "INSERT INTO search VALUES('more')"
	done
	for user in ann bob eve; do
		my -u "$user" -p"$user-password" shop -e "INSERT INTO audit (what) VALUES ('$user')" 2>/dev/null ||
			echo "$user cannot write"
		my -u "$user" -p"$user-password" shop -e 'SELECT COUNT(*) FROM audit'
	done
	my -u ann -pwrong -e 'SELECT 1' 2>&1 | grep -Eo '^ERROR [0-9]+'

	d fs get -r docs:tree "$C/tree" >/dev/null 2>&1 || echo 'fs get failed'
	(cd "$C/tree" && find . -printf '%p %y %m %l\n' | LC_ALL=C sort)
	for file in tree/small tree/sub/large late; do
		d fs cat "docs:$file" | md5sum
	done
	d fs check docs >/dev/null 2>&1 || echo 'fs check failed'
}
