#!/bin/bash
# Authentication and TLS handshakes on the MySQL port, also of clients that are slow, wrong or silent.
# Needs: mariadb node
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

start_cluster c --nodes 1 --tls
port=$((base + 3))
d user add ann --role admin --password <<<'a sheep' >/dev/null || give_up 'a user is added'
m() {
	mariadb --no-defaults --protocol=tcp -h 127.0.0.1 -P "$port" -u ann -p'a sheep' -N \
		--ssl-ca="$C/keys/ca.crt" main -e 'SELECT 42' 2>&1
}
raw() { # WHAT
	timeout -k 10 $((300 * ${E2E_PATIENCE:-1})) node "$ROOT/tests/e2e/clients/raw.js" "$port" ann \
		'a sheep' "$1"
}

is "$(raw full)" '0104 in' 'a client that cannot prove its password is asked for it, over TLS'
is "$(raw full_in_the_clear)" 1045 'and never in the clear'
is "$(raw vouch)" right 'the server proves that it knows the password, for who does not know its authority'

# --- handshakes ---

is "$(raw crumbs)" in 'a handshake may come byte by byte'
is "$(raw garbage)" closed 'what is none ends the connection'
background raw silence >"$WORK/silence"
silent=$!
is "$(m)" 42 'one that says nothing does not hold up others'
wait $silent
is "$(cat "$WORK/silence")" closed 'and is closed in the end'

mkfifo "$WORK/hold"
rss_kib() { awk '/VmRSS/ { print $2 }' "/proc/$(pid_of 1)/status"; }
before=$(rss_kib)
raw idle <"$WORK/hold" >"$WORK/idle" &
idle=$!
children+=("$idle")
exec {hold}>"$WORK/hold"
wait_for 300 grep -qs held "$WORK/idle"
each=$((($(rss_kib) - before) / 500))
exec {hold}>&-
wait $idle
is "$(tail -n 1 "$WORK/idle")" answered '500 encrypted connections are held and answered'
case $DROVER in
*san/*) ;;
*) holds "at less than 64 KiB each ($each)" test "$each" -lt 64 ;;
esac

finish
