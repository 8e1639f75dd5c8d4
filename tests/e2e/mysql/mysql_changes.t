#!/bin/bash
# MySQL's INSERT, UPDATE and DELETE do what they do at MariaDB: the same statements for both.
# Needs: mariadbd
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/testing/load_servers.sh
. "$(dirname "$0")/../testing/load_servers.sh"

start_beside_mariadb --nodes 1

errors='' # sed's commands for them
answers() { # PORT FILE DATA...: each statement with its rows, and behind them all errors
	local port=$1 to=$2
	shift 2
	(cd "$(dirname "$0")/../../data/mysql" && cat "$@") |
		mariadb --no-defaults --protocol=tcp -h 127.0.0.1 -P "$port" -u root -N -B -v \
			--force main >"$to" 2>"$to.errors"
	sed "$errors" "$to.errors" >>"$to"
}
same() { # DATA...
	answers "${MARIADB##*:}" "$WORK/wanted" "$@"
	answers $((base + 3)) "$WORK/got" "$@"
	is "$(grep -ic '^SELECT' "$WORK/got")" "$(grep -ic '^SELECT' "$WORK/wanted")" \
		"both answer $* to the end"
	is "$(differences "$(basename "$1" .txt)")" '' 'the answers are the same'
}
errors='s/^\(ERROR [^:]*\):.*/\1/' # their numbers only
same writes.txt
errors=''
same changes.txt texts.txt
same numbers.txt
{
	echo 'CREATE TABLE many (id INT AUTO_INCREMENT PRIMARY KEY, v INT UNIQUE);'
	echo 'INSERT INTO many (v) VALUES (1), (700), (1999);'
	echo "INSERT IGNORE INTO many (v) VALUES $(seq -s , -f '(%g + 0)' 2000);"
	echo 'SELECT COUNT(*), SUM(v), MIN(id) FROM many;'
} >"$WORK/many.txt"
same "$WORK/many.txt"

counts() { # PORT FILE: the statements with what an OK says
	mariadb --no-defaults --protocol=tcp -h 127.0.0.1 -P "$1" -u root -vvv main \
		<"$(dirname "$0")/../../data/mysql/counts.txt" 2>&1 | sed 's/ (.* sec)//' >"$2"
}
counts "${MARIADB##*:}" "$WORK/wanted"
counts $((base + 3)) "$WORK/got"
is "$(grep -c '^Rows matched' "$WORK/wanted")" 9 'MariaDB tells how many rows were found'
is "$(diff -U3 "$WORK/wanted" "$WORK/got" | head -n 40)" '' 'the counts are the same'

finish
