#!/bin/bash
# Types the commands of docs/operations/tutorial.md against three hosts with sshd, and checks what the page
# promises. Only the hosts' addresses and the directory of the installed alert rules are replaced.
# Needs: root sshd openssl mariadb prometheus
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/e2e/hosts.sh
. "$(dirname "$0")/hosts.sh"

PAGE=$ROOT/docs/operations/tutorial.md
make_hosts 3 ssh
T=$WORK/$BED
C=$WORK/prod

# Each sshd has a mount namespace of its own. There the host gets a private /srv, and the systemd of this
# machine is hidden from it.
for id in 1 2 3; do
	wait_for 60 test -s "$T/ssh/sshd$id.pid"
	sshd=$(<"$T/ssh/sshd$id.pid")
	nsenter -t "$sshd" --mount mount --bind "$T/host$id" /srv || give_up "host $id has its own /srv"
	[ ! -d /run/systemd ] || nsenter -t "$sshd" --mount mount -t tmpfs none /run/systemd ||
		give_up "host $id has its own /run/systemd"
done

d() {
	testbed run timeout -k 10 $((60 * ${E2E_PATIENCE:-1})) drover -c "$C/cluster.ini" "$@"
}

# Types a block of the page, with the directory and the variable that the blocks before it have left.
echo "cd '$WORK'" >"$WORK/session"
type_block() { # NUMBER
	"$ROOT/scripts/examples" --block "$1" "$PAGE" >"$WORK/block" || give_up "the page has block $1"
	sed -i "s,10\.0\.0\.,10.99.0.,g; s,/usr/local/share/drover,$ROOT/ini," "$WORK/block"
	# shellcheck disable=SC2016 # the inner shell expands them
	run testbed run env -u DROVER_CONFIG -u DROVER_AGENT timeout -k 10 $((60 * ${E2E_PATIENCE:-1})) \
		bash -euo pipefail -c '. "$0/session"; . "$0/block"
			{ declare -p host; printf "cd %q; umask %s\n" "$PWD" "$(umask)"; } >"$0/session"' "$WORK"
	[ "$code" = 0 ]
}

step() { # NUMBER NAME
	type_block "$1" || give_up "$2"
	pass "$2"
}

step 1 'the cluster is configured and copied to the hosts'
is "$(cd "$T" && echo host?/drover/droverd host?/drover/ca.key)" \
	'host1/drover/droverd host2/drover/droverd host3/drover/droverd' \
	"each host has the agent, and none the authority's key"

step 2 'the nodes start'
like "$out" '^healthy' 'the status is healthy'
run d status -o json
is "$(j 'scalar grep { $_->{certificate}{tls} } @{$_->{nodes}}')" 3 'all nodes use TLS'

step 3 'the application user is created'
verify_ok 'every node knows the user'
step 4 'the application connects with TLS'
like "$out" $'^2\tcheese$' 'and reads its rows'
run testbed run env MYSQL_PWD="$(<"$C/app.password")" mariadb -h 10.99.0.1 -u app \
	--ssl-ca "$C/keys/ca.crt" --ssl-verify-server-cert main -e 'CREATE TABLE t(x INT)'
is "$code $(grep -o '^ERROR [0-9]*' <<<"$err")" '1 ERROR 1142' 'it cannot write to another namespace'

step 5 'a backup is made and restored'
is "$(grep -Ec 'wool|cheese' <<<"$out")" 2 'the restored namespace has both rows'
holds 'the users are saved too' grep -q app "$C/backups/users.sql"

step 6 'Prometheus starts'
counts_three() {
	type_block 7 && [[ $out = '{} => 3 '* ]]
}
holds 'it scrapes three nodes over HTTPS' until_true 60 counts_three
is "$(grep -c '^<!-- run by: tests/e2e/production_tutorial.t' "$PAGE")" 7 'the page has no further step'

finish
