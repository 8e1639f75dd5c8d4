#!/bin/bash
# A namespace is dropped and created again, as by a restore, while a node lags in the group meta. That node
# must neither acknowledge a write to the dropped namespace, nor serve a linearizable read from it.
# Needs: curl
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

start_cluster c --nodes 3
wait_for 60 log_has 1 'feature level [3-9]'

at() { # NODE SQL [NAMESPACE]
	curl -s -m 60 -H 'X-Drover-Read: linearizable' "http://127.0.0.1:$((base + 4 * $1 - 2))/v1/api/sql" \
		-d "{\"sql\":\"$2\",\"namespace_id\":\"${3:-shop}\"}"
}
replace() { # WHEN
	like "$(at 1 "DROP NAMESPACE IF EXISTS shop; CREATE NAMESPACE shop" main)" '"success"' "shop is replaced: $1"
}
values() { # NODE
	at "$1" 'SELECT group_concat(v) FROM t'
}
fill() { # NODE VALUE
	at "$1" "CREATE TABLE IF NOT EXISTS t(v); INSERT INTO t VALUES('$2')"
}
# Node 1 leads meta, and node 3 gets its entries late.
lag_with_leader() { # NODE: of the data group
	wait_health healthy || give_up 'the cluster is healthy'
	must transfer 1 -g 0
	must transfer "$1" -g 1
	must fault add 'n1>n3' delay 1s types append --yes
}

replace 'at first'
like "$(fill 3 first)" '"success"' 'and filled'

lag_with_leader 3
replace 'while its leader lags'
like "$(fill 3 second)" '"success"' 'the leader acknowledges a write'
must fault clear --yes
like "$(values 1)" '\[\["second"\]\]' 'which is in the new namespace'

lag_with_leader 2
replace 'while a follower lags'
like "$(fill 2 third)" '"success"' 'and filled'
like "$(values 3)" '\[\["third"\]\]' 'the follower reads the new namespace'
must fault clear --yes

for changes in 1 0; do
	must sql -o json -e 'DROP NAMESPACE IF EXISTS shop'
	is "$(j '$_->{changes}')" $changes "DROP NAMESPACE counts $changes"
done

must_write 'CREATE NAMESPACE unconfirmed'
must transfer 3 -g 1
must fault add 'n1>n3' loss 100% types append --yes
run d sql 1 --timeout 3s -e 'DROP NAMESPACE unconfirmed'
holds 'a DROP that its data group does not confirm is among the events' \
	until_true 60 story_has "user 'admin' .*dropped namespace unconfirmed"
must fault clear --yes
run_is 0 'and can be repeated' d sql -e 'DROP NAMESPACE IF EXISTS unconfirmed'
verify_ok 'all nodes hold the same'
finish
