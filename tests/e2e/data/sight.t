#!/bin/bash
# What users see of each other's rows in every feed, on a member and on a replica; a feed over HTTP
# that is cut anywhere goes on from the id that its client saw last.
# Needs: curl
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

make_cluster c --nodes 1 --replicas 1
run_is 0 'a node and a replica are started' d start all
wait_health healthy || give_up 'the cluster becomes healthy'
url() { # NODE
	echo "http://127.0.0.1:$((base + 4 * ($1 - 1) + 2))"
}
json() { # SQL
	perl -MJSON::PP -e 'print encode_json({sql => $ARGV[0]})' "$1"
}
ask() { # USER SQL, at node 1
	curl -s -u "$1:pw" "$(url 1)/v1/api/sql" -d "$(json "$2")"
}
knows() { # NODE USER
	curl -s -u "$2:pw" "$(url "$1")/v1/api/sql" -d '{"sql":"SELECT 1"}' | grep -q '"success"'
}

# Reads a feed as an application would: prints each event's id and data, up to the one that matches.
# With a number it is cut behind so many events, somewhere in the next one, and connects again with
# the last id that it saw.
cat >"$WORK/feed.pl" <<'PERL'
use IO::Socket::INET;
use MIME::Base64;
my ($port, $user, $from, $last, $cut, $seed) = @ARGV;
srand($seed || 0);
sub listen_from {
	my ($head, $count) = @_;
	my $s = IO::Socket::INET->new("127.0.0.1:$port") or die "connect: $!";
	my ($text, $n, $id) = ("", 0);
	print $s "GET /v1/api/wal HTTP/1.0\r\n$head\r\nAuthorization: Basic ", encode_base64("$user:pw", ""), "\r\n\r\n";
	while (sysread $s, $text, $count ? 1 + int rand 300 : 65536, length $text) {
		$text =~ s/^HTTP.*?\r\n\r\n//s;
		while ($text =~ s/^(.*?)\n\n//s) {
			my $event = $1;
			my ($data) = $event =~ /^data: (.*)/m or next;
			($id) = $event =~ /^id: (\S+)$/m;
			print "$id $data\n";
			exit if $data =~ /$last/;
			return $id if $count && ++$n == $count;
		}
	}
	die "the feed ended: $text";
}
my $id = $cut ? listen_from("Last-Event-ID: $from", $cut) : $from;
listen_from("Last-Event-ID: $id");
PERL

# --- private tables ---

must_write "CREATE TABLE notes(id INTEGER PRIMARY KEY, v TEXT) WITH (TYPE = 'USER')"
must_write "CREATE TABLE shared(id INTEGER PRIMARY KEY, mail TEXT DEFAULT 'info@example.com')"
must_write 'CREATE NAMESPACE shop'
for user in alice bob; do
	must_write "CREATE USER $user PASSWORD 'pw' ROLE writer"
	holds "node 1 knows $user" until_true 60 knows 1 "$user"
	like "$(ask "$user" "INSERT INTO notes(v) VALUES('secret of $user')")" '"row_count":1' 'he has notes'
done
like "$(ask alice "INSERT INTO shared(mail) VALUES('for all'); INSERT INTO notes(v) VALUES('secret too');
	SELECT v FROM notes")" '"secret too"' 'a transaction is about both kinds of tables'

for sql in "SELECT * FROM 'notes@alice'" 'SELECT * FROM (shared, "notes@alice")' \
	"CREATE VIEW leak AS SELECT * FROM 'notes@alice'"; do
	like "$(ask bob "$sql")" PERMISSION_DENIED "bob is refused: $sql"
done

# From the log's beginning up to the row that came last.
told() { # NODE USER
	perl "$WORK/feed.pl" $((base + 4 * ($1 - 1) + 2)) "$2" 1 '"for all"'
}
for node in 1 2; do
	holds "node $node knows bob" until_true 60 knows "$node" bob
	got=$(told "$node" bob)
	like "$got" 'secret of bob' "bob's feed at node $node has his rows"
	like "$got" 'info@example.com' 'and definitions of what is shared'
	like "$got" '"table":"shared".*"for all"' 'and its rows'
	unlike "$got" 'alice|secret too' "and nothing of alice's"
