#!/bin/bash
# Few descriptors: clients get what the agent does not need itself, and none of them ends it.
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

make_cluster c --nodes 1
mysql_port=$((base + 3))

run bash -c 'ulimit -n 64; exec "$@"' - timeout 60 "$DROVERD" -c "$C/node1/agent.ini"
is "$code" 1 'an agent that may open 64 files does not start'
like "$err" 'open file limit is 64, but at least [0-9]+ is required: raise it .*ulimit -n.*LimitNOFILE' \
	'and says how to go on'

run bash -c 'ulimit -n 256; exec "$@"' - timeout 60 "$DROVER" -c "$C/cluster.ini" start all
is "$code" 0 'one that may open 256 does'
wait_health healthy || give_up 'it is healthy'
holds 'its log says how many clients it serves' log_has 1 '[0-9]+ HTTP and [0-9]+ MySQL connections'
pid=$(pid_of 1)
for n in 1 2 3 4 5 6 7 8 9 10; do
	must_write "CREATE NAMESPACE s$n"
	must_write 'CREATE TABLE t(x INTEGER PRIMARY KEY)' -d "s$n"
done

# A hundred clients of MySQL's who stay: what each was greeted with.
background perl -MIO::Socket::INET -e '
	$| = 1;
	my @all;
	for (1 .. 100) {
		my $s = IO::Socket::INET->new(PeerAddr => "127.0.0.1:$ARGV[0]") or next;
		sysread $s, my $said, 512;
		push @all, $s;
		print $said =~ /^....\xff\x10\x04/s ? "refused\n" : $said =~ /^....\x0a/s ? "served\n" : "nothing\n";
	}
	print "done\n";
	sleep 600' "$mysql_port" >"$WORK/clients"
greeted() {
	grep -q 'done' "$WORK/clients"
}
holds 'a hundred clients come' until_true 60 greeted
is "$(sort -u "$WORK/clients" | tr '\n' ' ')" 'done refused served ' \
	'some are served, the others told that there are too many (1040)'
for n in 1 2 3 4 5 6 7 8 9 10; do
	must_write "INSERT INTO t VALUES($n)" -d "s$n"
	sql 'SELECT count(*) FROM t' -d "s$n"
	is "$value" 1 "namespace s$n is written and read meanwhile"
done
is "$(pid_of 1)" "$pid" 'the agent lives'
unlike "$(cat "$C/node1/droverd.log")" 'Too many open files|unable to open' 'and never lacked a file'
run_is 0 'the end' d stop all --yes

finish
