#!/bin/bash
# What a browser shows at a node's HTTP address: the cluster as it is, live, as far as the visitor may
# see it.
# Needs: chromium curl
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

start_cluster c --nodes 3
url=http://127.0.0.1:$((base + 2))/

# A browser that is told over a pipe what to do: it opens a page and writes down again and again what
# stands there, and what the browser itself complains of.
cat >"$WORK/browse" <<'PERL'
use strict;
use JSON::PP;
use POSIX;
my ($url, $seen, $complaints, @browser) = @ARGV;
pipe(my $its_in, my $to) && pipe(my $from, my $its_out) or die;
if (!fork) {
	my ($in, $out) = map { POSIX::fcntl($_, F_DUPFD, 10) } $its_in, $its_out;
	POSIX::dup2($in, 3);
	POSIX::dup2($out, 4);
	exec @browser;
}
close $its_in;
close $its_out;
$to->autoflush;
my $n = 0;
sub tell_browser {
	my ($method, $params, $session) = @_;
	print $to encode_json({id => ++$n, method => $method, params => $params,
		$session ? (sessionId => $session) : ()}), "\0";
	local $/ = "\0";
	while (my $line = <$from>) {
		chop $line;
		my $said = decode_json($line);
		if (($said->{method} // '') =~ /entryAdded|exceptionThrown/) {
			open my $f, '>>', $complaints;
			print $f "$line\n";
		}
		return $said->{result} if ($said->{id} // 0) == $n;
	}
	exit;
}
my $target = tell_browser('Target.createTarget', {url => 'about:blank'})->{targetId};
my $session = tell_browser('Target.attachToTarget', {targetId => $target, flatten => JSON::PP::true})->{sessionId};
tell_browser("$_.enable", {}, $session) for 'Log', 'Runtime', 'Page';
tell_browser('Page.navigate', {url => $url}, $session);
while (1) {
	my $text = tell_browser('Runtime.evaluate', {expression => 'document.body.innerText'}, $session);
	open my $f, '>:utf8', "$seen.new";
	print $f $text->{result}{value} // '';
	close $f;
	rename "$seen.new", $seen;
	select undef, undef, undef, 0.1;
}
PERL
touch "$WORK/complaints"
background perl "$WORK/browse" "$url" "$WORK/seen" "$WORK/complaints" chromium --headless --no-sandbox \
	--disable-gpu --disable-dev-shm-usage --remote-debugging-pipe --user-data-dir="$WORK/chromium" \
	2>"$WORK/browser.err"
shows() {
	grep -Eq -- "$1" "$WORK/seen" 2>/dev/null
}
holds 'a browser shows the cluster' until_true 60 shows 'Healthy: all nodes are up'
holds 'with all members' until_true 60 shows '^n3.*(leader|follower)'
run_is 0 'a node is killed' d kill 3 --yes
holds 'which the page tells by itself' until_true 60 shows '1 of 3 nodes is down'
holds 'of that node' shows '^n3.*down'
run_is 0 'the one it came from is killed' d kill 1 --yes
holds 'and the page does not pretend to be of now' until_true 60 shows 'is not responding'
is "$(grep -v ERR_CONNECTION_REFUSED "$WORK/complaints")" '' 'the browser has nothing to complain of'
run_is 0 'they come back' d start 1,3
wait_health healthy || give_up 'all is well again'

# --- who may see what ---

page() { # PATH [FLAG...]
	local path=$1
	shift
	curl -s -i -H 'Accept: text/html,*/*' "$@" "$url$path"
}
like "$(curl -s "$url")" '^\{"status":"error".*"NOT_FOUND"' 'who asks for no page gets none'
like "$(page '')" "Content-Security-Policy: default-src 'none'" 'it may load nothing'
stranger=(-H 'X-Forwarded-For: 192.0.2.1')
run page '' "${stranger[@]}"
like "$out" 'HTTP/1.1 200.*' 'a stranger gets a page, too'
like "$out" 'This node is healthy.*Log in' 'which tells as much as /health, and how to see more'
unlike "$out" 'n2' 'and not who the members are'
like "$(page '?login=yes' "${stranger[@]}")" 'WWW-Authenticate: Basic' 'there he is asked who he is'
must_write "CREATE USER \"<b>eve\" PASSWORD 'p' ROLE reader"
logged_in() {
	run page '' "${stranger[@]}" -u '<b>eve:p'
	grep -q 'n2' "$WORK/out"
}
holds 'somebody with a password sees them' until_true 60 logged_in
like "$out" 'curl -u &#60;b&#62;eve http' 'and how to go on under his name'
like_without "$(page '' "${stranger[@]}" -u '<b>eve:wrong')" '^HTTP/1.1 (200|401)' 'n2' 'a wrong one shows nothing'
finish
