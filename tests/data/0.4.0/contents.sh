# What the 0.4.0 test cluster holds, for tests/data/0.4.0/make and tests/e2e/releases/released_0.4.t. Source it after
# tests/e2e/lib.sh.
#
# The cluster has stored the port of its webhook, and the host name and directory of its import's source. The
# caller therefore starts again in namespaces of its own, where it can provide them.
#
# shellcheck shell=bash disable=SC2154,SC2034
unshare_test --net --uts --mount
DATA=$ROOT/tests/data/0.4.0
# shellcheck source=tests/data/cluster.sh
. "$DATA/../cluster.sh"
# shellcheck source=tests/e2e/migrate/migrate.sh
. "$ROOT/tests/e2e/migrate/migrate.sh"
WEBHOOK_PORT=$((MADE_AT + 30))
# The source runs this after the import, so it is in the binary log after the bookmark.
AFTER_IMPORT="UPDATE crm.contacts SET name = 'Renée' WHERE id = 2; INSERT INTO crm.contacts (name) VALUES ('Cy')"
export no_proxy=127.0.0.1

# Starts MariaDB with the database crm. Its binary log is empty, or continues the given file, whose
# statements have then been run.
start_source() { # BINLOG: "" for none
	start_server --server-id=7
	must_on_server "CREATE DATABASE crm COLLATE utf8mb4_general_ci;
		CREATE TABLE crm.contacts (id INT AUTO_INCREMENT PRIMARY KEY, name VARCHAR(20));
		INSERT INTO crm.contacts (name) VALUES ('Zoë'), ('René'); ${1:+$AFTER_IMPORT}"
	kill_server TERM
	rm "$SERVER_DIR"/data/binlog.*
	if [ -n "$1" ]; then
		cp "$1" "$SERVER_DIR/data/binlog.000001"
		echo ./binlog.000001 >"$SERVER_DIR/data/binlog.index"
	fi
	hostname source || give_up 'the host is renamed'
	mount --bind "$SERVER_DIR/data" /mnt || give_up 'the directory is mounted'
	revive_server --datadir=/mnt
}

# Of an error only the number is printed.
print_session() { # FILE [FLAG...]
	my --force "${@:2}" <"$DATA/$1" 2>"$C/errors"
	grep -Eo '^ERROR [0-9]+' "$C/errors"
}

# Reads everything but the tables of till, and changes some of it.
print_contents() {
	local namespace
	print_session read_as_ann.sql -u ann -pann-password
	print_session read.sql
	rows main 'SELECT name, options FROM system.namespaces ORDER BY name'
	d config get mysql_compat
	for namespace in main shop till crm; do
		rows "$namespace" 'PRAGMA quick_check'
	done
}
