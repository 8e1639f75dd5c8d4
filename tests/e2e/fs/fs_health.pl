# The oracle of fs_health.t: says what is missing and lost by reading the nodes' chunk files.
#
#   perl fs_health.pl SOURCES COPIES CHUNK-DIRECTORY...
#
# Every file in SOURCES is one chunk. A node has a good copy of it if one of its chunk files is
# readable and has the same bytes after the head. Prints the number of chunks with too few copies, the
# number with none, and the names of the latter.
use strict;
use warnings;

sub contents {
	my ($path) = @_;
	open my $in, '<:raw', $path or return '';
	local $/;
	return scalar(<$in>) // '';
}

my ($sources, $wanted, @nodes) = @ARGV;
my %copies;
for my $node (@nodes) {
	my %has = map { substr($_, 4096) => 1 } grep { length > 4096 } map { contents($_) } glob "$node/[0-9a-f]*/*/*";
	$copies{$_}++ for keys %has;
}
my ($missing, @lost) = (0);
for my $path (sort glob "$sources/*") {
	my $n = $copies{ contents($path) } // 0;
	$missing++ if $n < $wanted;
	push @lost, $path =~ s{.*/}{}r if $n == 0;
}
print join(' ', $missing, scalar @lost, @lost), "\n";