done
like "$(told 1 alice)" 'secret of alice' 'alice has hers'
background curl -sN "$(url 1)/v1/api/wal?from=1" >"$WORK/all"
wait_for 60 grep -q 'for all.*}$' "$WORK/all"
like "$(cat "$WORK/all")" 'secret of alice' 'an admin sees everything'
unlike "$(grep 'for all' "$WORK/all")" "$(grep -o '"client":"[0-9a-f]*"' <<<"$got" | tail -n 1)" \
	'and the name by which a client gets its answer again, which others do not'

# With a key: the log as drover reads it, of both nodes; and group 0, which holds passwords.
run_is 0 'a reader gets a key' d user add carol --role reader
carol() {
	timeout 60 "$DROVER" -c "$C/carol.ini" "$@"
}
for node in 1 2; do
	wait_for 60 exits_with 0 carol wal "$node" --from 1 -o json
	like "$out" '"table":"shared".*"for all"' "she reads the log of node $node"
	unlike "$out" 'secret' 'without what others keep to themselves'
	run carol wal "$node" --group 0 --from 1 -o json
	like "$out" '"table":"namespaces"' 'and hears of namespaces'
	unlike "$out" '"table":"(users|secrets|grants|tokens)"' 'but not of passwords and keys'
done
run d wal 1 --from 1 -o json
like "$out" 'secret of alice' 'an admin reads all of it'

secrets() {
	grep -o '"values":{"v":"secret of [a-z]*' | sed 's/.* //' | xargs
}
for node in 1 2; do
	is "$(d wal $node --from 1 -o json --table notes | secrets)" 'alice bob' \
		"on node $node, a filter on a per-user table has all users' rows"
	is "$(d wal $node --from 1 -o json --table notes@bob | secrets)" bob 'or those of the user that it names'
	background curl -sN -u bob:pw "$(url $node)/v1/api/wal?from=1&table=notes" >"$WORK/notes$node"
	wait_for 60 grep -q 'secret of bob.*}$' "$WORK/notes$node"
	kill $!
	is "$(secrets <"$WORK/notes$node")" bob 'a user gets only his own'
done

# --- rights that end ---

must_write "CREATE USER dan PASSWORD 'pw' ROLE none"
must_write 'GRANT reader ON shop TO dan'
may_listen() {
	[ "$(curl -s -o /dev/null --max-time 1 -w '%{http_code}' -u dan:pw "$(url 1)/v1/api/wal?namespace_id=shop")" = 200 ]
}
holds 'a grant opens the feed of one namespace' until_true 60 may_listen
is "$(curl -s -o /dev/null -w '%{http_code}' -u dan:pw "$(url 1)/v1/api/wal")" 403 'and of no other'
background curl -sN -u dan:pw "$(url 1)/v1/api/wal?namespace_id=shop" >"$WORK/dan"
dan=$!
background curl -sN -u bob:pw "$(url 1)/v1/api/wal" >"$WORK/bob"
bob=$!
holds 'both listen' until_true 60 test -s "$WORK/dan" -a -s "$WORK/bob"
must_write 'REVOKE ON shop FROM dan'
must_write "ALTER USER bob ROLE reader"
holds 'a feed ends with the grant' until_true 60 is_gone "$dan"
like "$(cat "$WORK/dan")" '^event: error' 'and says so'
holds "another with its user's role" until_true 60 is_gone "$bob"

# --- cut anywhere ---

# An entry of many rows, and one of one row.
like "$(ask alice "INSERT INTO shared(mail) WITH RECURSIVE n(i) AS (VALUES(1) UNION ALL SELECT i + 1
	FROM n WHERE i < 30) SELECT 'row ' || i FROM n; DELETE FROM shared WHERE id % 9 = 0")" success \
	'an entry has many rows'
must_write "INSERT INTO shared(mail) VALUES('end')"
run d wal 1 -n 2 -o json
from=$(head -n 1 <<<"$out" | grep -o '"seq":[0-9]*' | head -n 1)
from=${from#*:}
events() { # [CUT SEED]
	perl "$WORK/feed.pl" $((base + 2)) alice "$from" '"end"' "$@"
}
has_points() { # every node has said that it knows such ids
	events >"$WORK/events"
	grep -q "^$from\.2 " "$WORK/events"
}
holds 'each event has an id of its own' until_true 60 has_points
n=$(wc -l <"$WORK/events")
is "$n" 34 'an id that tells no row begins with its entry'
seed=${SEED:-$DEFAULT_SEED}
lost=
for ((i = 1; i < n; i++)); do
	events "$i" "$seed" | cmp -s - "$WORK/events" || lost="$lost $i"
done
is "$lost" '' "a client that is cut behind any event goes on with the next one (SEED=$seed)"

finish
