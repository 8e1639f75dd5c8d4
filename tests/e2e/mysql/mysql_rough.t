#!/bin/bash
# Rough clients of the MySQL protocol: many that say nothing, packets that lie, one that asks for
# much and takes nothing. The others are served meanwhile.
# Needs: mariadb
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

make_cluster c --nodes 1
set_key 1 limits request_mb 1
run d start all
wait_health healthy || give_up 'the cluster becomes healthy'
port=$((base + 3))
m() {
	mariadb --no-defaults --protocol=tcp -h 127.0.0.1 -P "$port" -u root -N main -e "$1" 2>&1
}
ulimit -n "$(ulimit -Hn)"

cat >"$WORK/rough.pl" <<'PERL'
use strict;
use IO::Socket::INET;
my ($port, $what, $pid) = @ARGV;
$SIG{ALRM} = sub { print "no answer\n"; exit 1 };
alarm 60;
$| = 1;

sub packet {
	my ($s) = @_;
	read($s, my $head, 4) == 4 or return;
	my $n = unpack('V', $head) & 0xffffff;
	read($s, my $body, $n) == $n or return;
	return $body;
}
sub say_to { my ($s, $n, $body) = @_; syswrite $s, pack('V', length($body) | $n << 24) . $body }
sub reach { my $s = IO::Socket::INET->new(PeerAddr => "127.0.0.1:$port") or die $!; packet($s); $s }
sub login {
	my $s = reach();
	say_to($s, 1, pack('VVC x23 Z* C Z* Z*', 0x88209, 1 << 24, 45, 'root', 0, 'main', 'mysql_native_password'));
	die 'no login' unless ord(packet($s)) == 0;
	return $s;
}
sub rss_kib { open my $f, '<', "/proc/$pid/status"; my ($line) = grep { /VmRSS/ } <$f>; $line =~ /(\d+)/; $1 }
# The error's number, or what else there was.
sub answer {
	my $body = packet($_[0]) // return 'closed';
	return ord($body) == 255 ? unpack('v', substr($body, 1, 2)) : 'ok';
}

if ($what eq 'idle') {
	my $before = rss_kib();
	my @held = map { login() } 1 .. 2000;
	my $each = (rss_kib() - $before) / @held;
	my @answers = map { say_to($_, 0, "\x0e"); answer($_) } @held;
	print scalar(grep { $_ eq 'ok' } @answers), ' ', $each < 64 ? 'small' : "$each KiB each", "\n";
} elsif ($what eq 'large') {
	my $s = login();
	syswrite $s, "\xff\xff\xff\x00" . 'x' x 100;
	print answer($s), ' ', answer($s), "\n";
} elsif ($what eq 'order') {
	my $s = login();
	say_to($s, 7, "\x0e");
	print answer($s), ' ', answer($s), "\n";
} elsif ($what eq 'garbage') {
	my $s = reach();
	say_to($s, 1, 'GET / HTTP/1.0');
	print answer($s), ' ', answer($s), "\n";
} elsif ($what eq 'unknown') {
	my $s = login();
	say_to($s, 0, "\x77");
	print answer($s), "\n";
} elsif ($what eq 'killed') {
	my ($s, $other) = (login(), login());
	say_to($s, 0, "\x03SELECT CONNECTION_ID()");
	packet($s) for 1 .. 3;
	my $id = substr(packet($s), 1);
	packet($s);
	say_to($s, 0, "\x03WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n) SELECT COUNT(*) FROM n");
	select undef, undef, undef, 0.3;
	say_to($other, 0, "\x03KILL QUERY $id");
	print answer($other), ' ', answer($s);
	say_to($s, 0, "\x03SELECT SLEEP(0.1)");
	print ' ', answer($s), "\n";
} elsif ($what eq 'greedy') {
	my $s = login();
	say_to($s, 0, "\x03SELECT hex(zeroblob(10000000))");
	print "asked\n";
	sleep 1000;
}
PERL
rough() {
	perl "$WORK/rough.pl" "$port" "$1" "$(pid_of 1)"
}

is "$(rough idle)" '2000 small' '2,000 connections are held and answered, below 64 KiB each'
is "$(rough large)" '1153 closed' 'a packet that says it is too large is refused at its head'
is "$(rough order)" '1156 closed' 'packets out of order end the connection'
is "$(rough garbage)" '1043 closed' 'so does what is no login'
is "$(rough unknown)" 1047 'a command that nobody knows is an error'
is "$(rough killed)" 'ok 1317 ok' 'KILL QUERY ends one statement, not the next as well'

m 'CREATE TABLE t (a INT)' >/dev/null
perl "$WORK/rough.pl" "$port" greedy "$(pid_of 1)" >"$WORK/greedy" &
children+=($!)
wait_for 60 grep -qs asked "$WORK/greedy"
is "$(m 'INSERT INTO t VALUES (1); SELECT COUNT(*) FROM t')" 1 \
	'one that takes nothing of what it asked for does not hold up others'
like "$(m 'SHOW PROCESSLIST')" 'localhost' 'it is listed'
id=$(m 'SHOW PROCESSLIST' | sort -n | head -n 1 | cut -f 1)
is "$(m "KILL $id")" '' 'and can be ended'

# Views that name the one before twice double at each level.
views='CREATE TABLE v0 (a INT)'
for i in {1..15}; do
	views+="; CREATE VIEW v$i AS SELECT x.a FROM v$((i - 1)) x, v$((i - 1)) y"
done
like "$(m "$views")" 'reference too many other views' 'views that double are refused'

finish
