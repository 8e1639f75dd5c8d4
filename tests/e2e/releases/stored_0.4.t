#!/bin/bash
# Tables of release 0.4.0 keep their meaning after the upgrade, also with mysql_checks = reject. The release itself
# says what their generated columns must compute. A DECIMAL that SQLite has misread survives a restore.
# Needs: mariadb python3 0.4.0
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

OLD=$("$ROOT/scripts/released" 0.4.0) || give_up 'release 0.4.0 is built'
tables=100
[ -z "${THOROUGH:-}" ] || tables=2000

mysql() { # STATEMENTS
	mariadb --no-defaults -h 127.0.0.1 -P $((base + 3)) -u root -N -e "$1" 2>&1
}

computed() { # [SEED TABLES]
	/usr/bin/python3 -B "$ROOT/tests/e2e/sqlfuzz/stored.py" $((base + 3)) "$@" 2>&1
}

rejects() {
	! mysql "SELECT NOW() > ''" >/dev/null
}

DROVER=$OLD/drover make_cluster c --nodes 1 --mysql-compat 8.4
DROVER=$OLD/drover DROVER_AGENT=$OLD/droverd must up --mysql-compat 8.4
wait_for 60 log_has 1 'feature level 4'
computed "${SEED:-1}" "$tables" >"$WORK/before"
holds 'the release stores most of the expressions' test "$(grep -c ' 0 (' "$WORK/before")" -gt $((tables / 2))
rates=$(seq 1000 | sed 's/.*/(&.551149),(&.61306832)/' | paste -sd ,)
is "$(mysql "CREATE DATABASE shop; USE shop; CREATE TABLE rate (r DECIMAL(15,8) PRIMARY KEY); INSERT INTO rate VALUES $rates;
	CREATE TABLE code (c VARCHAR(9) CHECK (c REGEXP '^[[:alnum:][:punct:]]+\$'))")" '' 'and has decimals and a check'
word="(exact VARCHAR(9) COLLATE utf8mb4_bin, chosen INT AS (CASE 'Ab' WHEN 'ab' THEN 1 WHEN exact THEN 2 ELSE 0 END) STORED,
	place INT AS (FIELD('Ab', 'ab', exact)) STORED)"
is "$(mysql "USE shop; CREATE TABLE word $word; INSERT INTO word (exact) VALUES ('x'); SELECT chosen, place FROM word")" \
	$'1\t0' 'and chooses other collations than MySQL'
DROVER=$OLD/drover must backup -d shop "$WORK/shop.db"

must stop all --yes
must start all
wait_for 60 log_has 1 'feature level [5-9]'
must config set mysql_checks=reject
wait_for 30 rejects
is "$(computed | diff "$WORK/before" -)" '' 'generated columns compute what they did'
is "$(mysql "USE shop; ALTER TABLE code ADD n INT; INSERT INTO code VALUES ('a+b', 1)")" '' \
	'a check accepts what it did, also after ALTER TABLE'
like "$(mysql "USE shop; CREATE TABLE new (c VARCHAR(9) CHECK (c REGEXP '[[:punct:]]')); INSERT INTO new VALUES ('+')")" \
	'ERROR 3819' "a new table's check follows MySQL"
is "$(mysql "USE shop; INSERT INTO word (exact) VALUES ('y'); SELECT DISTINCT chosen, place FROM word")" $'1\t0' \
	'CASE and FIELD keep their collations in an old table'
is "$(mysql "USE shop; CREATE TABLE word2 $word; INSERT INTO word2 (exact) VALUES ('y'); SELECT chosen, place FROM word2")" \
	$'0\t1' "and take MySQL's in a new one"

run_is 0 'the decimals are restored' d restore "$WORK/shop.db" -d copy
is "$(mysql "SELECT COUNT(*) FROM copy.rate WHERE r IN (${rates//[()]/})")" 2000 'and their literals find them'
finish
