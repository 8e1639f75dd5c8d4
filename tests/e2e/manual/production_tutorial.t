#!/bin/bash
# Types the commands of docs/operations/tutorial.md against four hosts with sshd and systemd, and checks what
# the page promises. Only the hosts' addresses and the paths on the operator's machine are replaced.
# Needs: systemd openssl mariadb prometheus
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/hosts/systemd_hosts.sh
. "$(dirname "$0")/../hosts/systemd_hosts.sh"
# shellcheck source=tests/e2e/admin/doctor.sh
. "$(dirname "$0")/../admin/doctor.sh"

PAGE=$ROOT/docs/operations/tutorial.md
systemd_hosts 4
C=$WORK/prod
PATH=$(dirname "$DROVER"):$PATH

# Types a block of the page, with the directory and the umask that the blocks before it have left.
echo "cd '$WORK'" >"$WORK/session"
type_block() { # NUMBER
	"$ROOT/scripts/examples" --block "$1" "$PAGE" >"$WORK/block" || give_up "the page has block $1"
	sed -i "s,10\.0\.0\.,$NET.,g; s,verify /mnt,verify $WORK,; s,/usr/local/share/drover,$ROOT/ini,
		s,/media/safe,$WORK/safe," "$WORK/block"
	# shellcheck disable=SC2016 # the inner shell expands them
	run env -u DROVER_CONFIG -u DROVER_AGENT timeout -k 10 $((60 * ${E2E_PATIENCE:-1})) \
		bash -euo pipefail -c '. "$0/session"; . "$0/block"
			{ printf "cd %q; umask %s\n" "$PWD" "$(umask)"; } >"$0/session"' "$WORK"
	[ "$code" = 0 ]
}

step() { # NUMBER NAME
	type_block "$1" || give_up "$2"
	pass "$2"
}

step 1 'the cluster is created'
like "$out" '^healthy' 'the status is healthy'
like "${out##*$'\n'}" ': drover doctor$' 'up ends by pointing to doctor'
is "$(on_host 1 'find /var/lib/drover -name droverd -o -name ca.key')" /var/lib/drover/prod-n1/droverd \
	"a host has the agent, but not the authority's key"
run d status -o json
is "$(j 'scalar grep { $_->{certificate}{tls} } @{$_->{nodes}}')" 3 'all nodes use TLS'

step 2 'the proxy is installed'
step 3 'the operator connects with TLS'
like "$out" $'^2\tcheese$' 'and reads its rows'
MYSQL_PWD=$(<"$C/keys/app.password") run mariadb -u app main -e 'SELECT * FROM products' \
	-S "/proc/$(podman inspect --format '{{.State.Pid}}' host4)/root/run/mysqld/mysqld.sock"
like "$out" $'^2\tcheese$' 'so does the application, through the proxy'

step 4 "the agents write a backup from within their unit's sandbox, and it is verified"
# sshd is no S3 server, but its greeting shows that libcurl was loaded, resolved the name and connected.
AWS_ACCESS_KEY_ID=test AWS_SECRET_ACCESS_KEY=test run d backup enable 's3://bucket/x?endpoint=https://localhost:22'
like "$err" 'wrong version number' 'the sandbox allows outbound HTTPS'

step 5 'Prometheus starts'
counts_three() {
	type_block 6 && [[ $out = '{} => 3 '* ]]
}
holds 'it scrapes three nodes over HTTPS' until_true 60 counts_three

other_disk "$WORK/safe"
type_block 7
like "$out" '^placement +FAILED +n1, n2, n3 share a machine' 'doctor sees that these hosts are containers'
holds 'and accepts everything else' until_true 60 exits_with 0 d doctor --skip alerts,placement
like "$out" '^ready for production' 'in the words of the page'
is "$(grep -c '^<!-- run by: tests/e2e/manual/production_tutorial.t' "$PAGE")" 7 'the page has no further step'

on_host 2 'systemctl disable -q droverd@prod-n2'
# shellcheck disable=SC2016 # the host's shell expands it
on_host 4 'systemctl disable -q "$(cat /var/lib/drover/*/drover-proxy.unit)"'
finds boot=failed 'doctor notices disabled units'
like "$(findings boot nodes | paste -sd ' ')" '^n2 proxy[^ ]*$' 'of a node and a proxy'
follow boot
finds boot=ok 'its commands enable them'
on_host 3 'mv /var/lib/drover/prod-n3 /var/lib/drover/moved'
finds boot=not_checked 'a host that cannot be examined is not reported as ok'

finish
