# What the tests of installing and replacing proxies share. Source it after lib.sh.
# shellcheck shell=bash

enter=() # a command that runs a client in the network of the proxy's host

add_web_user() {
	must_write "CREATE USER 'web' PASSWORD 'secret' ROLE writer"
}

client() { # PORT|SOCKET [ARGUMENT...]
	local place=(-S "$1")
	[[ $1 = /* ]] || place=(-h 127.0.0.1 -P "$1")
	timeout 120 "${enter[@]}" mariadb --no-defaults "${place[@]}" -u web -psecret -Nn --skip-ssl --skip-reconnect \
		"${@:2}" main
}

serves() { # PORT|SOCKET
	exits_with 0 client "$1" -e 'SELECT 6 * 7' && [ "$out" = 42 ]
}

start_load() { # PORT|SOCKET...
	background "${enter[@]}" /usr/bin/python3 -B "$ROOT/tests/e2e/clients/reconnect.py" "$WORK/loading" "$@" \
		2>"$WORK/load.err"
	load_pid=$!
	until_true 60 test -e "$WORK/loading" || give_up "clients connect: $(<"$WORK/load.err")"
}

load_ok() { # NAME
	rm "$WORK/loading"
	wait "$load_pid"
	is "$?$(<"$WORK/load.err")" 0 "$1"
}

# $WORK/new/drover differs from the program under test by a byte at its end.
new_program() {
	mkdir "$WORK/new"
	cp "$DROVER" "$WORK/new/drover"
	echo >>"$WORK/new/drover"
}

key_of() { # USER
	must user list -o json
	j "join ' ', map { qq(\$_->{role} \$_->{key}) } grep { \$_->{name} eq '$1' } @\$_"
}
