# Runs tests in parallel, each with its own log and temporary directory.
#
# Unit tests keep a processor busy, while cluster tests mostly wait. So one test per processor always
# runs, and more are started one by one while the processors have time to spare. Overloading them would
# make nodes miss their heartbeats. Tests that wait now can all be busy a moment later, so the upper limit
# has to be low too.
#
# For root each test also gets its own process, network, mount and IPC namespaces: no process, mount or
# shared memory outlives it, and no signal or packet leaves it. Other users' tests share the loopback
# interface and claim their ports (tests/e2e/lib.sh).
package Pool;
use strict;
use warnings;
use File::Path qw(remove_tree);
use File::Temp qw(tempdir);
use List::Util qw(any first max min sum);
use POSIX qw(WNOHANG);
use Time::HiRes qw(sleep time);

my $SAMPLE_SECONDS = 0.5;
my $SPARE_MIN = 0.15;    # the share of processor time that must be unused before another test starts
my $GRACE_SECONDS = 30;    # for a test to clean up after SIGTERM

# Bash, as the first process of the namespace, reaps the orphans. podman keeps its containers' IP addresses in
# /var/lib/cni, where those of a killed test would stay taken.
my @ISOLATE = (qw(setpriv --pdeathsig KILL unshare --pid --fork --mount-proc --kill-child --net --ipc),
	'bash', '-c', 'ip link set lo up && mount -t tmpfs shm /dev/shm && ' .
	'{ [ ! -d /var/lib/cni ] || mount -t tmpfs cni /var/lib/cni; } && "$@"; exit $?', '-');

sub can_isolate {
	return $> == 0 && system('sh', '-c', '"$@" 2>/dev/null', '-', @ISOLATE, 'true') == 0;
}

# The share of processor time that was unused since the last call. Niced work counts as unused.
sub spare_share {
	my ($pool) = @_;
	open my $stat, '<', '/proc/stat' or return 0;
	my (undef, @ticks) = split ' ', <$stat>;
	my ($all, $spare) = (sum(@ticks[0 .. 7]), sum(@ticks[1, 3, 4]));
	my $share = ($spare - $pool->{spare}) / ($all - $pool->{all} || 1);
	@$pool{qw(all spare)} = ($all, $spare);
	return $share;
}

sub conflict {
	my ($one, $other) = map { $_->{needs} } @_;
	return $one->{alone} || $other->{alone} || any { /^lock:/ && $other->{$_} } keys %$one;
}

sub start {
	my ($pool, $test) = @_;
	$test->{log} = "$pool->{logs}/$test->{name}.log";
	$test->{tmp} = tempdir('drover-XXXXXX', TMPDIR => 1);
	chmod 01777, $test->{tmp};    # some tests run servers as other users
	$test->{started} = time;
	my $pid = fork // die "cannot start $test->{name}: $!\n";
	if (!$pid) {
		setpgrp;
		$ENV{TMPDIR} = $test->{tmp};
		open(STDIN, '<', '/dev/null') && open(STDOUT, '>', $test->{log}) && open(STDERR, '>&', \*STDOUT) &&
			exec @{ $pool->{prefix} }, $test->{command};
		print STDERR "cannot run $test->{command}: $!\n";
		POSIX::_exit(127);
	}
	$pool->{running}{$pid} = $test;
}

sub start_next {
	my ($pool) = @_;
	my ($running, $waiting) = @$pool{qw(running waiting)};
	my $next = first { my $i = $_; !any { conflict($waiting->[$i], $_) } values %$running } 0 .. $#$waiting;
	return defined $next && start($pool, splice @$waiting, $next, 1);
}

sub children_cpu {
	return sum((times)[2, 3]);
}

sub reap {
	my ($pool, $finished) = @_;
	my $before = children_cpu();
	my $pid = waitpid -1, WNOHANG;
	my $test = delete $pool->{running}{$pid} or return 0;
	@$test{qw(status seconds cpu)} = ($?, time - $test->{started}, children_cpu() - $before);
	remove_tree($test->{tmp}, { error => \my $ignored }) unless $ENV{E2E_KEEP};
	$finished->($test);
	return 1;
}

# Asks a test to end, and kills it if it does not.
sub stop {
	my ($pid, $test, $why) = @_;
	if (!$test->{stopped}) {
		@$test{qw(stopped stopped_at)} = ($why, time);
		kill TERM => -$pid;
	}
	kill KILL => -$pid if time > $test->{stopped_at} + $GRACE_SECONDS;
}

# Long tests and those that share a lock start first, so that they do not run by themselves at the end.
# The kinds are interleaved, so that unit tests use the time in which clusters wait. Some unit tests are
# left to run beside the last clusters.
sub in_starting_order {
	my @tests = @_;
	my (%count, %seen, %place);
	$count{ $_->{kind} }++ for @tests;
	for my $test (@tests) {
		my ($kind, $needs) = @$test{qw(kind needs)};
		my $rank = $needs->{alone} ? 2 : (any { /^(early|lock:)/ } keys %$needs) ? 0 : 1;
		$place{$test} = $rank + $seen{$kind}++ / $count{$kind} * ($kind eq 'unit' ? 1 : 0.8);
	}
	my @sorted = sort { $place{$a} <=> $place{$b} } @tests;
	return @sorted;
}

# Runs the tests and calls $finished with each, which then has its status, seconds, cpu and log.
# Options: logs (a directory), jobs_min, jobs_max, timeout (seconds per test). Returns false if a
# signal interrupted the run.
sub run {
	my ($tests, $finished, %options) = @_;
	my $pool = { %options, running => {}, all => 0, spare => 0, prefix => [can_isolate() ? @ISOLATE : ()] };
	my ($running, $sampled, $interrupted) = ($pool->{running}, time);
	local @SIG{qw(INT TERM HUP)} = (sub { $interrupted = 1 }) x 3;

	$pool->{waiting} = [in_starting_order(@$tests)];
	my $jobs = $pool->{jobs_min};
	spare_share($pool);
	while (%$running || @{ $pool->{waiting} }) {
		@{ $pool->{waiting} } = () if $interrupted;
		1 while keys %$running < $jobs && start_next($pool);
		if (time > $sampled + $SAMPLE_SECONDS) {
			$sampled = time;
			$jobs = spare_share($pool) > $SPARE_MIN ? min(keys(%$running) + 1, $pool->{jobs_max}) : 0;
			$jobs = max($jobs, $pool->{jobs_min});
		}
		while (my ($pid, $test) = each %$running) {
			stop($pid, $test, 'interrupted') if $interrupted;
			stop($pid, $test, "did not end within $pool->{timeout} s") if time > $test->{started} + $pool->{timeout};
		}
		sleep 0.02 unless reap($pool, $finished);
	}
	return !$interrupted;
}

1;
