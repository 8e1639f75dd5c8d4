# A proxy and what it reports. Source it after lib.sh. The proxy has its own copy of a user's cluster file,
# which later changes to the members do not reach, and no CA key.
#
# shellcheck shell=bash disable=SC2154 # lib.sh sets base
PROXY_LOG=$WORK/proxy.log
MEMBERS=$WORK/members

add_proxy() { # ROLE: of the user `web`
	must user add web --role "$1"
	sed -i 's/^#\?ca_key =.*/ca_key = absent.key/' "$C/web.ini"
	must_write "CREATE USER app PASSWORD 'app-password' ROLE writer"
}

start_proxy() {
	background "$DROVER" -c "$C/web.ini" proxy --listen "127.0.0.1:$((base + 38))" \
		--metrics "127.0.0.1:$((base + 39))" --members "$MEMBERS" ${PROXY_TLS:+--tls "$PROXY_TLS"} >"$PROXY_LOG" 2>&1
	proxy=$!
	wait_for 60 proxy_logs 'ready on'
}

stop_proxy() {
	kill "$proxy"
	wait "$proxy" || fail 'the proxy stops cleanly' "$(<"$PROXY_LOG")"
}

proxy_logs() { # REGEX
	said=$(<"$PROXY_LOG")
	grep -Eq -- "$1" <<<"$said"
}

page() { # PATH [FLAG...]
	curl -s --noproxy '*' -m 30 "http://127.0.0.1:$((base + 39))$1" "${@:2}"
}

has_metric() { # REGEX: of a line, after drover_proxy_
	said=$(page /metrics)
	grep -Eqx "drover_proxy_$1" <<<"$said"
}

has_states() { # "n1=ready n2=down"
	local now
	now=$(page /metrics | sed -n 's/^drover_proxy_node_state{member="\(.*\)",state="\(.*\)"} 1$/\1=\2/p' | paste -sd ' ')
	said="$now
$(tail -n 20 "$PROXY_LOG")"
	[ "$now" = "$1" ]
}

sees() { # STATES NAME
	holds "$2" until_true 60 has_states "$1"
}

status_lists() { # "web=up"
	run d status -o json
	[ "$(j 'join " ", map { "$_->{name}=$_->{state}" } @{$_->{proxies} // []}')" = "$1" ]
}

client() { # FLAG...
	timeout 240 mariadb --no-defaults --protocol=tcp --skip-ssl --skip-reconnect -h 127.0.0.1 -P $((base + 38)) \
		-N -n main "$@" 2>&1
}

app() { # FLAG...
	client -u app -papp-password "$@"
}

serves() { # NAME
	is "$(app -e 'CREATE TABLE IF NOT EXISTS t (x INT); INSERT INTO t VALUES (1); SELECT ROW_COUNT()')" 1 "$1"
}

# A client that stays in a transaction until `commits`.
begin() {
	rm -f "$WORK/commit"
	: >"$WORK/session"
	{
		echo "BEGIN; INSERT INTO t VALUES (2); SELECT 'begun';"
		until_true 240 test -e "$WORK/commit" -o ! -e "$WORK" && echo "COMMIT; SELECT 'committed';"
	} | app >"$WORK/session" &
	session=$!
	children+=("$session")
	wait_for 60 grep -q begun "$WORK/session"
}

commits() { # NAME
	touch "$WORK/commit"
	wait "$session"
	is "$(tail -n 1 "$WORK/session")" committed "$1"
}
