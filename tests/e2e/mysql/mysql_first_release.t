#!/bin/bash
# What release 0.1.0 accepted over the MySQL protocol is still accepted, with the same results except
# for corrections. With RELEASED=1 that release confirms the recorded results, too.
# Needs: mariadb pymysql
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

corpus() { # old|new NAME
	run /usr/bin/python3 "$ROOT/tests/e2e/clients/first_release.py" $((base + 3)) \
		"$ROOT/tests/data/mysql/first_release.txt" "$1"
	is "$code $(grep -v '^ran' <<<"$out" | head -n 30)" '0 ' "$2"
}

q() { # SQL: its rows, or its error
	mariadb --no-defaults --protocol=tcp -h 127.0.0.1 -P $((base + 3)) -u root -N -B main -e "$1" 2>&1
}

start_cluster c --nodes 3
until_true 60 log_has 1 'feature level [2-9]' || give_up 'the feature level rises'
corpus new 'the statements have their results'
verify_ok 'and all nodes hold the same'

like "$(q 'CREATE TABLE noted(k TEXT PRIMARY KEY); SHOW WARNINGS')" "1170.Executed with SQLite's rules" \
	"MySQL's restriction remains as a warning"
like "$(q 'SELECT k FROM noted WHERE nope = 1')" "ERROR 1054 .*'nope' in 'where clause'" \
	"what SQLite rejects, too, has MySQL's error"
like "$(q 'CREATE TABLE bad(k TEXT PRIMARY KEY, t TEXT, FULLTEXT(t))')" 'ERROR 1170 ' \
	'no part of a definition is left out'
like "$(q 'CREATE TABLE a(n INT, KEY twice(n)); CREATE TABLE b(n INT, KEY twice(n)); DROP INDEX twice')" \
	'ERROR 1052 .*ON table' 'DROP INDEX does not guess the table'
is "$(q "CREATE TABLE numbered(id INT PRIMARY KEY, v INT); PREPARE s FROM 'INSERT INTO numbered VALUES (?, 1)';
	EXECUTE s USING @none; EXECUTE s USING @none; SELECT id FROM numbered")" $'1\n2' \
	'a NULL parameter numbers the row'
like "$(q 'UPDATE numbered SET id = NULL')" 'ERROR 1048 ' 'but no UPDATE does'
like "$(q 'CREATE TABLE tiny(id TINYINT PRIMARY KEY); INSERT INTO tiny VALUES (127); INSERT INTO tiny VALUES (NULL)')" \
	'ERROR 167 ' 'nor beyond the end of its type'
is "$(q "SELECT GREATEST(id, 2) FROM numbered WHERE id == 1 ORDER BY id NULLS LAST")" 2 \
	"MySQL's functions in SQLite's syntax"
like "$(q 'INSERT INTO numbered SET id, v')" 'ERROR 1064 ' 'and wrong syntax stays wrong'

if [ -n "${RELEASED:-}" ]; then
	old=$("$ROOT/scripts/released" 0.1.0) || give_up 'release 0.1.0 builds'
	DROVER=$old/drover DROVER_AGENT=$old/droverd start_cluster old --nodes 1
	corpus old 'release 0.1.0 has the recorded results'
fi

finish
