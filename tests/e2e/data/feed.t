#!/bin/bash
# The change feed: complete under load while a node is killed, resumed without a gap; what it tells
# makes the tables anew.
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/stress.sh
. "$(dirname "$0")/../stress.sh"

# What the feed's lines in these files add up to: each table's rows as "key<TAB>columns", both JSON
# with sorted names, lines sorted. Repeated changes are told by (seq, n).
from_feed() { # TABLE FILE...
	perl -MJSON::PP -e '
		my $table = shift;
		my $json = JSON::PP->new->utf8->canonical->allow_bignum;
		my (%rows, %seen);
		my @lines = map { $json->decode($_) } grep { /\n\z/ } map { open(my $f, "<", $_) or die; <$f> } @ARGV;
		for my $c (sort { $a->{seq} <=> $b->{seq} || $a->{n} <=> $b->{n} } grep { $_->{n} } @lines) {
			next if $seen{"$c->{seq}/$c->{n}"}++;
			next unless ($c->{table} // "") eq $table;
			my $key = $json->encode($c->{key});
			if ($c->{op} eq "insert") {
				die "twice: $key" if $rows{$key};
				$rows{$key} = $c->{after};
			} else {
				my $row = delete $rows{$key} or die "$c->{op} of what is not there: $key at $c->{seq}";
				next if $c->{op} eq "delete";
				$row = {%$row, %{$c->{after}}};
				my $new = $c->{new_key} // $c->{key};
				my %next = map { $_ => $row->{$_} } keys %$new;
				$rows{$json->encode(\%next)} = $row;
			}
		}
		print map { $json->encode($_) . "\n" } sort { $json->encode($a) cmp $json->encode($b) } values %rows;
	' "$@"
}

# The same of what the cluster holds.
from_table() { # NAMESPACE TABLE
	run d sql -d "$1" -o json --read linearizable -e "SELECT * FROM $2"
	perl -MJSON::PP -e '
		my $json = JSON::PP->new->utf8->canonical->allow_bignum;
		my $rows = $json->decode(join "", <STDIN>);
		print map { "$_\n" } sort map { $json->encode($_) } @$rows;
	' <<<"$out"
}

# Each entry up to the last one has a line: an unfiltered feed leaves none out.
no_hole() { # FILE...
	perl -ne '$seen{$1} = 1 if /\n\z/ && /^\{"seq":(\d+),.*"op":"(?!start|position)/;
		END { my @s = sort { $a <=> $b } keys %seen;
			@s or exit 1;
			for (1 .. $s[-1]) { print("no $_ of $s[-1]\n"), exit 1 unless $seen{$_} } }' "$@"
}

last_seq() { # FILE: of the last whole line
	perl -ne '$s = $1 if /\n\z/ && /^\{"seq":(\d+),/; END { print(defined $s ? $s : 0) }' "$1"
}

committed() {
	run d status -o json
	j 'my $c = 0; for (values %G) { $c = $_->{committed} if $_->{committed} > $c } $c'
}

start_cluster c --nodes 3
must_write 'CREATE NAMESPACE shop'
must_write "CREATE TABLE kinds(id INTEGER PRIMARY KEY, i, r, s TEXT, b BLOB);
	CREATE TABLE pairs(a TEXT, b INT, v, PRIMARY KEY(a, b)) WITHOUT ROWID;
	CREATE TABLE auto(id INTEGER PRIMARY KEY AUTOINCREMENT, v)" -d shop
must_write "INSERT INTO kinds VALUES(1, 9223372036854775807, 0.5, 'a' || char(9, 10, 34, 92, 228, 128512), x'00ff'),
	(2, -1, 1e300, '', x''), (3, NULL, NULL, NULL, NULL), (4, 0, 9e999, CAST(x'ff41' AS TEXT), NULL)" -d shop
must_write "INSERT INTO pairs VALUES('k', 1, 'one'), ('k', 2, 'two')" -d shop
must_write "UPDATE pairs SET b = 20, v = NULL WHERE b = 2; DELETE FROM pairs WHERE b = 1;
	UPDATE kinds SET id = 30, s = 'moved' WHERE id = 3; DELETE FROM kinds WHERE id = 2;
	INSERT INTO auto(v) VALUES(1), (2)" -d shop

line() { # the JSON lines whose text matches
	out=$(grep -E "$1" "$WORK/kinds" | tail -n 1)
}
until_true 60 sql_gives 2 'SELECT count(*) FROM auto' 1 -d shop --read stale || give_up 'node 1 has it'
run_is 0 'the feed of one namespace can be read' d wal 1 -o json --from 1 -d shop
cp "$WORK/out" "$WORK/kinds"
line '"op":"insert".*"table":"kinds"|"table":"kinds","op":"insert"'
is "$(j '$_->{after}{s}{text_hex}')" ff41 'text that is not UTF-8 comes as its bytes'
is "$(j '$_->{after}{r}{real}')" Infinity 'and an infinite number as a word'
line '"table":"kinds".*"moved"'
is "$(j 'join ",", $_->{op}, $_->{before}{id}, $_->{after}{id}, $_->{after}{s}, exists $_->{after}{i} ? 1 : 0')" \
	update,3,30,moved,0 'an update tells the old key, the new one and what has changed'
line '"table":"pairs".*"op":"delete"'
is "$(j 'join ",", $_->{key}{a}, $_->{key}{b}, defined $_->{after} ? 1 : 0')" k,1,0 'a delete the key'
line '"op":"insert".*"id":1,"i"'
is "$(j '$_->{after}{i} . $_->{after}{b}{hex} . length($_->{after}{s})')" '922337203685477580700ff7' \
	'an insert all columns, exactly'
like "$(j '$_->{time}')" '^20[0-9-]+T[0-9:]+\.[0-9]{6}Z$' 'times are RFC 3339 with microseconds'
like "$(grep -c '"op":"ddl"' "$WORK/kinds")" '^[3-9]' 'definitions are there as text'
run d wal 1 -o json --from 1 -d shop -t pairs
is "$(grep -o '"table":"[a-z]*"' <<<"$out" | sort -u)" '"table":"pairs"' '--table shows one table only'
last=$(sed -n 's/^{"seq":\([0-9]*\),.*"op":"insert".*/\1/p' <<<"$out" | head -n 1)
run d wal 1 -o json --from 1 --until "$last"
is "$(last_seq "$WORK/out")" "$last" '--until ends it'
run d wal 1 -o json -d shop -t pairs -n 2
is "$(grep -c . <<<"$out"):$(grep -o '"table":"[a-z]*"' <<<"$out" | sort -u)" '2:"table":"pairs"' \
	'-n counts what is asked for, not what lies between'
for t in pairs auto; do
	if diff <(from_feed $t "$WORK/kinds") <(from_table shop $t) >"$WORK/diff"; then
		pass "what the feed tells of $t is what is there"
	else
		fail "what the feed tells of $t is what is there" "$(head -n 5 "$WORK/diff")"
	fi
done

# Under load, read from node 1 first; that one is killed and comes back.
background "$DROVER" -c "$C/cluster.ini" wal 1 2 3 -o json -f --from 1 >"$WORK/feed1" 2>"$WORK/feed1.err"
feed=$!
start_stress --rate 200 --concurrency 8 --hot-keys 5 --batch 3 --keys 3000 --keep
grows() {
	[ "$(last_seq "$WORK/feed1")" -gt "$1" ]
}
holds 'the feed follows what is written' until_true 60 grows 60
run d kill 1 --yes
at=$(last_seq "$WORK/feed1")
holds 'and goes on with another node when its own is killed' until_true 60 grows $((at + 20))

# The feed's reader is killed too, wherever it is, and goes on from its last whole line.
kill -KILL "$feed"
at=$(last_seq "$WORK/feed1")
run_is 0 'node 1 is started again' d start 1
background "$DROVER" -c "$C/cluster.ini" wal 1 2 3 -o json -f --from "$at" >"$WORK/feed2" 2>"$WORK/feed2.err"
feed=$!
stop_stress 'while the feed is read'
wait_health healthy || fail 'the cluster is healthy again' "$said"
end=$(committed)
reached() {
	[ "$(last_seq "$WORK/feed2")" -ge "$end" ]
}
holds 'the resumed feed comes to the end' until_true 60 reached
kill -INT "$feed"
wait "$feed"
is $? 130 '^C ends it'
out=$(head -n 1 "$WORK/feed2")
is "$(j '"$_->{op} $_->{seq}"')" "start $((at - 1))" 'it told where it began'
holds 'no entry is missing' no_hole "$WORK/feed1" "$WORK/feed2"
run d sql -d stress -o tsv -e "SELECT name FROM sqlite_schema WHERE type = 'table' AND name LIKE 'stress%'"
tables=$(tail -n +2 <<<"$out")
is "$(wc -w <<<"$tables")" 2 'stress left its tables'
for t in $tables; do
	from_feed "$t" "$WORK/feed1" "$WORK/feed2" >"$WORK/told"
	from_table stress "$t" >"$WORK/there"
	if [ -s "$WORK/there" ] && cmp -s "$WORK/told" "$WORK/there"; then
		pass "the feed tells all of $t and nothing else ($(wc -l <"$WORK/there") rows)"
	else
		fail "the feed tells all of $t and nothing else" "$(diff "$WORK/told" "$WORK/there" | head -n 5)"
	fi
done

# A filter that lets nothing through: how far it has come is told all the same.
background "$DROVER" -c "$C/cluster.ini" wal all -o json -f --from 1 -d shop -t nothing >"$WORK/quiet" 2>&1
feed=$!
quiet_reached() {
	[ "$(last_seq "$WORK/quiet")" -ge "$end" ]
}
holds 'a feed with nothing to show tells its position' until_true 60 quiet_reached
kill -INT "$feed"
wait "$feed"

# The cluster stops while a feed is still catching up. A full pipe holds the feed back until then.
mkfifo "$WORK/pipe"
exec {pipe}<>"$WORK/pipe"
background "$DROVER" -c "$C/cluster.ini" wal all -o json -f --from 1 >"$WORK/pipe" 2>"$WORK/behind.err"
feed=$!
read -r -t 60 -u "$pipe" || give_up 'a feed begins'
run_is 0 'the cluster is stopped' d stop all --yes
background cat "$WORK/pipe" >"$WORK/behind"
holds 'a feed that was catching up waits for it' until_true 60 grep -q 'waiting for it' "$WORK/behind.err"
kill -INT "$feed"
wait "$feed"
is $? 130 'until it is interrupted'

# --- what is no longer there is never passed over ---
for n in 1 2 3; do
	set_key "$n" wal keep_entries 0
	set_key "$n" wal keep_mb 1
done
run_is 0 'the cluster keeps little of its log' d start all
wait_health healthy || give_up 'the cluster becomes healthy'
is_cut() {
	must_write "INSERT INTO auto(v) VALUES(hex(randomblob(700000)))" -d shop
	run d status -o json
	[ "$(j '(grep { $G{$_}{first_index} < 20 } 1 .. 3) ? 0 : 1')" = 1 ]
}
until_true 90 is_cut || give_up 'the logs are cut'
run d wal all -o json --from 1
is "$code" 8 'a feed from an entry that is gone is refused'
like "$err" 'from seq 1 on are no longer available.*take a backup' 'and says what to do'
is "$(grep -c '"n":' <<<"$out")" 0 'and told nothing'
run d wal all -o json --from 1 -f
is "$code" 8 'also when it is to follow'
run d wal all --from 1 -n 1
is "$code" 0 'a person is shown the rest'
like "$err" 'no longer in its log' 'with a word on it'
like "$err" 'changes of all [0-9]+ namespaces .*shop.*; -d shows one' 'and on whose changes these are'
run_is 8 'a feed from a time that is gone is refused too' d wal all -o json --from 2001-01-01
run d search wal table:nothing
like "$out" 'older ones are no longer on the nodes' 'a search does not claim to have seen everything'

# --- wrong input ---
run d wal 1 -d nowhere
is "$code" 1 'an unknown namespace fails'
like "$err" "no namespace 'nowhere'" 'by name'
run d wal 1 -d shop --group 0
is "$code" 2 'a namespace of another group is wrong usage'
run d wal 1 -d '#x'
is "$code" 2 'so is a number that is none'
run d wal 1 --until 0
is "$code" 2 'and an end before the beginning'
# The log may be cut to nothing at any moment: the feed is there before what it is to tell.
background d wal 1 -o json -f >/dev/full 2>"$WORK/full.err"
feed=$!
has_ended() {
	must_write "INSERT INTO auto(v) VALUES('something')" -d shop
	is_gone "$feed"
}
holds 'a feed that cannot be written ends' until_true 60 has_ended
wait "$feed"
is $? 1 'with an error'
like "$(cat "$WORK/full.err")" 'No space left' 'that says so'
run d sql -d shop -e 'FLUSH TABLE nowhere'
like "$code $err" '^1 .*no such table: nowhere' 'a table that is not there is not flushed'
run_is 0 'others are' d sql -d shop -e 'FLUSH TABLES pairs, shop.auto'
run d kill 2 --yes
run d wal 2 -o json --from 1
is "$code" 5 'a node that is down cannot be read'

finish
