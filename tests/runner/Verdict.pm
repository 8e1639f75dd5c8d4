# Decides from a finished test's log and exit status whether it passed.
#
# A test passes only if it exits with 0, keeps its plan, and has at least one check and no failed one.
# With CI set a skip is a failure too, unless tests/allowed_skips lists it.
#
# A check with TAP's directive "# TODO REASON" is an expected failure. It must fail and have a reason.
package Verdict;
use strict;
use warnings;
use Catalog;
use TAP::Parser;

sub is_allowed {
	my ($test, $skip) = @_;
	return grep {
		my ($name, $text, $reason) = split / \| /;
		$reason && $name eq $test->{name} && index($skip, $text) >= 0
	} grep { !/^#/ } Catalog::lines_of('tests/allowed_skips');
}

# Records a skip, for the summary or as a problem.
sub skip {
	my ($test, $why) = @_;
	if ($ENV{CI} && $ENV{CI} ne 'false' && !is_allowed($test, $why)) {
		push @{ $test->{problems} }, "skipped, but not listed in tests/allowed_skips: $why";
	} else {
		push @{ $test->{skips} }, $why;
	}
}

# Records an expected failure, for the summary or as a problem.
sub expect_failure {
	my ($test, $line) = @_;
	if ($line->is_actual_ok) {
		push @{ $test->{problems} }, 'an expected failure passes; remove its mark: ' . $line->raw;
	} elsif (!length $line->explanation) {
		push @{ $test->{problems} }, 'an expected failure has no reason: ' . $line->raw;
	} else {
		push @{ $test->{known_faults} }, ($line->description =~ s/^- //r) . ' (' . $line->explanation . ')';
	}
}

# Sets the test's checks (a count), and its skips, known_faults and problems (lists of lines).
sub judge {
	my ($test) = @_;
	my $parser = TAP::Parser->new({ tap => join('', Catalog::lines_of($test->{log})) . "\n" });
	my $problems = $test->{problems} = [];
	while (my $line = $parser->next) {
		# cmocka 1.1.5 reports a skipped check as "not ok".
		if ($line->is_test && $line->has_skip) {
			skip($test, $line->raw =~ s/^(not )?ok /check /r);
		} elsif ($line->is_test && $line->has_todo) {
			expect_failure($test, $line);
		} elsif ($line->is_bailout || $line->is_test && !$line->is_actual_ok) {
			push @$problems, $line->raw;
		}
	}
	$test->{checks} = $parser->tests_run;
	if ($parser->skip_all && $parser->skip_all ne '(no reason given)') {
		skip($test, $parser->skip_all);
	} elsif (!$test->{checks}) {
		push @$problems, 'no check was run';
	}
	push @$problems, $parser->parse_errors, $test->{stopped} // ();
	my ($signal, $code) = ($test->{status} & 127, $test->{status} >> 8);
	push @$problems, $signal ? "killed by signal $signal" : "exit code $code" if $test->{status};
}

1;
