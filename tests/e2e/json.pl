# Prints the value of a Perl expression over the JSON document on standard input: `j` in lib.sh.
#
# The tests run this thousands of times, and loading JSON::PP costs more than most of the commands
# that they check. So it loads no module. It accepts only JSON (RFC 8259) in UTF-8; for anything else
# it prints "no JSON" and exits with 1. true and false become 1 and 0, and null becomes undef.

my %ESCAPED = (b => "\b", f => "\f", n => "\n", r => "\r", t => "\t");

sub expected { die "expected $_[0] at offset ", pos() // 0, "\n" }

sub unescape {
	my ($string) = @_;
	$string =~ s{\\(?:u(d[89ab]..)\\u(d[c-f]..)|u(....)|(.))}{
		defined $1 ? chr(0x10000 + (hex($1) - 0xd800 << 10) + hex($2) - 0xdc00) :
		defined $3 ? chr(hex $3) : $ESCAPED{$4} // $4
	}gie;
	die "a string has half a surrogate pair\n" if $string =~ /[\x{d800}-\x{dfff}]/;
	return $string;
}

# Reads the rest of a string, after its opening quote.
sub string {
	return "$1" if /\G([^"\\\0-\x1f]*)"/gc;
	my $start = pos;
	1 while /\G(?:[^"\\\0-\x1f]+|\\["\\\/bfnrt]|\\u[0-9a-fA-F]{4})/gc;
	/\G"/gc or expected('the end of a string');
	return unescape(substr $_, $start, pos() - $start - 1);
}

sub object {
	my %object;
	return {} if /\G[ \t\r\n]*\}/gc;
	do {
		/\G[ \t\r\n]*"/gc or expected('a key');
		my $key = string();
		/\G[ \t\r\n]*:/gc or expected('a colon');
		$object{$key} = value();
	} while /\G[ \t\r\n]*,/gc;
	/\G[ \t\r\n]*\}/gc or expected('the end of an object');
	return \%object;
}

sub array {
	my @array;
	return [] if /\G[ \t\r\n]*\]/gc;
	do { push @array, value() } while /\G[ \t\r\n]*,/gc;
	/\G[ \t\r\n]*\]/gc or expected('the end of an array');
	return \@array;
}

sub value {
	/\G[ \t\r\n]*(?:(-?(?:0|[1-9][0-9]*)(?:\.[0-9]+)?(?:[eE][-+]?[0-9]+)?)|(["{[]|true|false|null))/gc or
		expected('a value');
	return 0 + $1 if defined $1;
	return $2 eq '"' ? string() : $2 eq '{' ? object() : $2 eq '[' ? array() :
		$2 eq 'true' ? 1 : $2 eq 'false' ? 0 : undef;
}

sub document {
	local $_ = do { local $/; <STDIN> };
	utf8::decode($_) && !/[\x{d800}-\x{dfff}]|[^\0-\x{10ffff}]/ or die "the text is not UTF-8\n";
	my $value = value();
	/\G[ \t\r\n]*\z/gc or expected('the end of the text');
	return $value;
}

$_ = eval { document() };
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
