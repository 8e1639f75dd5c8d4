# What the tests of `drover regain` share. Source it after ssh.sh.
# shellcheck shell=bash

writers=()

add_application() {
	must_write "CREATE USER 'web' PASSWORD 'secret' ROLE writer"
	must_write 'CREATE TABLE steady(writer INTEGER, n INTEGER)'
}

start_writer() { # HOST PORT [CA]
	local flag=$WORK/writing${#writers[@]}
	background /usr/bin/python3 -B "$ROOT/tests/e2e/clients/steady_writes.py" "$flag" "$@"
	writers+=($!)
	wait_for 60 test -e "$flag"
}

writers_ok() {
	local pid
	rm "$WORK"/writing*
	for pid in "${writers[@]}"; do
		wait "$pid"
		is $? 0 'a writer saw no error and lost nothing'
	done
	writers=()
}

lose_directory() {
	LOST=$C C=$C-new
}

regain() { # FLAG...
	timeout 400 "$DROVER" regain "$C" "$@"
}

with_lost() { # FILE ARGUMENT...
	timeout 120 "$DROVER" -c "$LOST/$1" "${@:2}"
}

verifies() { # HOST PORT CA: a MySQL client
	timeout 60 mariadb --no-defaults -h "$1" -P "$2" -u web -psecret --ssl-ca "$3" --ssl-verify-server-cert \
		-e 'SELECT 1'
}
