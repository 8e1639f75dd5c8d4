#!/bin/bash
# Who may connect, and who is disconnected: a user who loses a right loses the open connections, of every
# kind and on every node. Proxies are in listeners_proxy.t.
# Needs: curl mariadb openssl
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

start_cluster c --nodes 2
http() { # NODE
	echo "http://127.0.0.1:$((base + 4 * ($1 - 1) + 2))"
}
mysql_port() { # NODE
	echo $((base + 4 * ($1 - 1) + 3))
}
ask() { # URL SQL [FLAG...]
	curl -s --max-time 60 "$1/v1/api/sql" -d "{\"sql\":\"$2\"}" "${@:3}"
}
status() { # FLAG...
	curl -s --max-time 60 -o /dev/null -w '%{http_code}' "$@"
}
mysql() { # NODE USER [ARGUMENT...]
	mariadb --no-defaults --protocol=tcp -h 127.0.0.1 -P "$(mysql_port "$1")" -u "$2" "${@:3}" main
}
like "$(ask "$(http 1)" 'CREATE TABLE t(id INTEGER PRIMARY KEY, v INT); INSERT INTO t VALUES(1, 1)')" \
	success 'who works at a shell of this machine needs no login'
add_user() { # NAME ROLE
	like "$(ask "$(http 1)" "CREATE USER $1 PASSWORD 'one' ROLE $2")" success "$1 is a user now"
	holds 'on both nodes' until_true 60 knows "$1" one
}
knows() { # NAME PASSWORD
	local node
	for node in 1 2; do
		[ "$(status -u "$1:$2" "$(http "$node")/v1/api/sql" -d '{"sql":"SELECT 1"}')" = 200 ] || return 1
	done
}

# --- addresses ---

for host in 127.example.com localhost.example.com 127.0.0.1.example.com '127.0.0.1:1@example.com'; do
	is "$(status -H "Host: $host" "$(http 1)/metrics")" 401 "$host is not this machine"
done
for host in localhost:1 localhost. '[::1]:80' 127.0.0.2; do
	is "$(status -H "Host: $host" "$(http 1)/metrics")" 200 "$host is"
done

# --- a second agent on the same ports ---

for taken in "http $((base + 2))" "mysql $((base + 3))"; do
	read -r key port <<<"$taken"
	run d stop 2 --yes
	cp "$C/node2/agent.ini" "$WORK/agent.ini"
	set_key 2 listen "$key" "127.0.0.1:$port"
	run_agent "$C/node2/agent.ini"
	is "$code" 1 "a second agent does not share the first one's $key port"
	like "$err" "127\.0\.0\.1:$port \($key in agent\.ini\): Address already in use" 'and says which it is'
	cp "$WORK/agent.ini" "$C/node2/agent.ini"
done
run d start 2
wait_health healthy || give_up 'the cluster is healthy again'

# --- the first user ---

add_user ann writer
like "$(ask "$(http 1)" 'SELECT * FROM t')" success 'at the shell one still needs no login'
is "$(mysql 1 root -N -e 'SELECT 42' 2>&1)" 42 'nor over MySQL'

# --- readers keep nobody from writing ---

add_user rob reader
add_user eve none
like "$(ask "$(http 1)" 'GRANT reader ON main TO eve')" success 'eve may read in main'
eve_reads() { mysql 1 eve -pone -e 'SELECT * FROM t' >/dev/null 2>&1 && mysql 2 eve -pone -e 'SELECT * FROM t' >/dev/null 2>&1; }
holds 'and does' until_true 60 eve_reads
for node in 1 2; do
	for user in rob eve; do
		like "$(mysql $node $user -pone -e 'BEGIN; SELECT * FROM t FOR UPDATE' 2>&1)" '^ERROR 1142' \
			"$user takes no locks at node $node"
		like "$(mysql $node $user -pone -e 'BEGIN; INSERT INTO t VALUES(7, 7); COMMIT' 2>&1)" '^ERROR 1142' \
			'nor writes'
	done
	is "$(mysql $node rob -pone -N -e 'BEGIN; SELECT v FROM t LOCK IN SHARE MODE' 2>&1)" 1 \
		'what would share a lock reads without'
done
is "$(mysql 1 rob -pone -N -e 'BEGIN; SELECT v FROM t; SAVEPOINT a; ROLLBACK TO a; SELECT v FROM t; COMMIT' \
	2>&1 | tr '\n' ' ')" '1 1 ' 'a savepoint is nothing to him, and no error'

# --- who is let go ---

# A client of MySQL's that stays, with a transaction open that has written.
declare -A says
stay() { # USER NODE
	mkfifo "$WORK/$1$2"
	mysql "$2" "$1" -pone --unbuffered --skip-reconnect -N <"$WORK/$1$2" >"$WORK/$1$2.out" 2>&1 &
	children+=($!)
	exec {fd}>"$WORK/$1$2"
	says[$1$2]=$fd
	echo "BEGIN; INSERT INTO t VALUES($3, 0); SELECT 'in';" >&"$fd"
	holds "$1 is at node $2 over MySQL" until_true 60 grep -q '^in$' "$WORK/$1$2.out"
	background curl -sN -u "$1:one" "$(http "$2")/v1/api/wal?from=1" >/dev/null
	feeds+=($!)
}
count() { # of a user's connections
	run d sessions -o json
	j "scalar grep { \$_->{user} eq '$1' } @\$_"
}
has() { [ "$(count "$1")" = "$2" ]; }
add_user ben writer
add_user cat writer
token=$(curl -s "$(http 2)/v1/api/auth/login" -d '{"user":"ben","password":"one"}' |
	sed 's/.*"access_token":"\([^"]*\)".*/\1/')
