#!/bin/bash
# A cluster whose connections are encrypted: the same as any other, certificates and keys renewed
# while it is written to, and nobody in who should not be.
# Needs: openssl
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/lib.sh"

start_cluster c --nodes 3 --tls
is "$(find "$C" -name '*.key' ! -perm 600)" '' 'keys are readable by their owner only'
holds 'the log says that links are encrypted' log_has 1 'links are encrypted'
must_write 'CREATE TABLE t(id INTEGER PRIMARY KEY, v TEXT)'
must_write "INSERT INTO t VALUES(1, 'one')"
for n in 1 2 3; do
	sql 'SELECT v FROM t' "$n" --read linearizable
	is "$value" one "node $n reads what was written"
done
kill -KILL "$(pid_of 2)"
write_after_fault "INSERT INTO t VALUES(2, 'two')"
run_is 0 'a killed node starts again' d start 2
wait_health healthy || give_up 'the cluster becomes healthy again'

strict() { openssl verify -x509_strict -CAfile "$C/keys/ca.crt" "$C"/keys/*.crt "$C"/node?/node.crt >/dev/null 2>&1; }
holds 'all certificates pass strict verification' strict

# --- who gets in ---

sed 's/^#tls = auto/tls = no/' "$C/cluster.ini" >"$C/plain.ini"
run timeout 60 "$DROVER" -c "$C/plain.ini" sql -e 'SELECT 1'
unlike "$code" '^0$' 'a client that does not encrypt is refused'
holds 'and the log says so' until_true 20 grep -q 'refused a connection.*does not speak TLS' \
	"$C"/node{1,2,3}/droverd.log

run_is 0 'a user is added' d user add ann --role reader
ann() { timeout 60 "$DROVER" -c "$C/ann.ini" "$@"; }
run_is 0 'who may read' ann sql -e 'SELECT * FROM t'
run ann sql -e "INSERT INTO t VALUES(9, 'nine')"
unlike "$code" '^0$' 'and not write'
like "$err" 'may only read' 'as she is told'
run ann snapshot 1
like "$out$err" 'ann.*reader.*admins' 'nor do what is for admins'
run ann user add eve --role admin
like "$err" 'ann.*not an admin' 'nor make users'
holds 'of whom nothing is left' test ! -e "$C/keys/eve.key"
run_is 0 'another role' d user add ann --role writer
run_is 0 'to add her again' d user add ann
like "$out" 'is there already: writer' 'does not take it away'
ann_writes() { ann sql -e "INSERT OR REPLACE INTO t VALUES(3, 'three')" >/dev/null 2>&1; }
holds 'lets her write, once all have heard of it' until_true 20 ann_writes
run d cert revoke nobody --yes
like "$err" "there is no node and no user 'nobody'" 'who is unknown has nothing to be taken away'
run d cert issue nobody
like "$err" "'drover user add nobody' makes a user" 'and gets no certificate'
run_is 0 'her certificate is revoked' d cert revoke ann --yes
is_out() {
	run ann sql -e 'SELECT * FROM t'
	[ "$code" != 0 ] && [[ $err = *'does not know our key'* ]]
}
holds 'and she is out' until_true 20 is_out
run_is 0 'another user is added' d user add bob --role reader
run_is 0 'who has a key and no password can be dropped' d user drop bob --yes
run d user drop admin --yes
like "$err" 'last admin' 'the last admin stays'

# --- renewed while it is written to ---

run_is 0 'certificates are listed' d cert list -o json
is "$(j 'scalar grep { $_->{days_left} > 300 } @$_')" 7 'with their days'
: >"$WORK/go"
write_on() {
	local i=1000
	while [ -e "$WORK/go" ]; do
		d sql -e "INSERT INTO t VALUES($i, 'more')" >/dev/null 2>&1 && echo "$i" >>"$WORK/done"
		i=$((i + 1))
	done
}
background write_on
writer=$!
: >"$WORK/done"
has_written() { [ "$(wc -l <"$WORK/done")" -ge "$1" ]; }
until_true 60 has_written 3 || give_up 'writes go on'
run_is 0 'all certificates are renewed' d cert renew all
reread() { [ "$(grep -l 'read key and certificate again' "$C"/node*/droverd.log | wc -l)" = 3 ]; }
holds 'every agent notices' until_true 30 reread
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
is_waited_for() { grep -q 'n3 does not answer.*start it first; waiting' "$WORK/rotated"; }
holds 'a new key waits for who would not hear of it' until_true 60 is_waited_for
run_is 0 'it is started' d start 3
wait "$rotating"
is $? 0 'and the key is changed'
run_is 0 'restart --rolling, with the new keys' d restart --rolling all
wait_health healthy || give_up 'the cluster is healthy with its new keys'

run_is 0 'a node is given a certificate for a day' d cert issue 2 --for 24h
holds 'and renews it by itself' until_true 30 log_has 2 'renewed the certificate'
run_is 0 'the user too' d cert issue admin --for 24h
run d status
like "$err" 'admin ends in [01] days' 'and is told so by every command'
run_is 0 'until it is renewed' d cert renew admin
is "$(awk '/^Max core file size/ { print $5 + $6 }' "/proc/$(pid_of 1)/limits")" 0 \
	'an agent leaves no core file'

# --- without the authority's key at hand ---

run_is 0 'a node is stopped' d stop 3
run_is 0 'and given a certificate for 20 days' d cert issue 3 --for 480h
mv "$C/keys/ca.key" "$C/keys/elsewhere.key"
run_is 0 'which it cannot renew' d start 3
warned() {
	run d status
	[[ $out == *'n3: its certificate ends in 19 days'*'drover cert renew n3'* ]]
}
holds 'so status warns of it' until_true 60 warned
cp "$C/keys/elsewhere.key" "$C/node1/ca.key"
set_key 1 tls ca_key ca.key
run_is 0 'a node with the authority key' d restart 1 --yes
wait_health healthy || give_up 'the cluster is healthy again'
run_is 0 'renews the certificate of who has it not' d cert renew admin
run_is 0 'which is good' d status
mv "$C/keys/elsewhere.key" "$C/keys/ca.key"
perl -i -pe 's/^#control = local/control = none/' "$C/cluster.ini"
run_is 0 'a node on another host is sent its certificate' d cert renew 1
like "$out" 'sent to its agent' 'as is said'
perl -i -pe 's/^control = none/#control = local/' "$C/cluster.ini"

# --- a new node ---

d member token >"$WORK/token"
background "$DROVERD" --join "127.0.0.1:$((base + 1))" --token "$WORK/token" --dir "$C/node4" \
	--peer "127.0.0.1:$((base + 20))" --rpc "127.0.0.1:$((base + 21))" 2>"$WORK/join.log"
has_joined() {
	run d member list -o json
	[ "$(j 'scalar grep { $_->{name} eq "n4" && $_->{up} } @{$_->{members}}')" = 1 ]
}
holds 'a node joins with a token' until_true 60 has_joined
holds 'and has a certificate of its own' test -s "$C/node4/node.crt"
run_is 0 'it is given another, for a day' d cert issue n4 --for 24h
holds 'and a member that has the authority key renews it' \
	until_true 90 grep -q 'a member renewed the certificate' "$WORK/join.log"
verify_ok 'all nodes hold the same'

run_is 0 'the data are removed' d clean --yes
run_is 0 'and the cluster begins anew with the keys of today' "$DROVER" up "$C"
wait_health healthy || give_up 'the new cluster becomes healthy'

finish
