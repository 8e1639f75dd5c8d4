#!/bin/bash
# A cluster whose connections are encrypted: it works like any other, and lets in nobody who
# should not be. tls_keys.t and tls_authority.t renew its keys and certificates.
# Needs: openssl
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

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
run timeout 60 "$DROVER" -c "$C/plain.ini" sql --timeout 2s -e 'SELECT 1'
is "$code" 5 'a client that does not encrypt is refused'
holds 'and the log says so' until_true 60 grep -q 'refused a connection.*does not use TLS' \
	"$C"/node{1,2,3}/droverd.log

run_is 0 'a user is added' d user add ann --role reader
ann() { timeout 60 "$DROVER" -c "$C/ann.ini" "$@"; }
run_is 0 'who may read' ann sql -e 'SELECT * FROM t'
run ann sql -e "INSERT INTO t VALUES(9, 'nine')"
is "$code" 8 'and not write'
like "$err" 'may only read' 'as she is told'
run ann snapshot 1
like "$out$err" 'ann.*reader.*admins' 'nor do what is for admins'
run ann user add eve --role admin
like "$err" 'ann.*not an admin' 'nor make users'
holds 'of whom nothing is left' test ! -e "$C/keys/eve.key"
run_is 0 'another role' d user add ann --role writer
run_is 0 'to add her again' d user add ann
like "$out" 'already exists as writer' 'does not take it away'
ann_writes() { ann sql -e "INSERT OR REPLACE INTO t VALUES(3, 'three')" >/dev/null 2>&1; }
holds 'lets her write, once all have heard of it' until_true 60 ann_writes
run d cert revoke nobody --yes
like "$err" "no node or user named 'nobody'" 'who is unknown has nothing to be taken away'
run d cert issue nobody
like "$err" "'drover user add nobody' creates a user" 'and gets no certificate'
run_is 0 'her certificate is revoked' d cert revoke ann --yes
is_out() {
	run ann sql --timeout 2s -e 'SELECT * FROM t'
	[ "$code" = 5 ] && [[ $err = *'does not know our key'* ]]
}
holds 'and she is out' until_true 60 is_out
status_names_key() {
	exits_with 4 ann status && [[ $out = *'QUORUM UNKNOWN: the cluster does not know our key'* ]]
}
holds 'status names the cause' until_true 60 status_names_key
if [ -n "${THOROUGH:-}" ]; then
	run ann user add eve
	like "$code ${err##*$'\n'}" '^8 .*replaced or revoked' 'and a change does not wait for a leader'
fi
run_is 0 'another user is added' d user add bob --role reader
run_is 0 'who has a key and no password can be dropped' d user drop bob --yes
run d user drop admin --yes
like "$err" 'last admin' 'the last admin stays'

verify_ok 'all nodes hold the same'

finish
