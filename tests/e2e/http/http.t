#!/bin/bash
# HTTP: metrics, and what clients do that are slow, wrong, or ask a node that is not the leader. The
# examples of drover-http(7) are run by manual.t.
# Needs: curl
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

make_cluster c --nodes 3
run_is 0 'start all' d start all
wait_health healthy || give_up 'the cluster becomes healthy'
port() { # NODE
	echo $((base + 4 * ($1 - 1) + 2))
}
url=http://127.0.0.1:$(port 1)

must_write 'CREATE TABLE notes(id INTEGER PRIMARY KEY, text TEXT, done BOOLEAN)'
must_write "INSERT INTO notes VALUES(1, 'first', true)"
must_write "CREATE USER alice PASSWORD 's3cret' ROLE writer"
knows() { # NODE USER:PASSWORD
	curl -s -u "$2" "http://127.0.0.1:$(port "$1")/v1/api/sql" -d '{"sql":"SELECT 1"}' | grep -q '"success"'
}
for node in 1 2 3; do
	holds "node $node knows a user" until_true 60 knows "$node" alice:s3cret
done

# --- metrics ---

curl -s "$url/metrics" >"$WORK/metrics"
is "$(perl -ne '
	if (/^# (HELP|TYPE) (\S+) \S/) { $seen{$2}{$1} = 1; next }
	my ($name) = /^([a-z0-9_]+)(\{[^}]*\})? [-+0-9.e]+$/ or print "malformed: $_";
	next unless $name;
	(my $family = $name) =~ s/_(bucket|sum|count)$//;
	$family = $name unless $seen{$family};
	print "without HELP or TYPE: $name\n" unless 2 == keys %{$seen{$family} || {}};
	print "a name of ours: $name\n" unless $name =~ /^drover_/' "$WORK/metrics")" '' \
	'every metric is well formed and has HELP and TYPE'

# Every metric in the alerts, the dashboard and the manual exists. Replicas and proxies have their own.
sed -n 's/^# HELP //p' "$WORK/metrics" | cut -d' ' -f1 | sort >"$WORK/names"
grep '^|' "$ROOT/docs/operations/monitoring.md" | grep -oP '`\Kdrover_(?!replica_|proxy_)\w+' | sort >"$WORK/told"
is "$(diff "$WORK/names" "$WORK/told")" '' 'the monitoring page names each metric, and no other'
is "$(grep -oh 'drover_[a-z0-9_]*' "$ROOT/ini/watch/alerts.yml" "$ROOT/ini/watch/dashboard.json" |
	grep -v ^drover_proxy_ | sort -u | comm -23 - "$WORK/names")" '' 'the alerts and the dashboard ask for no other'

not() {
	! "$@"
}

# --- clients that are wrong ---

sql() { # NODE SQL [FLAG...]
	local node=$1 text=$2
	shift 2
	curl -s "$@" "http://127.0.0.1:$(port "$node")/v1/api/sql" -d "{\"sql\":\"$text\"}"
}
status() { # FLAG...
	curl -s -o /dev/null -w '%{http_code}' "$@"
}
is "$(status "$url/v1/api/sql" -d '{"sql":')" 400 'half a body is 400'
is "$(status "$url/v1/api/sql" -d '{"sql":"SELECT $1"}')" 400 'so is a parameter that is not there'
is "$(status "$url/v1/api/sql" -H 'Content-Length: 99999999999' -d '{}' --max-time 20)" 413 \
	'a body larger than the limit is refused before it comes'
is "$(status "$url/v1/api/sql")" 405 'GET is not for SQL'
like "$(curl -sI "$url/v1/api/sql")" '^Allow: POST' 'and it is said what is'
like "$(curl -s -D - -X DELETE "$url/health")" '^Allow: GET, HEAD' 'for every path'
like "$(curl -s -D - -X DELETE "$url/v1/api/sql")" '^Allow: POST, GET, HEAD' 'with all its methods'
# The statuses of all responses to a request with these headers, and to another one after it.
framed() { # HEADERS
	perl -MIO::Socket::INET -e 'alarm 60; $s = IO::Socket::INET->new(shift) or die;
		print $s "GET /health/alive HTTP/1.1\nHost: x\n$ARGV[0]\n\n0\n\nGET /health/alive HTTP/1.0\n\n" =~ s/\n/\r\n/gr;
		print join " ", map { m{^HTTP/1.. (\d+)} } <$s>' "127.0.0.1:$(port 1)" "${1//|/$'\n'}"
}
for headers in 'Content-Length: 5' 'Transfer-Encoding: chunked'; do
	is "$(framed "$headers")" '200 200' "$headers delimits a body"
