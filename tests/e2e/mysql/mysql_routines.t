#!/bin/bash
# Stored procedures do what they do at MariaDB, at any node, and go there and back in dumps.
# Needs: mariadbd pymysql
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/testing/load_servers.sh
. "$(dirname "$0")/../testing/load_servers.sh"

start_beside_mariadb --nodes 3
for n in 1 2 3; do
	wait_for 60 log_has $n 'feature level [2-9]'
done

answers() { # PORT FILE: each statement with its rows, and behind them all errors
	mariadb --no-defaults --protocol=tcp -h 127.0.0.1 -P "$1" -u root -B -v --force main \
		<"$ROOT/tests/data/mysql/routines.txt" >"$2" 2>"$2.errors"
	cat "$2.errors" >>"$2"
}
answers "${MARIADB##*:}" "$WORK/wanted"
answers $((base + 3)) "$WORK/got"
is "$(tail -n 1 "$WORK/wanted.errors" | grep -c ERROR)" 1 'MariaDB refuses what is wrong'
is "$(diff -U3 "$WORK/wanted" "$WORK/got" | head -n 40)" '' 'the answers are the same'

out_values() { # PORT
	/usr/bin/python3 "$ROOT/tests/e2e/clients/out_values.py" "$1" 2>&1
}
out_values "${MARIADB##*:}" >"$WORK/wanted"
is "$(grep -c '^end with the values' "$WORK/wanted")" 8 'MariaDB sends the OUT values of a prepared CALL'
is "$(out_values $((base + 3)) | diff -U3 "$WORK/wanted" - | head -n 40)" '' 'so does a node, in the same form'

m() { # NODE SQL
	mariadb --no-defaults --protocol=tcp -h 127.0.0.1 -P $((base + 4 * $1 - 1)) -u root -N -n main -e "$2" 2>&1
}
runs_them() { # NODE
	said=$(m "$1" 'CALL kind_of(1); CALL total(50, @a, @b); SELECT @a')
	[ "$said" = $'one\n5.00' ]
}
for n in 2 3; do
	holds "node $n runs them, too" until_true 60 runs_them $n
done

dump() { # PORT
	mariadb-dump --no-defaults --protocol=tcp -h 127.0.0.1 -P "$1" -u root --routines --skip-comments main
}
dump $((base + 3)) >"$WORK/dump" 2>"$WORK/said"
is "$(cat "$WORK/said")" '' 'a dump has no complaint'
is "$(grep -c '^CREATE [PF]' "$WORK/dump")" 19 'it has the procedures and functions'
m 1 'ALTER DATABASE main COLLATE utf8mb4_bin'
is "$(d sql -e 'SHOW TABLES' -o tsv | grep -cE '^(drover|PROCEDURE|FUNCTION) ')" 0 'none is listed as a view'
is "$(d sql -e "SELECT count(*) FROM system.tables WHERE name LIKE '% %'" -o tsv | tail -n 1)" 0 'nor in system.tables'
for port in "${MARIADB##*:}" $((base + 7)); do
	said=$(mariadb --no-defaults --protocol=tcp -h 127.0.0.1 -P "$port" -u root main <"$WORK/dump" 2>&1)
	is "$said" '' "port $port takes it"
	said=$(mariadb --no-defaults --protocol=tcp -h 127.0.0.1 -P "$port" -u root -N main \
		-e 'CALL total(50, @a, @b); SELECT @a' 2>&1)
	is "$said" 5.00 'and runs what it has brought'
done
dump $((base + 7)) >"$WORK/again"
is "$(diff "$WORK/dump" "$WORK/again" | head -n 20)" '' 'the next dump is the same'

m 1 'DELIMITER //
CREATE PROCEDURE for_ever() l: LOOP ITERATE l; END LOOP//'
m 1 "SELECT CONNECTION_ID(); CALL for_ever()" >"$WORK/ever" &
ends=$!
children+=("$ends")
wait_for 60 test -s "$WORK/ever"
is "$(m 1 "SELECT 'others go on'")" 'others go on' 'a loop does not stop the others'
killed() { # the first KILL may come before the CALL
	m 1 "KILL QUERY $(head -n 1 "$WORK/ever")" >"$WORK/kill"
	grep -q ERROR "$WORK/ever"
}
wait_for 60 killed
wait $ends
is "$(grep -o 'ERROR [^)]*)' "$WORK/ever")" 'ERROR 1317 (70100)' 'KILL ends an endless loop'
said=$(m 1 'SET max_statement_time = 0.3; CALL for_ever()')
is "$(grep -o 'ERROR [^)]*)' <<<"$said")" 'ERROR 1969 (70100)' 'so does the time limit'

mariadb --no-defaults --protocol=tcp -h 127.0.0.1 -P $((base + 3)) -u root main -e 'CALL for_ever()' &
leaves=$!
children+=("$leaves")
calls() { m 1 'SHOW PROCESSLIST' | grep -c Query; } # with this one
wait_for 60 eval '[ "$(calls)" = 2 ]'
kill -KILL "$leaves"
holds 'a loop ends when its client has gone' until_true 60 eval '[ "$(calls)" = 1 ]'

said=$(m 1 'DELIMITER //
CREATE PROCEDURE named() BEGIN DECLARE c CONDITION FOR c; SELECT 1; END//')
is "$(grep -o 'ERROR [^)]*)' <<<"$said")" 'ERROR 1064 (42000)' 'a condition cannot stand for itself'

said=$(m 1 'DELIMITER //
SELECT SQL_CALC_FOUND_ROWS a FROM (SELECT 7 AS a UNION ALL SELECT 7) AS t LIMIT 1; SELECT FOUND_ROWS()//')
is "$said" $'7\n2' 'FOUND_ROWS() ignores the LIMIT of a query in the same text'

finish
