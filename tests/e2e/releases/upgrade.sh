# A load through MySQL, HTTP and the native protocol for the rolling upgrades, and its checks. Source it
# after lib.sh, and set OLD to the directory of the release's programs.
#
# shellcheck shell=bash disable=SC2154 # lib.sh sets base and children
# shellcheck disable=SC2034
NEW=$(dirname "$DROVERD")
LOAD=$WORK/load

my() { # NODE SQL
	mariadb --no-defaults --protocol=tcp -h 127.0.0.1 -P $((base + 4 * $1 - 1)) -u root -N main -e "$2" 2>&1
}

old_drover() {
	DROVER=$OLD/drover d "$@"
}

restart_with() { # DIRECTORY NODE
	DROVER_AGENT=$1/droverd run_is 0 "node $2 restarts" d restart "$2" --yes
	holds 'the cluster is healthy' wait_health healthy
}

lead() { # NODE
	run_is 0 "node $1 leads" d transfer "$1"
}

level_is() { # LEVEL
	[ "$(cat "$C"/node?/data/features | sort -u)" = "$1" ]
}

# Exit codes 4, 5 and 6 say that a node or the quorum was away.
native_writer() {
	local i said
	for ((i = 1; i <= 20000; i++)); do
		[ ! -e "$LOAD/stop" ] || return 0
		said=$(old_drover sql -e "INSERT INTO plain VALUES($i)" 2>&1)
		case $? in
		0) echo "$i" >>"$LOAD/native" ;;
		4 | 5 | 6) ;;
		*) echo "$said" >>"$LOAD/native_errors" ;;
		esac
		sleep 0.1
	done
}

# The users write to a per-user table in the namespace.
start_load() { # NAMESPACE USER...
	local user
	for user in "${@:2}"; do
		must_write "CREATE USER $user PASSWORD '$user-password' ROLE writer"
	done
	must_write 'CREATE TABLE plain(id INTEGER PRIMARY KEY)'
	must_write "CREATE TABLE notes(id INTEGER PRIMARY KEY) WITH (TYPE = 'USER')" -d "$1"
	is "$(my 1 "CREATE TABLE accounts (id INT PRIMARY KEY, balance DECIMAL(10, 2));
		INSERT INTO accounts VALUES $(seq -s, -f '(%g, 100)' 0 19);
		CREATE TABLE transfers (id INT PRIMARY KEY, source INT, target INT, KEY (source))")" \
		'' 'the release creates the tables'
	verify_ok 'which every node has'
	mkdir "$LOAD"
	touch "$LOAD"/{mysql{1,2,3},http{1,2,3},native,native_errors}
	background /usr/bin/python3 "$ROOT/tests/e2e/clients/upgrade_load.py" "$base" "$LOAD" "$@" >"$WORK/violations" 2>&1
	background native_writer
}

has_lines() { # FILE COUNT
	[ "$(wc -l <"$1")" -ge "$2" ]
}

every_client_writes() {
	local log
	local -A count
	for log in "$LOAD"/{mysql{1,2,3},http{1,2,3},native}; do
		count[$log]=$(wc -l <"$log")
	done
	for log in "${!count[@]}"; do
		said="$log does not grow: $(cat "$WORK/violations" "$LOAD/native_errors")"
		until_true 60 has_lines "$log" $((${count[$log]} + 2)) || return 1
	done
}

stop_load() {
	touch "$LOAD/stop"
	wait "${children[@]}"
	children=()
	is "$(<"$WORK/violations")" checked 'every node has all acknowledged MySQL and HTTP writes, and right balances'
	holds 'and all native writes' sql_gives "$(wc -l <"$LOAD/native")" \
		"SELECT count(*) FROM plain WHERE id IN ($(paste -sd, "$LOAD/native"))" --read linearizable
	is "$(<"$LOAD/native_errors")" '' 'which failed only while a node was away'
}