done
for headers in 'Content-Length: 5|content-length: 0' 'Content-Length: 5|Transfer-Encoding: chunked' \
	'Transfer-Encoding: chunked|Content-Length: 5' 'Transfer-Encoding: chunked|Transfer-Encoding: gzip'; do
	is "$(framed "$headers")" 400 "$headers is rejected, and ends the connection"
done
is "$(curl -sI "$url/metrics" "$url/health" | grep -c '^HTTP/1.1 200')" 2 'HEAD works where GET does'
head -c 40000000 /dev/zero >"$WORK/large"
for how in 'Expect:' 'Transfer-Encoding: chunked' 'X-Nothing: 1'; do
	is "$(status "$url/v1/api/sql" -H "$how" -H 'Expect:' --data-binary @"$WORK/large" --max-time 60)" 413 \
		'who sends too much hears so, and not of a lost connection'
done
is "$(status "$url/nothing" -H 'Expect:' --data-binary @"$WORK/large" --max-time 60)" 404 \
	'and so does who sends it nowhere'
is "$(status -u alice:wrong "$url/v1/api/sql" -d '{"sql":"SELECT 1"}')" 401 'a wrong password is 401'
is "$(status -H 'Origin: http://example.com' "$url/v1/api/sql" -d '{"sql":"SELECT 1"}')" 401 \
	'a page of another site is not let in for being on this machine'
like "$(sql 1 'SELECT 1' -H 'Authorization: Bearer x.y.z')" INVALID_CREDENTIALS 'nor is a made-up token'
for junk in 'x' 'POST /v1/api/sql HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\nZZ\r\n' \
	'POST /v1/api/sql HTTP/1.1\r\nContent-Length: -5\r\n\r\n{}' '\0\0\0\0'; do
	exec 3<>"/dev/tcp/127.0.0.1/$(port 1)"
	# shellcheck disable=SC2059
	printf "$junk" >&3
	exec 3>&-
done
is "$(status "$url/health")" 200 'what is not HTTP does no harm'

# --- connections that are kept open ---

