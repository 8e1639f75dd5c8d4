#!/bin/bash
# drover start recognises a node that takes long to accept a connection, as over a slow link.
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

make_cluster c --nodes 1
rpc=$((base + 1)) proxy=$((base + 20))
sed -i "s/^rpc = 127.0.0.1:$rpc$/rpc = 127.0.0.1:$proxy/" "$C/cluster.ini"
holds 'the command line reaches the node through a proxy' grep -q ":$proxy$" "$C/cluster.ini"

# Holds each connection for a second before it passes anything on.
background perl -MIO::Select -MIO::Socket::INET -e '
	my ($from, $to) = map { "127.0.0.1:$_" } @ARGV;
	my $listener = IO::Socket::INET->new(LocalAddr => $from, Listen => 64, ReuseAddr => 1) or die "listen: $!";
	while (my $client = $listener->accept) {
		next if fork;
		sleep 1;
		my $node = IO::Socket::INET->new($to) or exit;
		my $both = IO::Select->new($client, $node);
		while (my ($ready) = $both->can_read) {
			sysread($ready, my $bytes, 65536) or exit;
			print { $ready == $node ? $client : $node } $bytes;
		}
		exit;
	}' "$proxy" "$rpc"

run_is 0 'the node is started' d start 1
like "$out" '^n1: started' 'and has answered'

finish
