#!/bin/bash
# doctor finds what a new local cluster lacks, and its remedies clear the findings. production_tutorial.t has
# real hosts. THOROUGH=1 adds the findings that take some seconds to appear.
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
unshare_test --mount
# shellcheck source=tests/e2e/admin/doctor.sh
. "$(dirname "$0")/doctor.sh"
export no_proxy=127.0.0.1

run "$DROVER" init "$WORK/four" --nodes 4
like "$code $err" '^0 warning: 4 voters tolerate no more failures than 3' 'init warns of an even number of voters'
run "$DROVER" init "$WORK/three" --nodes 3 --replicas 1
like_without "$out$err" '^Created' voters 'a replica does not count'
make_cluster c --nodes 2
like "$err" 'with 2 voters, the cluster stops if either' 'init warns of two'
run_is 3 'a stopped cluster is not ready' d doctor
like_without "$out" '^backup +not checked +no leader responds' '^[a-z]+ +ok ' 'and passes no check'
run_is 2 'an unknown check is a usage error' d doctor --skip boot,nonsense
must up
like "$err" 'with 2 voters' 'up warns too'

finds 'health=ok voters=failed placement=failed tls=failed accounts=failed clocks=ok versions=ok boot=failed
	backup=failed verification=not_checked keys=failed alerts=failed mysql=warning' 'a new cluster lacks much'
is "$code $(j '$_->{ready} ? 1 : 0')" '3 0' 'and is not ready'
like "$(findings placement detail)" '^n1, n2 share a machine' 'the nodes recognize their common machine'
for n in 1 2; do
	set_key $n listen anonymous_loopback no
done
follow mysql tls
must member add n3
like_without "$out$err" 'n3: added' 'warning: .* voters' 'a third voter needs no warning'
must member demote n3
like "$err" 'with 2 voters' 'a change that leaves two does'
must member promote n3
must backup enable "$WORK/it's here"
finds 'voters=ok tls=ok accounts=ok mysql=ok backup=ok' 'the remedies clear the findings'

# --- accounts ---

must_write "ALTER USER admin PASSWORD 'long-enough'"
finds accounts=warning "an admin's password that works everywhere is reported"
drop=$(findings accounts remedy | grep -o 'DROP USER [^ ]*')
d user add admin@10.0.0.0/8 --role admin --password <<<long-enough >/dev/null || give_up 'the account is added'
must_write "$drop"
finds accounts=ok 'until it is limited to a network'
must user add ann --role reader
finds 'accounts=not_checked keys=not_checked tls=ok' 'a reader cannot check everything' -c "$C/ann.ini"
is "$(findings accounts detail)" 'the user ann is not an admin' 'and is told why'

# --- keys ---

SAFE=$WORK/safe
other_disk "$SAFE"
cp -r "$C/keys" "$WORK/beside"
run d doctor --keys-copy "$WORK/beside"
like "$code $err" '^2 .*same file system' 'a copy on the same disk is refused'
run_is 2 'so is one that does not exist' d doctor --keys-copy "$SAFE/none"
ln -s "$C"/keys/*.key "$SAFE"
finds keys=failed 'links are no copies' --keys-copy "$SAFE"
cp -r "$C/keys" "$SAFE"
sed -i 's/.*/\xef\xbb\xbf&\r/' "$SAFE/keys/admin.key"
finds keys=ok 'a real copy is accepted' --keys-copy "$SAFE"
finds keys=ok 'and remembered'
like_without "$(<"$C/key-copies.json")" seen_us "$(<"$C/keys/backup.key")" 'without the secret'
mkdir "$WORK/moved"
cp -r "$C"/{cluster.ini,keys,key-copies.json} "$WORK/moved"
sed -i '/^\[node /a control = none' "$WORK/moved/cluster.ini"
C=$WORK/moved finds 'keys=failed boot=not_checked' 'but not by a copy of the directory'
must key rotate admin
must backup enable "$WORK/it's new" --key-file "$WORK/new.key"
finds keys=failed 'new keys make the copy stale' --keys-copy "$SAFE"
is "$(findings keys detail | paste -sd ,)" \
	"--keys-copy has no current copy of the admin's key,--keys-copy has no current copy of the backup key" 'they are named'
mv "$WORK/new.key" "$C/keys/backup.key"
cp "$C"/keys/{admin,backup}.key "$SAFE/keys"
finds keys=ok 'single files are compared too' --keys-copy "$SAFE/keys/admin.key" --keys-copy "$SAFE/keys/backup.key"
holds 'without the remaining checks, the exit status is 0' \
	until_true 30 exits_with 0 d doctor --skip placement,boot --skip verification,alerts -o tsv
like "$out" $'^boot\tskipped\t' 'they are listed as skipped'
echo damaged >"$SAFE/keys/ca.key"
finds keys=failed 'a copy that was damaged since is forgotten' --keys-copy "$SAFE"

[ "${THOROUGH:-}" ] || finish

# --- verification, alerts and the nodes' own problems ---

finds verification=failed 'a new backup has not been verified'
follow verification
finds 'verification=ok backup=ok' 'the commands verify it and schedule that'

hook=http://127.0.0.1:$((base + 39))
must alerts enable "$hook/alerts"
finds alerts=warning 'alerts without a heartbeat get a warning'
run d alerts test
finds alerts=failed 'a webhook that is down is a failure'
# shellcheck disable=SC2016 # Perl expands these
background perl -MIO::Socket::INET -e '
	my $server = IO::Socket::INET->new(LocalAddr => shift, Listen => 9, ReuseAddr => 1) or die;
	while (my $client = $server->accept) {
		print $client "HTTP/1.0 204 No Content\r\n\r\n" if <$client>;
		1 while <$client>;
	}' "${hook#http://}"
must alerts enable "$hook/alerts" --heartbeat "$hook/heartbeat"
wait_for 60 exits_with 0 d alerts test
finds alerts=ok 'until it responds'

must fault add n2 clock 1h
must fault add n3 disk-full
finds 'clocks=failed disk=failed' "the nodes' problems reach their checks"
must fault clear
must kill n3 --yes
finds 'health=failed clocks=not_checked disk=not_checked tls=not_checked' 'a dead node is not checked'
follow health
finds 'health=ok clocks=ok disk=ok tls=ok' 'until it is started'

finish
