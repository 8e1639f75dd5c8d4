# Real databases for the tests of drover load: a test sources this behind lib.sh, and starts what it
# needs. Each runs in the test's directory, on a port of its own on 127.0.0.1, and ends with the test.
#
# shellcheck shell=bash
# shellcheck disable=SC2034 # the addresses are for the tests

# Databases refuse to run as root.
as_user() { # USER: what to put before a command
	[ "$(id -u)" != 0 ] || echo "setpriv --reuid=$1 --regid=$(id -g "$1") --clear-groups"
}

# The directory of a server, with its script `start`. It stays in the foreground.
server_dir() { # NAME USER
	local dir=$WORK/$1
	mkdir -p "$dir"
	chmod 711 "$WORK"
	[ "$(id -u)" != 0 ] || chown "$2" "$dir"
	echo "$dir"
}

# Kills a server like a crash, waits until it is gone, and starts it again. For the BREAK of
# source_test too: a command of its own.
write_restart() { # DIRECTORY PID-COMMAND
	cat >"$1/restart" <<SH
#!/bin/bash
pid=\$($2)
kill -KILL "\$pid" \$(pgrep -P "\$pid")
while kill -0 "\$pid" 2>/dev/null; do sleep 0.02; done
exec setsid --fork $1/start </dev/null >>$1/log 2>&1
SH
	chmod 755 "$1/restart"
}

# The password of the servers that check one. It needs encoding in a URL.
PASSWORD='s3cr:t/p@ss %'
URL_PASSWORD='s3cr%3At%2Fp%40ss%20%25'

# Makes $TLS/ca.crt, which signs server.crt and client.crt, and other-ca.crt, which signs nothing. The
# server's certificate is for 127.0.0.1 and *.db.example.test, and not for localhost. Needs openssl.
make_certificates() {
	local name new=(openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -days 2)
	TLS=$WORK/tls
	mkdir -p "$TLS"
	for name in ca other-ca; do
		"${new[@]}" -subj "/CN=$name" -keyout "$TLS/$name.key" -out "$TLS/$name.crt"
	done 2>"$TLS/log"
	for name in server client; do
		"${new[@]}" -subj "/CN=$name" -keyout "$TLS/$name.key" -out "$TLS/$name.crt" \
			-CA "$TLS/ca.crt" -CAkey "$TLS/ca.key" -addext basicConstraints=CA:FALSE \
			-addext 'subjectAltName=IP:127.0.0.1,DNS:*.db.example.test' || give_up 'openssl makes certificates'
		cat "$TLS/$name.crt" "$TLS/$name.key" >"$TLS/$name.pem"
	done 2>>"$TLS/log"
	chmod a+rX "$TLS" "$TLS"/*.crt "$TLS/server.key"
}

start_postgresql() { # sets POSTGRESQL, an address without a database
	start_postgresql_from "$(printf '%s\n' /usr/lib/postgresql/*/bin | tail -n 1)" -A trust
}

# With SCRAM authentication. Needs postgresql-18.
start_postgresql_18() { # sets POSTGRESQL, an address with the password and without a database
	echo "$PASSWORD" >"$WORK/password"
	chmod 644 "$WORK/password"
	start_postgresql_from "$ROOT/build/postgresql/bin" -A scram-sha-256 --pwfile "$WORK/password"
	POSTGRESQL=${POSTGRESQL/@/:$URL_PASSWORD@}
}

start_postgresql_from() { # BIN-DIRECTORY INITDB-FLAG...
	local dir bin=$1 port as
	dir=$(server_dir postgresql postgres)
	port=$(free_base) || give_up 'no free port for PostgreSQL'
	as=$(as_user postgres)
	$as "$bin/initdb" -D "$dir/data" -U postgres "${@:2}" -E UTF8 --locale=C.UTF-8 --no-sync \
		>"$dir/log" 2>&1 || give_up 'initdb makes a database' "$(cat "$dir/log")"
	cat >"$dir/start" <<SH
#!/bin/bash
exec $as $bin/postgres -D $dir/data -c listen_addresses=127.0.0.1 -p $port -k $dir \
	-c fsync=off -c shared_buffers=32MB
SH
	chmod 755 "$dir/start"
	write_restart "$dir" "head -n 1 $dir/data/postmaster.pid"
	background "$dir/start" >>"$dir/log" 2>&1
	disown # it may be killed, which the shell would tell
	until_true 60 "$bin/pg_isready" -q -h 127.0.0.1 -p "$port" || give_up 'PostgreSQL starts'
	POSTGRESQL=postgresql://postgres@127.0.0.1:$port
}

