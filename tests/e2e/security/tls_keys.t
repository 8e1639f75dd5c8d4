#!/bin/bash
# Certificates are renewed and keys are rotated while the cluster is written to.
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

start_cluster c --nodes 3 --tls
must_write 'CREATE TABLE t(id INTEGER PRIMARY KEY, v TEXT)'

echo damaged >"$C/keys/damaged.crt"
run_is 1 'a list with a damaged certificate fails' d cert list
rm "$C/keys/damaged.crt"
run_is 0 'certificates are listed' d cert list -o json
is "$(j 'scalar grep { $_->{days_left} > 300 } @$_')" 5 'with their days'
: >"$WORK/go"
write_on() {
	local i=1000
	while [ -e "$WORK/go" ]; do
		d sql -e "INSERT INTO t VALUES($i, 'more')" >/dev/null 2>&1 && echo "$i" >>"$WORK/done"
		i=$((i + 1))
		sleep 0.2
	done
}
background write_on
writer=$!
: >"$WORK/done"
has_written() { [ "$(wc -l <"$WORK/done")" -ge "$1" ]; }
until_true 60 has_written 3 || give_up 'writes go on'
run_is 0 'all certificates are renewed' d cert renew all
reread() { [ "$(grep -l 'reloaded the key and certificate' "$C"/node*/droverd.log | wc -l)" = 3 ]; }
holds 'every agent notices' until_true 60 reread
for n in 1 2 3; do
	run_is 0 "node $n gets a new key" d key rotate "$n"
done
run_is 0 'so does the user' d key rotate admin
before=$(wc -l <"$WORK/done")
holds 'writes go on after all that' until_true 60 has_written $((before + 3))
rm "$WORK/go"
wait "$writer"
must_write 'SELECT count(*) FROM t WHERE id >= 1000' --read linearizable
holds 'and none is lost' test "$value" -ge "$(wc -l <"$WORK/done")"
run_is 0 'a node is stopped' d stop 3
background d key rotate 2 >"$WORK/rotated" 2>&1
rotating=$!
is_waited_for() { grep -q 'n3 is not responding.*start it first; waiting' "$WORK/rotated"; }
holds 'a new key waits for who would not hear of it' until_true 60 is_waited_for
run_is 0 'it is started' d start 3
wait "$rotating"
is $? 0 'and the key is changed'
run_is 0 'restart --rolling, with the new keys' d restart --rolling all
wait_health healthy || give_up 'the cluster is healthy with its new keys'

run_is 0 'a node is given a certificate for a day' d cert issue 2 --for 24h
holds 'and renews it by itself' until_true 60 log_has 2 'renewed the certificate'
run_is 0 'the user too' d cert issue admin --for 24h
run d status
like "$err" 'admin expires in [01] days' 'and is told so by every command'
run_is 0 'until it is renewed' d cert renew admin
is "$(awk '/^Max core file size/ { print $5 + $6 }' "/proc/$(pid_of 1)/limits")" 0 \
	'an agent leaves no core file'

verify_ok 'all nodes hold the same'

run_is 0 'the data are removed' d clean --yes
run_is 0 'and the cluster begins anew with the keys of today' "$DROVER" up "$C"
wait_health healthy || give_up 'the new cluster becomes healthy'

finish
