#!/bin/bash
# Types the runbooks for a small third voter and for upgrading the operating system, on hosts with sshd and
# systemd, while a client writes through a proxy. The upgrade installs Debian 13's SQLite.
# Needs: long systemd sqlites curl mariadb
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/hosts/systemd_hosts.sh
. "$(dirname "$0")/../hosts/systemd_hosts.sh"
# shellcheck source=tests/e2e/proxy/proxy_watch.sh
. "$(dirname "$0")/../proxy/proxy_watch.sh"
# shellcheck source=tests/e2e/admin/doctor.sh
. "$(dirname "$0")/../admin/doctor.sh"

[[ $(pkg-config --modversion sqlite3) = 3.40.* ]] || skip_all "the system's SQLite is not Debian 12's"
library=$("$ROOT/scripts/sqlite-library" debian13) || give_up "Debian 13's library is fetched"
LASTING_DISKS=1 systemd_hosts 3
cp "$library/libsqlite3.so.0" "$WORK/shared"
base=$(free_base) || give_up 'no free ports'

# Types the first block with this text, for a node other than n1 if one is given.
types() { # TEXT [NODE]
	local number=0 block=
	until [[ $block = *"$1"* ]]; do
		number=$((number + 1))
		block=$("$ROOT/scripts/examples" --block $number "$ROOT/docs/operations/runbooks.md") ||
			give_up "the runbooks have '$1'"
	done
	block=${block//10.0.0./$NET.}
	exits_with 0 env -C "$C" -u DROVER_AGENT PATH="$(dirname "$DROVER"):$PATH" \
		timeout $((120 * ${E2E_PATIENCE:-1})) bash -ec "${block//n1/${2:-n1}}"
}

power() { # ARGUMENT...: of podman
	exits_with 0 podman "$@" || give_up "podman $*"
}

servers_lead() {
	run d status -o json
	[ "$(j 'scalar grep { $_->{role} eq "leader" } map { @{$N{$_}{groups} // []} } 1, 2')" = 2 ]
}

# --- two servers and a small third voter ---

C=$WORK types '--priority 0' || give_up 'the cluster is created'
C=$WORK/prod
must_write 'DROP USER app'
add_proxy proxy
start_proxy
sees 'n1=ready n2=ready n3=down' 'the proxy uses only the servers'
holds 'which lead all groups' until_true 60 servers_lead
must_write 'CREATE TABLE prices(x REAL); CREATE INDEX rounded ON prices(round(x, 2))'

# One connection, which ends at its first error.
for ((i = 0; i < 20000; i++)); do
	[ ! -e "$WORK/enough" ] || break
	echo 'INSERT INTO prices VALUES(2.675); SELECT 1;'
	sleep 0.2
done | mariadb --no-defaults --protocol=tcp --skip-ssl --skip-reconnect -h 127.0.0.1 -P $((base + 38)) -N -n \
	-u app -papp-password main >"$WORK/written" 2>&1 &
writer=$!
children+=("$writer")

must transfer n3
serves 'clients are served while the small voter leads'
must member set n3 --zone small # ends the transfer's hold
holds 'it hands the groups back' until_true 60 servers_lead
for n in 1 2 3; do
	[ $n = 3 ] || wait_for 60 exits_with 0 d transfer n$n
	power stop --time 0 host$n
	serves "clients are served without host $n"
	holds 'and a server leads' until_true 60 servers_lead
	[ $n != 3 ] || finds 'health=failed boot=not_checked disk=not_checked' 'doctor cannot check a dead host'
	power start host$n
	holds 'the node returns with its host' wait_health healthy
done

# --- upgrading the operating system ---

for n in 1 2 3; do
	holds "n$n is stopped" until_true 60 types 'drover stop' n$n
	on_host $n 'install /mnt/shared/libsqlite3.so.0 /usr/lib/*/libsqlite3.so.0.*' || give_up 'SQLite is upgraded'
	if [ $n = 1 ]; then
		on_host 1 'sed -i s/libmbedtls.so/libremoved.so/ /var/lib/drover/prod-n1/droverd'
		types 'droverd --check'
		like "$code $out$err" '^127 .*libremoved' 'the check finds a library that the new system lacks'
		run_is 0 'another agent is installed' d upgrade n1
	fi
	holds 'its agent can start' types 'droverd --check' n$n
	power restart --time 60 host$n
	holds 'the cluster is healthy after the reboot' types 'until drover status'
	[ $n != 1 ] || finds versions=warning 'doctor notices the unfinished upgrade'
done
touch "$WORK/enough"
holds 'the client has kept its connection, without an error' wait "$writer"
holds 'the nodes have the same data' types 'drover verify'
finds 'health=ok versions=ok boot=ok' 'doctor finds the upgrade complete'
written=$(wc -l <"$WORK/written")
holds "the client has written ($written rows)" test "$written" -gt 0
holds "the index has each row once, with the new SQLite's rounding" \
	sql_gives "$written" 'SELECT count(*) FROM prices INDEXED BY rounded WHERE round(x, 2) = 2.67' --read linearizable

power stop --time 0 host1 host3
holds 'one server alone has no quorum' wait_health no_quorum
power start host3
wait_for 60 servers_lead
sees 'n1=down n2=ready n3=down' 'until the small voter returns'
serves 'and clients are served again'

finish
