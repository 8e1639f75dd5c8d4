#!/bin/bash
# A connection that breaks in the middle of an upload leaves nothing half done behind.
# Needs: sshd
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/hosts/ssh.sh
. "$(dirname "$0")/ssh.sh"

port=$(free_base)
make_cluster one --nodes 1
start_sshd main "$port"
know $((port + 1))

# Passes on what comes, and closes both ends after so many bytes from the client.
background perl -MIO::Socket::INET -MIO::Select -e '
	my ($from, $to, $most) = @ARGV;
	my $l = IO::Socket::INET->new(LocalAddr => "127.0.0.1:$from", Listen => 9, ReuseAddr => 1) or die;
	while (my $c = $l->accept) {
		my $s = IO::Socket::INET->new("127.0.0.1:$to") or die;
		my ($n, $both) = (0, IO::Select->new($c, $s));
		PASS: while (1) {
			for my $r ($both->can_read) {
				my $w = $r == $c ? $s : $c;
				sysread($r, my $part, 65536) or last PASS;
				$n += length $part if $r == $c;
				last PASS if $n > $most;
				while (length $part) {
					my $took = syswrite($w, $part) or last PASS;
					substr($part, 0, $took, "");
				}
			}
		}
		close $c;
		close $s;
	}' $((port + 1)) "$port" 1000000
wait_for 60 can_connect 127.0.0.1 $((port + 1))

put_far 1 "127.0.0.1:$((port + 1))"
run_is 5 'a broken upload is a failure' d deploy n1 --no-start
like "$err" 'ssh to 127.0.0.1: ' 'that tells where'
is "$(find "$FAR/node1" -name droverd)" '' 'there is no program with half its bytes'

know "$port"
sed -i "s/^ssh = .*/ssh = 127.0.0.1:$port/" "$C/cluster.ini"
run_is 0 'the next one does it' d deploy n1
holds 'whole' cmp "$DROVERD" "$FAR/node1/droverd"

# Two administrators. The program of one is tried for as long as it takes to look at the other.
cat >"$WORK/slow" <<END
#!/bin/sh
until [ -e $WORK/go ]; do sleep 0.1; done
exec $DROVERD "\$@"
END
chmod +x "$WORK/slow"
is_tried() {
	[ -e "$FAR/node1/droverd.next" ]
}
begin_slow() {
	rm -f "$WORK/go"
	echo '# another one' >>"$WORK/slow"
	DROVER_AGENT=$WORK/slow background "$DROVER" -c "$C/cluster.ini" deploy n1 --no-start >/dev/null
	slow=$!
	until_true 60 is_tried || give_up 'a program is tried'
}
begin_slow
run_is 8 'while one deploys another is refused' d deploy n1 --no-start
like "$err" "$(id -un)@$(hostname), process $slow, has been changing nodes since 2" 'and told who it is'
run_is 8 'he cannot upgrade either' d upgrade n1 --yes
run_is 8 'nor restart' d restart n1 --yes
touch "$WORK/go"
holds 'the first one comes to his end' wait "$slow"
begin_slow
kill -KILL "$slow"
wait "$slow" 2>/dev/null
touch "$WORK/go"
run_is 0 'who is gone holds up nobody' d deploy n1 --no-start
holds 'whole' cmp "$DROVERD" "$FAR/node1/droverd"

# A connection whose end the host has not noticed: the shell at its end lives on.
hold() { # SECONDS_AGO WHO
	local at=$(($(date +%s) - $1))
	echo "$$ 0123456789abcdef $at $at $2" >"$FAR/node1/droverd.admin"
}
hold 500 'mona@elsewhere, process 1'
run_is 8 'who may still be at work is waited for' d deploy n1 --no-start
like "$err" 'mona@elsewhere, process 1, has been' 'and named'
hold 601 'mona@elsewhere, process 1'
run_is 0 'but not for ever' d deploy n1 --no-start
hold 1 "$(id -un)@$(hostname), process $slow"
run_is 0 'nor is one of this machine that has ended' d deploy n1 --no-start

# An upgrade that breaks leaves the agent running and its program as it is.
know $((port + 1))
sed -i "s/^ssh = .*/ssh = 127.0.0.1:$((port + 1))/" "$C/cluster.ini"
pid=$(cat "$FAR/node1/droverd.pid")
before=$(stat -c %i "$FAR/node1/droverd")
cp "$DROVERD" "$WORK/newer"
echo >>"$WORK/newer"
export DROVER_AGENT=$WORK/newer
run_is 5 'a broken upgrade is a failure' d upgrade n1 --yes
is "$(stat -c %i "$FAR/node1/droverd") $(cat "$FAR/node1/droverd.pid")" "$before $pid" \
	'that changes nothing'
holds 'the agent runs' kill -0 "$pid"

# A server that lets people in, but no files.
port=$(free_base)
start_sshd fileless "$port" 'Subsystem other internal-sftp'
know "$port"
sed -i "s/^ssh = .*/ssh = 127.0.0.1:$port/" "$C/cluster.ini"
run_is 5 'a server without SFTP gets no upgrade' d upgrade n1 --yes
like "$err" "SFTP is not available; is 'Subsystem sftp' in its sshd_config" 'and is told what it lacks'

finish