# Takes a second; a test may call it in the background before it does other things.
install_mariadb() {
	local dir
	dir=$(server_dir mariadb nobody)
	mariadb-install-db --no-defaults "$([ "$(id -u)" = 0 ] && echo --user=nobody || echo --force)" \
		--datadir="$dir/data" --auth-root-authentication-method=normal --skip-test-db \
		--innodb-log-file-size=16M --innodb-buffer-pool-size=8M --innodb-flush-method=nosync \
		>"$dir/log" 2>&1
}

# Flags in $WORK/mariadb/flags are added at each start.
start_mariadb() { # [PID of install_mariadb]; sets MARIADB, an address without a database
	local dir port as
	dir=$(server_dir mariadb nobody)
	port=$(free_base) || give_up 'no free port for MariaDB'
	as=$(as_user nobody)
	if [ -n "${1:-}" ]; then wait "$1"; else install_mariadb; fi ||
		give_up 'mariadb-install-db makes a database'
	# In /tmp it would meet files of servers that have the same process number elsewhere.
	cat >"$dir/start" <<SH
#!/bin/bash
exec $as $(PATH=$PATH:/usr/sbin command -v mariadbd) --no-defaults --datadir=$dir/data --tmpdir=$dir/data \
	--socket=$dir/socket --pid-file=$dir/pid --bind-address=127.0.0.1 --port=$port \
	--innodb-buffer-pool-size=64M --innodb-log-file-size=16M --innodb-flush-log-at-trx-commit=2 \
	--skip-log-bin \$(cat $dir/flags 2>/dev/null)
SH
	chmod 755 "$dir/start"
	write_restart "$dir" "cat $dir/pid"
	background "$dir/start" >>"$dir/log" 2>&1
	disown
	until_true 60 mariadb-admin --no-defaults -h 127.0.0.1 -P "$port" -u root --silent ping >/dev/null 2>&1 ||
		give_up 'MariaDB starts'
	MARIADB=mysql://root@127.0.0.1:$port
}

# MySQL 9 with its defaults, which include TLS and caching_sha2_password. Flags in $WORK/mysql9/flags are
# added at each start. Needs mysql-9.
start_mysql_9() { # sets MYSQL9, an address with the password and without a database
	local dir=$WORK/mysql9 port server
	server="$ROOT/build/mysql-9/bin/mysqld --no-defaults --user=$(id -un) --datadir=$dir/data"
	server+=" --innodb-redo-log-capacity=32M --innodb-doublewrite=OFF --innodb-flush-method=nosync"
	port=$(free_base) || give_up 'no free port for MySQL'
	mkdir -p "$dir"
	$server --initialize-insecure >"$dir/log" 2>&1 || give_up 'MySQL makes a database'
	cat >"$dir/start" <<SH
#!/bin/bash
exec $server --bind-address=127.0.0.1 --port=$port --socket=$dir/socket --pid-file=$dir/pid \
	--tmpdir=$dir --mysqlx=OFF --skip-log-bin --performance-schema=OFF \$(cat $dir/flags 2>/dev/null)
SH
	chmod 755 "$dir/start"
	write_restart "$dir" "cat $dir/pid"
	background "$dir/start" >>"$dir/log" 2>&1
	disown
	wait_for 120 mysql_9 "CREATE USER ann IDENTIFIED BY '$PASSWORD'; GRANT ALL ON *.* TO ann" 2>/dev/null
	MYSQL9=mysql://ann:$URL_PASSWORD@127.0.0.1:$port
}

mysql_9() { # STATEMENTS: runs them as root, with MySQL's own client
	"$ROOT/build/mysql-9/bin/mysql" --no-defaults -u root -S "$WORK/mysql9/socket" -Nse "$1"
}

