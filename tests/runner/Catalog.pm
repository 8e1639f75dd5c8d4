# Finds the tests and what each one needs.
#
# A test is a program that prints TAP: a unit test, or a script in tests/sim, tests/fuzz or tests/e2e. It
# declares its needs in comment lines that begin with "Needs:"; tests/needs defines the names. An
# unknown name or selection is an error, so that a typing mistake cannot leave a test out.
#
# An end-to-end test is in `make check` only if tests/quick lists it, so that new tests do not slow it down.
package Catalog;
use strict;
use warnings;
use Changes;

my $build = $ENV{B} || 'build/release';

sub lines_of {
	my ($path) = @_;
	open my $file, '<', $path or die "cannot read $path: $!\n";
	return <$file>;
}

# The words of each line that is neither empty nor a comment.
sub rows_of {
	my ($path) = @_;
	return map { [split] } grep { !/^\s*(#|$)/ } lines_of($path);
}

my %meaning;
for (rows_of('tests/needs')) {
	my ($name, @words) = @$_;
	push @{ $meaning{$name} }, @words;
}
my %quick = map { $_->[0] => 1 } rows_of('tests/quick');
my %single_threaded = map { $_->[0] => 1 } rows_of('tests/single_threaded');

sub expand {
	my ($need, $source) = @_;
	return map { expand($_, $source) } @{ $meaning{$need} } if $meaning{$need};
	return "make:$build/$need" if $need =~ m{^e2e/};
	return $need =~ s/\$B/$build/r if $need =~ /^(full|long|sampled|root|alone|early|(apt|make|lock):.+)$/;
	die "$source needs \"$need\", which tests/needs does not define\n";
}

sub describe {
	my ($source) = @_;
	my ($kind, $name) = $source =~ m{^tests/(\w+)/(?:\w+/)?(.+)\.[ct]$};
	my $command = $kind eq 'unit' ? "$build/unit/$name" : $source;
	my @needs = ('always', map { m{^(?:#| \*) Needs: (.*?)(?: \*/)?$} ? split ' ', $1 : () } lines_of($source));
	push @needs, "make:$command" if $kind eq 'unit';
	push @needs, "make:$build/sim/sim" if $kind eq 'sim';
	push @needs, 'make:all' if $kind eq 'e2e';
	return {
		kind => $kind,
		name => $name,
		source => $source,
		command => $command,
		needs => { map { $_ => 1 } map { expand($_, $source) } @needs },
	};
}

sub is_in {
	my ($test, $selection) = @_;
	return $test->{name} eq $selection if $test->{needs}{long};
	return 1 if $selection eq 'full';
	return !$test->{needs}{full} if $selection eq 'small';
	return is_in($test, 'small') && ($test->{kind} ne 'e2e' || $quick{ $test->{name} }) if $selection eq 'quick';
	return !is_in($test, 'quick') || $test->{needs}{sampled} if $selection eq 'rest';
	return $test->{kind} eq 'unit' && Changes::affect($test->{source}) if $selection eq 'changed';
	return $test->{kind} =~ /unit|sim/ && !$single_threaded{ $test->{name} } if $selection eq 'threaded';
	return $test->{kind} eq $selection || $test->{name} eq $selection;
}

# Logs and programs are named after their tests, whatever their subjects.
sub check_names {
	my %sources;
	for my $test (@_) {
		my $first = $sources{"$test->{kind}/$test->{name}"} //= $test->{source};
		die "$first and $test->{source} have the same name\n" if $first ne $test->{source};
	}
}

sub check_quick_list {
	my %by_name = map { $_->{name} => $_ } @_;
	for my $name (sort keys %quick) {
		die "tests/quick lists \"$name\", which is no test\n" unless $by_name{$name};
		die "tests/quick lists \"$name\", but its needs keep it out of 'make check'; see tests/needs\n"
			unless is_in($by_name{$name}, 'quick');
	}
}

# The tests that any of the selections names.
sub select_tests {
	my @selections = map { s{.*/}{}r =~ s/\.[ct]$//r } @_;
	my @all = sort { $a->{kind} cmp $b->{kind} || $a->{name} cmp $b->{name} }
		map { describe($_) } glob 'tests/e2e/{,*/}*.t tests/{fuzz,sim}/*.t tests/unit/{,*/}test_*.c';
	check_names(@all);
	check_quick_list(@all);
	for my $selection (@selections) {
		next if $selection eq 'changed' || grep { is_in($_, $selection) } @all;
		my @similar = grep { index($_, $selection) >= 0 } map { $_->{name} } @all;
		die "there is no test \"$selection\"; ",
			@similar ? "perhaps @similar\n" : "'scripts/check --list full' names them all\n";
	}
	return grep { my $test = $_; grep { is_in($test, $_) } @selections } @all;
}

# What follows "PREFIX:" in the needs of these tests, each once.
sub needed {
	my ($prefix, @tests) = @_;
	my %found = map { /^$prefix:(.*)/ ? ($1 => 1) : () } map { keys %{ $_->{needs} } } @tests;
	my @sorted = sort keys %found;
	return @sorted;
}

1;
