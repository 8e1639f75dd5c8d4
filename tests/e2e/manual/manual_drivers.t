#!/bin/bash
# The programs of docs/applications/connecting.md and examples/, unchanged: each order counts once, also when
# the first node is dead or the response to COMMIT is lost.
# Needs: mariadb pymysql mysql2 go php jdbc
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
unshare_test --net
cd "$WORK" || exit 1

block=0
for file in setup.sh proxy.sh failover.sh order.py; do
	"$ROOT/scripts/examples" --block $((++block)) "$ROOT/docs/applications/connecting.md" >$file ||
		give_up "the page has $file"
done
cp "$ROOT"/examples/{order.mjs,order.go,order.php,Order.java} . || give_up 'examples/ has the other programs'
ln -s "$ROOT/build/clients/node_modules" .
run_is 0 'the Go program compiles' \
	env GOPATH=/usr/share/gocode GO111MODULE=off GOFLAGS= GOCACHE="$WORK/go" go build -o order order.go
run_is 0 'the Java program compiles' javac -J-XX:TieredStopAtLevel=1 Order.java

declare -A programs=(
	[Python]='/usr/bin/python3 order.py'
	[Node.js]='node order.mjs'
	[Go]=./order
	[PHP]='php order.php'
	[Java]='java -XX:TieredStopAtLevel=1 -cp .:/usr/share/java/mariadb-java-client.jar Order'
)
order() { # LANGUAGE ID
	# shellcheck disable=SC2086 # a command with arguments
	timeout -k 10 $((60 * ${E2E_PATIENCE:-1})) ${programs[$1]} "$2"
}

# Every program places the order LANGUAGE-ID; afterwards there must be so many orders, each taken from the stock.
all_order() { # ID ORDERS NAME
	local language
	for language in "${!programs[@]}"; do
		run_is 0 "$language: $3" order "$language" "$language-$1"
	done
	holds "there are $2 orders, and the stock is reduced by $2" sql_gives "$2 $2" \
		"SELECT (SELECT count(*) FROM orders) || ' ' || (100 - n) FROM stock" -d shop --read linearizable
}

C=$WORK/demo
run_is 0 'a cluster with the default ports is created' "$DROVER" init "$C"
for node in 1 2 3; do
	set_key $node wal segment_mb $SEGMENT_MB
	[ $node = 1 ] || set_key $node listen anonymous_loopback no # so that the password is checked
done
run_is 0 'and starts' d up
run_is 0 'the setup commands succeed' bash setup.sh

PATH=$(dirname "$DROVER"):$PATH
background env -C "$C" bash -c "$(<proxy.sh)" 2>drover-proxy.log
wait_for 30 grep -q 'ready on' drover-proxy.log
run env -C "$C" bash -e "$WORK/failover.sh"
like_without "$out" $'^n[123]\tn[123]\t100$' $'n1\tn1|n2\tn2|n3\tn3' 'a session of the proxy survives its node'
wait_health healthy || give_up 'the cluster becomes healthy again'

all_order 1 5 'places an order'

run_is 0 'the first node becomes the leader' d transfer n1
run_is 0 'and is killed' d kill n1
all_order 2 10 'fails over to another node'

background /usr/bin/python3 "$ROOT/tests/e2e/clients/lose_commit.py" 3307 3308 >proxy.log
wait_for 30 test -s proxy.log
all_order 3 15 'retries after a lost response to COMMIT'
is "$(grep -c lost proxy.log)" 5 'each program has lost one response'

must_write 'DROP TABLE stock' -d shop
declare -A exit_codes=([Python]=1 [Node.js]=1 [Go]=1 [PHP]=255 [Java]=1)
for language in "${!programs[@]}"; do
	run order "$language" "$language-4"
	like "$code ${out//$'\n'/ } ${err//$'\n'/ }" "^${exit_codes[$language]} .*shop\.stock" \
		"$language: reports a permanent error"
done
holds 'and the failed orders are rolled back' sql_gives 15 'SELECT count(*) FROM orders' -d shop
finish