# A MongoDB replica set rs of three members, with authentication and optional TLS. Needs mongod, and
# make_certificates.
start_replica_set() { # sets MEMBERS, their ports, and REPLICA_SET, an address without a database
	local dir port i
	port=$(free_base) || give_up 'no free ports for MongoDB'
	MEMBERS=("$port" $((port + 1)) $((port + 2)))
	(umask 077 && echo "key$RANDOM$RANDOM$RANDOM" >"$WORK/mongodb.key")
	for i in "${MEMBERS[@]}"; do
		dir=$WORK/mongod-$i
		mkdir -p "$dir/data"
		cat >"$dir/start" <<SH
#!/bin/bash
exec $ROOT/build/mongodb/bin/mongod --dbpath $dir/data --pidfilepath $dir/pid --bind_ip 127.0.0.1 --port $i \
	--nounixsocket --replSet rs --keyFile $WORK/mongodb.key --wiredTigerCacheSizeGB 0.25 --oplogSize 200 \
	--tlsMode allowTLS --tlsCertificateKeyFile $TLS/server.pem --tlsCAFile $TLS/ca.crt \
	--tlsAllowConnectionsWithoutCertificates --setParameter enableTestCommands=1
SH
		chmod 755 "$dir/start"
		write_restart "$dir" "cat $dir/pid"
		background "$dir/start" >>"$dir/log" 2>&1
		disown
	done
	mongo 'initiate()' || give_up 'the replica set starts'
	REPLICA_SET=mongodb://ann:$URL_PASSWORD@127.0.0.1:${MEMBERS[0]},127.0.0.1:${MEMBERS[1]},127.0.0.1:${MEMBERS[2]}
}

mongo() { # EXPRESSION: prints its value; see replica_set.py
	timeout $((200 * ${E2E_PATIENCE:-1})) "$ROOT/build/mongodb/bin/python" "$ROOT/tests/e2e/clients/replica_set.py" \
		"${MEMBERS[*]}" "$PASSWORD" "$1"
}

# A cluster c whose first node plans MySQL's statements, and a MariaDB with the same database main.
start_beside_mariadb() { # FLAG...
	install_mariadb &
	local installs=$!
	start_cluster c "$@"
	start_mariadb "$installs"
	if [ "${RECORD:-}" = mysql ]; then
		start_mysql
		MARIADB=127.0.0.1:$MYSQL_PORT
	fi
	mariadb --no-defaults -h 127.0.0.1 -P "${MARIADB##*:}" -u root -e \
		'CREATE DATABASE main CHARACTER SET utf8mb4 COLLATE utf8mb4_bin' || give_up 'MariaDB has a database'
	wait_for 60 log_has 1 'feature level [2-9]'
}

# Compares $WORK/got with MariaDB's results in $WORK/wanted, or with MySQL 8.4's where those are recorded.
# To record them, run the test with RECORD=mysql and then with RECORD=both.
differences() { # NAME
	local saved=$ROOT/build/mysql84-$1.txt others=()
	[ "${RECORD:-}" != mysql ] || cp "$WORK/wanted" "$saved"
	[ "${RECORD:-}" != both ] || others=("$saved" "$WORK/got")
	/usr/bin/python3 "$ROOT/tests/e2e/clients/as_mysql.py" "$ROOT/tests/data/mysql/mysql84/$1.txt" \
		"$WORK/wanted" "${others[@]}" 2>&1 | diff -a -U3 - "$WORK/got" | head -n "${DIFF_LINES:-40}"
}

# MySQL 8.4, with drover's default sql_mode and time zone. Needs mysqld.
start_mysql() { # takes more flags from the array MYSQL_FLAGS, and sets MYSQL_PORT
	local server=("$ROOT/build/mysql-server/bin/mysqld" --no-defaults --user="$(id -un)" --datadir="$WORK/mysql")
	MYSQL_PORT=$(free_base) || give_up 'no free port for MySQL'
	"${server[@]}" --initialize-insecure >"$WORK/mysql.log" 2>&1 || give_up 'MySQL makes a database'
	background "${server[@]}" --bind-address=127.0.0.1 --port="$MYSQL_PORT" --socket="$WORK/mysql/socket" \
		--tmpdir="$WORK" --mysqlx=OFF --skip-log-bin --performance-schema=OFF --innodb-flush-log-at-trx-commit=0 \
		--default-time-zone=+00:00 --sql-mode=STRICT_TRANS_TABLES,ERROR_FOR_DIVISION_BY_ZERO \
		"${MYSQL_FLAGS[@]}" >>"$WORK/mysql.log" 2>&1
	disown
	until_true 60 mariadb-admin --no-defaults -h 127.0.0.1 -P "$MYSQL_PORT" -u root --silent ping >/dev/null 2>&1 ||
		give_up 'MySQL starts'
}
