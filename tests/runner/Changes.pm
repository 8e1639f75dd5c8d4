# Finds the unit tests that the changes since commit $SINCE concern.
#
# A module is a directory such as agent/store or console/data/undo, or the loose files that begin with the same
# word, such as common/buf.[ch]. It has changed if one of its files has, or a header that they include, even
# indirectly. A test belongs to each module of which it, or a shared part of the tests, includes a header.
#
# If the changes cannot be known, because SINCE is empty or git lacks that commit, they concern every test.
package Changes;
use strict;
use warnings;
use List::Util 'any';

sub git {
	my @arguments = @_;
	open my $output, '-|', 'git', @arguments or return;
	chomp(my @lines = <$output>);
	return close $output ? \@lines : undef;
}

# Undefined if they cannot be known.
sub changed_files {
	return unless $ENV{SINCE};
	my $differing = git(qw(diff --name-only --no-renames), $ENV{SINCE}, '--') or return;
	my $untracked = git(qw(ls-files --others --exclude-standard)) or return;
	return [@$differing, @$untracked];
}

sub includes_of {
	my ($path) = @_;
	open my $file, '<', $path or die "cannot read $path: $!\n";
	return map { /^#include "(.+)"/ } <$file>;
}

sub module_of {
	my ($path) = @_;
	return $path =~ m{^((?:agent|common(?:/mysql(?=/\w+/))?|console(?:/\w+(?=/\w+/))?)/[^/._]+)} ? $1 : ();
}

# The files that can be reached from these along the edges, as a set.
sub closure {
	my ($edges, @waiting) = @_;
	my %reached;
	while (my $path = pop @waiting) {
		push @waiting, @{ $edges->{$path} // [] } unless $reached{$path}++;
	}
	return \%reached;
}

sub survey {
	my $files = changed_files() or return { all => 1 };
	my (%includers, %test_parts);
	my $visit = sub {
		my ($stem) = /^(.+)[.][ch]$/ or return;
		my ($path, @included) = ($_, includes_of($_));
		push @{ $includers{$_} }, $path for @included;
		$test_parts{$path} = [@included, "$stem.c"] if $path =~ m{^tests/};
	};
	require File::Find; # only now: scripts/check --packages must work before the package perl is installed
	File::Find::find({ wanted => $visit, no_chdir => 1 }, grep { -d } qw(agent common console tests/unit));
	my $changed = closure(\%includers, @$files);
	return { files => $changed, modules => { map { $_ => 1 } map { module_of($_) } keys %$changed },
		test_parts => \%test_parts };
}

my $survey;

sub affect {
	my ($test_source) = @_;
	$survey //= survey();
	return 1 if $survey->{all};
	my @used = keys %{ closure($survey->{test_parts}, $test_source) };
	return any { $survey->{files}{$_} || any { $survey->{modules}{$_} } module_of($_) } @used;
}

1;
