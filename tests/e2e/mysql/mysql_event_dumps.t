#!/bin/bash
# Dumps of events go from MySQL 8.4 and MariaDB into drover and back, unedited.
# Needs: mysqld mysql-client mariadbd
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/testing/load_servers.sh
. "$(dirname "$0")/../testing/load_servers.sh"

at() { # PORT PROGRAM [ARGUMENT...]
	PATH=$ROOT/build/mysql-client/bin:$PATH "$2" --no-defaults -h 127.0.0.1 -P "$1" -u root \
		--default-character-set=utf8mb4 "${@:3}"
}

events() { # PORT DATABASE
	at "$1" mariadb -N -e "SELECT event_name, definer, time_zone, event_definition, execute_at, interval_value,
		interval_field, sql_mode, starts, ends, REPLACE(status, 'SLAVE', 'REPLICA_'), on_completion, event_comment,
		character_set_client, collation_connection, database_collation
		FROM information_schema.events WHERE event_schema = '$2' ORDER BY 1"
}

copies=0
copy() { # PROGRAM PORT DATABASE TO-PORT NAME: leaves the new database's name in $copy
	copy=copy$((++copies))
	at "$4" mariadb -e "CREATE DATABASE $copy COLLATE utf8mb4_general_ci"
	at "$2" "$1" --events --single-transaction "$3" >"$WORK/dump.sql" || fail "$5: $1 succeeds"
	is "$(at "$4" mariadb "$copy" <"$WORK/dump.sql" 2>&1 && events "$4" "$copy")" "$wanted" "$5, by $1"
}

round_trips() { # NAME PORT PROGRAM
	at "$2" mariadb <<'SQL' || give_up "$1 creates the events"
CREATE DATABASE source COLLATE utf8mb4_general_ci; USE source;
SET NAMES utf8mb4 COLLATE utf8mb4_unicode_ci, time_zone = '+05:30', sql_mode = 'STRICT_TRANS_TABLES';
CREATE TABLE t(s TEXT);
CREATE EVENT `a é` ON SCHEDULE EVERY '1:30' HOUR_MINUTE STARTS '2037-01-01' ENDS '2037-02-01' COMMENT 'it''s \\'
	DO INSERT INTO t VALUES ('é');
CREATE DEFINER = ann@'10.%' EVENT b ON SCHEDULE EVERY 2 WEEK DISABLE ON SLAVE DO DELETE FROM t;
SET time_zone = 'SYSTEM', sql_mode = 'ANSI_QUOTES';
DELIMITER //
CREATE EVENT c ON SCHEDULE AT '2020-01-01' ON COMPLETION PRESERVE DISABLE DO BEGIN
	DECLARE n INT; SELECT COUNT(*) INTO n FROM "t";
END//
SQL
	wanted=$(events "$2" source)
	is "$(wc -l <<<"$wanted")" 3 "$1 lists them"
	for port in "$compat" "$plain"; do
		copy "$3" "$2" source "$port" "from $1"
		local ours=$copy
		copy mysqldump "$port" "$ours" "$MYSQL_PORT" "from $1 on to MySQL"
		copy mariadb-dump "$port" "$ours" "$2" "back to $1"
	done
}

start_cluster compat --nodes 1 --mysql-compat 8.4
wait_for 60 log_has 1 'feature level [4-9]'
compat=$((base + 3))
start_cluster plain --nodes 1
wait_for 60 log_has 1 'feature level [4-9]'
plain=$((base + 3))
start_mysql
start_mariadb ''
round_trips MySQL "$MYSQL_PORT" mysqldump
round_trips MariaDB "${MARIADB##*:}" mariadb-dump
finish