is "$(status -H "Authorization: Bearer $token" "$(http 1)/metrics")" 200 'ben has a token'
run_is 0 'kim has a key' d user add kim --role reader
feeds=()
n=100
for user in ann ben cat; do
	for node in 1 2; do
		stay $user $node $((n += 1))
	done
	holds 'and over HTTP' until_true 60 has $user 4
done
kim() { timeout 240 "$DROVER" -c "$C/kim.ini" "$@"; }
kim_reads() { kim sql 1 -e 'SELECT 1' >/dev/null 2>&1 && kim sql 2 -e 'SELECT 1' >/dev/null 2>&1; }
holds 'with which kim gets in' until_true 60 kim_reads
background kim wal all -f >"$WORK/kim.out" 2>&1
holds 'and follows the log of both nodes' until_true 60 grep -q insert "$WORK/kim.out"

run_is 0 'ann is dropped' d user drop ann --yes
like "$(ask "$(http 1)" "ALTER USER ben PASSWORD 'two'")" success 'ben gets another password'
like "$(ask "$(http 2)" 'ALTER USER cat ROLE reader')" success 'cat may only read from now on'
run_is 0 'kim is dropped' d user drop kim --yes
for user in ann ben cat; do
	holds "$user has no connection left, at no node" until_true 60 has $user 0
	for node in 1 2; do
		echo "SELECT 'still';" >&"${says[$user$node]}"
		holds "as his client at node $node notices" until_true 60 grep -q '^ERROR 20' "$WORK/$user$node.out"
	done
done
for pid in "${feeds[@]}"; do
	until_true 60 is_gone "$pid" || fail 'a change feed goes on'
done
is "$(status -H "Authorization: Bearer $token" "$(http 1)/metrics")" 401 'his token is worthless'
for node in 1 2; do
	holds "kim's link to node $node is closed" until_true 60 log_has "$node" "rejected user 'kim'"
done
unlike "$(cat "$WORK"/{ann,ben,cat}[12].out)" '^still$' 'nobody was answered'
like "$(ask "$(http 1)" 'SELECT count(*) AS n FROM t' -H 'X-Drover-Read: linearizable')" '\[\["1"\]\]' \
	'what they had not committed is undone'

add_user dan admin
like "$(ask "$(http 2)" "ALTER USER dan PASSWORD 'two'" -u dan:one)" success \
	'who changes his own password is told that it is done'

# --- HTTPS ---

make_pair() { # NAME
	openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout "$WORK/$1.key" \
		-out "$WORK/$1.crt" -subj "/CN=$1" -addext subjectAltName=IP:127.0.0.1 2>/dev/null
}
make_pair first
make_pair second
cp "$WORK/first.crt" "$C/node2/http.crt"
holds 'a node that serves plain HTTP asks for a restart' until_true 60 log_has 2 'HTTPS begins only after a restart'
run d stop 2 --yes
cp "$WORK/second.key" "$C/node2/http.key"
run_agent "$C/node2/agent.ini"
is "$code" 1 'a node whose key does not fit its certificate does not start'
like "$err" 'http\.crt and http\.key: .*(match|mismatch)' 'and names both'
cp "$WORK/first.key" "$C/node2/http.key"
run_is 0 'with its own key the node starts' d start 2
secure=https://127.0.0.1:$((base + 6))
shows() { [ "$(status --cacert "$WORK/$1.crt" "$secure/v1/api/healthcheck")" = 200 ]; }
holds 'and speaks HTTPS' until_true 60 shows first
background curl -sN --cacert "$WORK/first.crt" -u ben:two "$secure/v1/api/wal?from=1" >"$WORK/secure"
feed=$!
holds 'with a change feed' until_true 60 grep -q data "$WORK/secure"
cp "$WORK/second.crt" "$C/node2/http.crt"
holds 'a certificate without its key is not used' until_true 60 log_has 2 'keeps the previous certificate'
holds 'and the old one is still served' shows first
cp "$WORK/second.key" "$C/node2/http.key"
kill -HUP "$(pid_of 2)"
holds 'a new certificate is taken up by the running agent' until_true 60 shows second
holds 'and what was open stays' kill -0 "$feed"
must_write 'CREATE TABLE after_renewal(n)'
holds 'the feed gets new changes' until_true 60 grep -q after_renewal "$WORK/secure"
many='WITH RECURSIVE s(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM s WHERE i < 200000) SELECT i FROM s'
like "$(ask "$secure" "$many" --cacert "$WORK/second.crt" -u ben:two -H 'Accept: application/x-ndjson' | tail -n 1)" \
	'"success","row_count":200000,' 'a large result is streamed'
http_threads() { cat /proc/"$(pid_of 2)"/task/*/comm | grep -c '^MHD-'; }
has_http_threads() { [ "$(http_threads)" = "$1" ]; }
holds 'the server with the old certificate stays for the feed' has_http_threads 4
kill "$feed"
must_write 'CREATE TABLE after_feed(n)'
holds 'and ends with its last connection' until_true 60 has_http_threads 2
run_is 0 'it stops in order' d stop 2 --yes
finish
