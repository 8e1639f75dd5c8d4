#!/bin/bash
# logrotate, with the configuration that comes with drover: drover logs misses and repeats nothing.
# Needs: logrotate
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

start_cluster c --nodes 3
sed "s|/var/lib/drover/\*|$C/node*|; s|su drover drover|su $(id -un) $(id -gn)|" \
	"$ROOT/ini/watch/logrotate" >"$WORK/rotate"
rotate() {
	PATH=$PATH:/usr/sbin logrotate --force --state "$WORK/rotated" "$WORK/rotate"
}
kill -HUP "$(pid_of 1)"
background "$DROVER" -c "$C/cluster.ini" logs -f n1 --since 1d >"$WORK/followed"
until_true 30 test -s "$WORK/followed" || give_up 'logs -f shows a log'
whole() { # what was followed is what the parts have, the newest with something in it
	test -s "$C/node1/droverd.log" &&
		cat "$C"/node1/droverd.log{.1,} 2>/dev/null | sed 's/^/n1  /' | cmp -s - "$WORK/followed"
}
holds 'a log is followed' until_true 30 whole
run_is 0 'logs are rotated' rotate
kill -HUP "$(pid_of 1)"
holds 'who follows one misses nothing by that, and sees nothing twice' until_true 30 whole
run d logs n1 --since 1d
is "$(grep -c 'droverd .* node 1 (n1) of cluster' "$WORK/out") $(grep -c 'reloaded the key' "$WORK/out")" \
	"1 $(cat "$C"/node1/droverd.log* | grep -c 'reloaded the key')" 'older parts are read, too'

finish
