#!/bin/bash
# A host name with several addresses: whichever the node listens on, it is found.
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

# Names of the test's own are a file laid over /etc/hosts, where nobody else sees it. No query for an
# unknown name leaves its network.
unshare_test --mount --net
printf '%s\n' '127.0.0.1 localhost' '::1 both.test' '127.0.0.9 both.test' '127.0.0.1 both.test' \
	>"$WORK/hosts"
mount --bind "$WORK/hosts" /etc/hosts || give_up '/etc/hosts is replaced'
mounts+=(/etc/hosts)
is "$(getent ahosts both.test | awk '{ print $1 }' | sort -u | wc -l)" 3 'a name has three addresses'

make_cluster c --nodes 1
run_is 0 'a node listens on one of them' d start all
sed -i "s/127\.0\.0\.1:$((base + 1))/both.test:$((base + 1))/" "$C/cluster.ini"
run_is 0 'and is found by the name' d sql -e 'SELECT 1'
sed -i 's/both\.test/nobody.test/' "$C/cluster.ini"
run d sql --timeout 2s -e 'SELECT 1'
is "$code" 5 'a name without any is an error'
like "$err" 'nobody.test:[0-9]+: no connection: .*(not known|no address|resolution)' 'that says so'

finish
