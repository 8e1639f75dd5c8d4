# Prints the value of a Perl expression over the JSON document on standard input: `j` in lib.sh.
# For anything but JSON it prints "no JSON" and exits with 1. The tests run this thousands of times,
# and JSON::XS takes a quarter of the time of Perl's own JSON::PP.
use JSON::XS;

$_ = eval { JSON::XS->new->utf8->allow_nonref->decode(do { local $/; <STDIN> }) };
if ($@) { print "no JSON: $@"; exit 1 }
our (%N, %G);
if (ref eq 'HASH' && ref $_->{nodes} eq 'ARRAY') {
	%N = map { $_->{id} => $_ } @{ $_->{nodes} };
	for my $n (values %N) {
		($G{ $n->{id} }) = grep { $_->{group} == 1 } @{ $n->{groups} || [] };
	}
}
my $value = eval $ARGV[0];
die $@ if $@;
print $value // 'null';