# Sends the pieces one after the other with a pause between, and prints the answers' statuses as they
# come, until there are as many or the connection is closed.
talk() { # ANSWERS PIECE...
	perl -MIO::Socket::INET -e '
		my ($port, $want, @pieces) = @ARGV;
		my $s = IO::Socket::INET->new(PeerAddr => "127.0.0.1", PeerPort => $port) or die;
		my ($got, $end) = ("", 0);
		$SIG{ALRM} = sub { print "too late"; exit };
		alarm 30;
		for (@pieces) {
			syswrite $s, $_;
			select undef, undef, undef, 0.05 if @pieces > 1;
		}
		shutdown $s, 1 if !$want;
		$end = !sysread $s, $got, 65536, length $got
			until $end || ($want && (() = $got =~ /^HTTP/mg) >= $want && $got =~ /\}\n\z/);
		print join " ", $got =~ /^HTTP\S+ (\d+)/mg, $want && $end ? "closed" : ()' "$(port 1)" "$@"
}
post() { # SQL [FIELD]
	local body="{\"sql\":\"$1\"}"
	printf 'POST /v1/api/sql HTTP/1.1\r\nHost: x\r\n%sContent-Length: %d\r\n\r\n%s' "${2:-}" ${#body} "$body"
}
auth=$'Authorization: Basic YWxpY2U6czNjcmV0\r\n' # alice:s3cret
one=$(post 'SELECT 1' "$auth")
bad=$(post 'SELEC 1' "$auth")
get=$'GET /health/alive HTTP/1.1\r\nHost: x\r\n\r\n'
chunked=$'POST /v1/api/sql HTTP/1.1\r\nHost: x\r\n'$auth$'Transfer-Encoding: chunked\r\n\r\n'
chunked+=$'8\r\n{"sql":"\r\na\r\nSELECT 1"}\r\n0\r\n\r\n'
is "$(talk 4 "$one$bad$one$(post 'SELECT 1')")" '200 400 200 401' 'requests sent at once are answered in order'
is "$(talk 1 "${one:0:9}" "${one:9:60}" "${one:69}")" 200 'a request may come in pieces'
pieces=()
for ((i = 0; i < ${#one}; i += 5)); do
	pieces+=("${one:i:5}")
done
is "$(talk 1 "${pieces[@]}")" 200 'in many, too'
is "$(talk 3 "$one$get$one")" '200 200 200' 'other requests may come between'
is "$(talk 3 "$one" "$chunked" "$one")" '200 200 200' 'and bodies in chunks'
is "$(talk 2 "$one$(post 'SELECT 1' "${auth}"$'Connection: close\r\n')")" '200 200' 'the last one says so'
is "$(talk 0 "$one$one")" '200 200' 'who only listens from then on hears all answers'
is "$(talk 0 "${one:0:70}")" '' 'half a request has none'
is "$(talk 0 "$one${one:0:70}")" 200 'nor does it harm the one before'
sql 1 'WITH RECURSIVE n(i) AS (VALUES(1) UNION ALL SELECT i + 1 FROM n WHERE i < 9000) SELECT hex(zeroblob(500)) FROM n' \
	-u alice:s3cret --limit-rate 4M >"$WORK/said"
is "$(grep -o '"row_count":9000' "$WORK/said")" '"row_count":9000' 'a large answer comes slowly, and whole'

# --- roles ---

sql 2 "CREATE USER eve PASSWORD 'p' ROLE none" >"$WORK/said"
sql 2 'CREATE NAMESPACE shop; CREATE TABLE shop.items(id INTEGER PRIMARY KEY, n INT)' >>"$WORK/said"
for node in 1 3; do
	holds "node $node has heard of a new user" until_true 60 knows "$node" eve:p
done
like "$(sql 3 'SELECT * FROM notes' -u eve:p)" PERMISSION_DENIED 'a user without a role sees nothing'
like "$(sql 3 'SELECT 1' -u eve:p)" success 'but may ask what is about no data'
like "$(sql 3 'GRANT reader ON shop TO eve')" success 'a role is granted in one namespace'
sees_items() {
	sql 3 'SELECT * FROM shop.items' -u eve:p | grep -q '"success"'
}
holds 'and counts there' until_true 60 sees_items
like "$(sql 1 'INSERT INTO shop.items(n) VALUES(1)' -u eve:p)" PERMISSION_DENIED 'as far as it goes'
like "$(sql 1 'CREATE USER x PASSWORD 1' -u eve:p)" 'INVALID_SQL|PERMISSION_DENIED' \
	'users are for admins'

# --- users from the command line ---

password() { # VERB NAME PASSWORD [FLAG...]
	local verb=$1 name=$2 word=$3
	shift 3
	echo "$word" | d user "$verb" "$name" "$@" >"$WORK/said" 2>&1
}
holds 'drover user add takes a password' password add fred first --password --role none
run_is 0 'grants a role in one namespace' d user grant fred shop writer
writes_items() {
	sql 2 'INSERT INTO shop.items(n) VALUES(2)' -u fred:first | grep -q '"row_count":1'
}
holds 'which counts there' until_true 60 writes_items
like_without "$(sql 2 'SELECT name FROM system.tables' -u fred:first)" items notes 'he does not hear of others'
holds 'the password is changed' password passwd fred second
old_is_out() {
	[ "$(status -u fred:first "$url/v1/api/sql" -d '{"sql":"SELECT 1"}')" = 401 ]
}
holds 'the old one is worthless' until_true 60 old_is_out
run_is 0 'he is dropped' d user drop fred --yes

for node in 1 2 3; do
	like "$(sql $node "CREATE NAMESPACE empty$node; CREATE TABLE shop.new$node(a); SELECT name FROM system.tables")" \
		"\[\"new$node\"\]" "system.tables has a table that was just created through node $node"
done

# --- a table for each user ---

like "$(sql 1 "CREATE TABLE own(id INTEGER PRIMARY KEY, v TEXT) WITH (TYPE = 'USER')")" success \
	'a table may be kept per user'
like "$(sql 2 "INSERT INTO own(v) VALUES('mine')")" '"row_count":1' 'one writes to it'
like "$(sql 3 'INSERT INTO own(v) SELECT text FROM notes WHERE id = 1' -u alice:s3cret)" \
	'"row_count":1' 'another too'
like "$(sql 1 'SELECT own.v FROM own' -u alice:s3cret -H 'X-Drover-Read: linearizable')" \
	'\[\["first"\]\]' 'each finds what is his'
like "$(sql 1 'SELECT * FROM \"own@anonymous\"' -u alice:s3cret)" PERMISSION_DENIED \
	'and nothing of others'

# --- counts and outcomes ---

like "$(sql 1 'CREATE TABLE user(id INTEGER PRIMARY KEY, n); INSERT INTO user VALUES(1, 0), (2, 0)')" \
	success 'a table may be called user'
for write in 'WITH a(i) AS (SELECT 1), replace AS (SELECT 2) UPDATE user SET n = n + 1' \
	'/* x */ WITH a AS (VALUES(3), (4)) INSERT INTO user SELECT column1, 0 FROM a' \
	'WITH a AS (VALUES(3), (4)) REPLACE INTO user SELECT column1, 1 FROM a RETURNING id' \
	'WITH a AS (VALUES(3), (4)) DELETE FROM user WHERE id IN a'; do
	like "$(sql 2 "$write")" '"row_count":2}' "rows are counted: $write"
done
like "$(sql 2 "UPDATE user SET n = 9; SELECT 'system.x'; INSERT INTO user VALUES(1, 0)")" UNIQUE \
	"a request with names like drover's own fails"
like "$(sql 2 'SELECT sum(n) FROM user' -H 'X-Drover-Read: linearizable')" '\[\["2"\]\]' \
	'as one transaction'

must sql -e "CREATE USER adds PASSWORD 'p' ROLE none; GRANT INSERT ON main.* TO adds;
	CREATE USER reads PASSWORD 'p' ROLE reader"
outcome() { # NODE USER
	curl -s -u "$2:p" -H "Idempotency-Key: unsent-$1" "http://127.0.0.1:$(port "$1")/v1/api/sql"
}
for node in 1 2; do
	wait_for 60 knows $node reads:p
	like "$(outcome $node adds)" '"outcome":"not_done"' "INSERT is enough to look up an outcome at node $node"
	like "$(outcome $node reads)" PERMISSION_DENIED 'but SELECT is not'
done

# --- sessions ---

background curl -sN -u alice:s3cret "http://127.0.0.1:$(port 2)/v1/api/wal"
listens() {
	run d sessions -o json
	session=$(j 'my ($s) = grep { $_->{node} eq "n2" && $_->{user} eq "alice" } @$_; $s && $s->{id}')
	[ "$session" != null ] && [ -n "$session" ]
}
holds 'a connection is among the sessions' until_true 60 listens
run_is 0 'it is ended' d sessions kill n2 "$session" --yes
holds 'and gone' until_true 60 not listens

# --- a leader that dies ---

wait_leader '' || give_up 'somebody leads'
leader=$(leader)
other=$((leader % 3 + 1))
run_is 0 'the leader is killed' d kill "$leader" --yes
like "$(sql $other 'INSERT INTO notes(text) VALUES(1)' -H 'Idempotency-Key: k' --max-time 60)" \
	'"status":"success"' 'a write goes on to the next leader'
like "$(sql $((6 - leader - other)) 'INSERT INTO notes(text) VALUES(1)' -H 'Idempotency-Key: k' \
	--max-time 60)" \
	'"status":"success"' 'and may be sent again through another node'
like "$(sql $other "SELECT count(*) FROM notes WHERE text = '1'" -H 'X-Drover-Read: linearizable')" \
	'\[\["1"\]\]' 'it was done once'
finish
