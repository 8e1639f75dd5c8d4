# What the tests of drover import and export share: a server with a binary log, a cluster, and a
# follower. A test sources this after lib.sh, and needs mariadbd.
#
# SERVER chooses the server: mariadb (the default), mysql (8.4) or mysql-8.0.
#
# shellcheck shell=bash
# shellcheck disable=SC2034,SC2154 # the variables are shared with lib.sh and the tests
# shellcheck source=tests/e2e/testing/load_servers.sh
. "$ROOT/tests/e2e/testing/load_servers.sh"

: "${SERVER:=mariadb}"
case $SERVER in
mariadb) MYSQLD=$(PATH=$PATH:/usr/sbin command -v mariadbd) ;;
mysql) MYSQLD=$ROOT/build/mysql-server/bin/mysqld ;;
mysql-8.0) MYSQLD=$ROOT/build/mysql-8.0/bin/mysqld ;;
*) give_up 'SERVER is mariadb, mysql or mysql-8.0' ;;
esac

# --- SQL ---

# Prints rows with tabs and without headings, and errors. The SQL "-" is read from the standard input.
on_port() { # PORT SQL [DATABASE or FLAG...]
	local client=(mariadb --no-defaults --protocol=tcp -h 127.0.0.1 -P "$1" -u root -NB
		--default-character-set=utf8mb4 --max-allowed-packet=256M "${@:3}")
	[ "$2" = - ] || client+=(-e "$2")
	timeout $((240 * ${E2E_PATIENCE:-1})) "${client[@]}" 2>&1
}

# These take SQL [DATABASE or FLAG...]. NODE chooses the cluster's node.
on_server() { on_port "$SERVER_PORT" "$@"; }
on_cluster() { on_port $((base + 4 * ${NODE:-1} - 1)) "$@"; }
on_cluster_as_replica() { on_cluster "$@" --init-command="SET drover_replication_role = 'replica'"; }

# The same for a step that the rest of the test depends on.
must_on_server() { said=$(on_server "$@") || give_up "the server runs this: ${1:0:200}"; }
must_on_cluster() { said=$(on_cluster "$@") || give_up "the cluster runs this: ${1:0:200}"; }

# Conditions to wait for.
server_gives() { said=$(on_server "${@:2}") && [ "$said" = "$1" ]; }   # WANTED SQL [DATABASE]
cluster_gives() { said=$(on_cluster "${@:2}") && [ "$said" = "$1" ]; } # WANTED SQL [DATABASE]

# --- the server ---

# Starts a new server, which the other functions then use. Its root has no password, and its binary log
# is $SERVER_DIR/data/binlog.*.
start_server() { # [FLAG...]; sets SERVER_PORT, SERVER_DIR and URL, which has no database
	local flags user=${SERVER_USER:-$(id -un)}
	SERVER_PORT=$(free_base) || give_up 'no free port for the server'
	SERVER_DIR=$(server_dir "server-$SERVER_PORT" "$user")
	URL=mysql://root@127.0.0.1:$SERVER_PORT
	install -d -o "$user" "$SERVER_DIR/tmp"
	flags=(--no-defaults --user="$user" --datadir="$SERVER_DIR/data" --tmpdir="$SERVER_DIR/tmp"
		--innodb-buffer-pool-size=64M --innodb-flush-method=nosync)
	if [ "$SERVER" = mariadb ]; then
		flags+=(--innodb-log-file-size=32M)
		run mariadb-install-db "${flags[@]}" --force --auth-root-authentication-method=normal --skip-test-db
	else
		flags+=(--innodb-redo-log-capacity=32M)
		run "$MYSQLD" "${flags[@]}" --initialize-insecure
		flags+=(--mysqlx=OFF)
	fi
	[ "$code" = 0 ] || give_up 'the server is installed'
	flags+=(--bind-address=127.0.0.1 --port="$SERVER_PORT" --socket="$SERVER_DIR/socket" --performance-schema=OFF
		--server-id="$SERVER_PORT" --log-bin=binlog --binlog-format=ROW --log-bin-trust-function-creators
		--sync-binlog=0 --innodb-flush-log-at-trx-commit=2 --max-allowed-packet=64M --character-set-server=utf8mb4)
	cat >"$SERVER_DIR/start" <<SH
#!/bin/bash
echo \$\$ >$SERVER_DIR/pid
rm -f $SERVER_DIR/socket.lock # MySQL takes a zombie for its owner
export TMPDIR=$SERVER_DIR/tmp
exec $(printf '%q ' "$MYSQLD" "${flags[@]}" "$@") "\$@" >>$SERVER_DIR/log 2>&1
SH
	chmod 755 "$SERVER_DIR/start"
	revive_server
}

kill_server() { # [SIGNAL]: KILL by default
	local pid
	pid=$(<"$SERVER_DIR/pid")
	kill "-${1:-KILL}" "$pid"
	wait_for 60 is_gone "$pid"
}

# shellcheck disable=SC2120 # tests pass flags
revive_server() { # [FLAG...]: added to those of start_server, for this start only
	setsid --fork "$SERVER_DIR/start" "$@" </dev/null
	until_true 120 server_gives 1 'SELECT 1' || said=$(tail "$SERVER_DIR/log") give_up 'the server starts'
}

restart_server() { # [FLAG...]
	kill_server KILL
	revive_server "$@"
}

# --- the cluster ---

start_mysql_cluster() { # [NODES [FLAG...]]: one node by default; CLUSTER names its directory
	local node
	start_cluster "${CLUSTER:-c}" --nodes "${1:-1}" --mysql-compat 8.4 "${@:2}"
	for ((node = 1; node <= ${1:-1}; node++)); do
		wait_for 60 log_has $node 'feature level [4-9]'
	done
}

# --- the follower ---

# Its output is in $WORK/follower.out and $WORK/follower.err.
start_follower() { # import|export DATABASES [FLAG...]; sets FOLLOWER, its pid
	background "$DROVER" -c "$C/cluster.ini" "$1" "$URL/$2" --follow "${@:3}" \
		>"$WORK/follower.out" 2>"$WORK/follower.err"
	FOLLOWER=$!
}

# Waits until it has exited, and sets out, err and code like `run`.
wait_follower() {
	until_true 60 is_gone "$FOLLOWER" || said=$(tail "$WORK"/follower.*) give_up 'the follower exits'
	code=0
	wait "$FOLLOWER" || code=$?
	out=$(<"$WORK/follower.out") err=$(<"$WORK/follower.err")
	said="the follower's exit code is $code"$'\n'$(tail "$WORK"/follower.*)
	note_crash "$code" drover --follow || :
} 2>/dev/null

stop_follower() { # [SIGNAL]: TERM by default
	kill "-${1:-TERM}" "$FOLLOWER"
	wait_follower
} 2>/dev/null
