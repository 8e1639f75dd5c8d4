#!/bin/bash
# init --hosts and up on hosts with a real systemd, and nodes that are added, replaced or joined later.
# Needs: systemd curl mariadb openssl 0.4.0 early
# shellcheck disable=SC2016 # the hosts' shells expand these
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/hosts/systemd_hosts.sh
. "$(dirname "$0")/systemd_hosts.sh"

systemd_hosts 4
C=$WORK/prod
printf 'Host third\nHostName %s\nUser root\n' "$NET.3" >>"$S/config"

serves() { # HOST: HTTPS and MySQL, with a verified certificate
	local password
	password=$(<"$C/keys/app.password")
	curl -fsS --noproxy '*' --max-time 30 --cacert "$C/keys/ca.crt" -u "app:$password" \
		"https://$NET.$1:8001/v1/api/sql" -d '{"sql":"SELECT x FROM t"}' | grep -q wool &&
		MYSQL_PWD=$password timeout 30 mariadb -h "$NET.$1" -u app --ssl-ca "$C/keys/ca.crt" \
			--ssl-verify-server-cert main -e 'SELECT x FROM t' | grep -q wool
}

is_service() { # HOST INSTANCE
	run on_host "$1" "cd /var/lib/drover/$2 && systemctl start droverd@$2 && systemctl is-enabled droverd@$2 &&
		systemctl show -p Type --value droverd@$2 && stat -c %U /proc/\$(cat droverd.pid) &&
		find . -ignore_readdir_race -printf '%u\n' | sort -u"
	is "${out//$'\n'/ }" 'enabled notify drover drover' "$2 is a service of the account drover, which owns all its files"
}

# --- init and up ---

for wrong in '' 'a b' '1,2,3,4,5,6,7,8,9,10'; do
	run_is 2 "--hosts '$wrong' is wrong usage" "$DROVER" init "$C" --hosts "$wrong"
done
run_is 8 'a login without sudo is refused' "$DROVER" init "$C" --hosts "guest@$NET.1"
like "$err" 'allow sudo without a password, or use --dir' 'with the remedies'
run_is 8 'so is a port in use' "$DROVER" init "$C/below" --hosts "$NET.1" --base-port 20
holds 'neither leaves a directory' test ! -e "$C"
on_host 2 'useradd --system --user-group --uid 850 drover'
run_is 0 'init takes root, a login with sudo and an alias' "$DROVER" init "$C" --hosts "$NET.1,ops@$NET.2:22,third"
run d up -t 60s
[ "$code" = 0 ] || give_up 'up installs and starts the nodes'
printed=$out
password=$(<"$C/keys/app.password")
unlike "$out$err" "$password" 'it prints no password'
is "$(stat -c %a "$C/keys/app.password")" 600 'which is in a private file'
run_is 0 'the printed MySQL command works' bash -c "$(sed -n 's/^MySQL: *//p' <<<"$printed") \
	-e \"CREATE TABLE t(x TEXT); INSERT INTO t VALUES('wool')\""
run env no_proxy='*' bash -c "$(sed -n 's/^HTTP: *//p' <<<"$printed")"
like "$out" '"success"' 'so does the HTTP command'
for n in 1 2 3; do
	is_service $n "prod-n$n"
	holds "applications reach n$n" until_true 60 serves $n
done
is "$(on_host 1 'id -u drover') $(on_host 3 'id -u drover')" '850 850' 'new accounts get the uid of an existing one'
pid=$(d shell n2 -- cat droverd.pid)
run_is 0 'up is repeated' d up
is "$(d shell n2 -- cat droverd.pid) $(<"$C/keys/app.password")" "$pid $password" 'and changes nothing'
is "$(d shell n2 -- id -un)" drover 'shell runs as the account'
run d deploy all --dry-run
is "$(grep -c 'already up to date$' <<<"$out")" 3 'deploy finds nothing to do'
run_is 8 'init refuses a host that has the node' "$DROVER" init "$WORK/again/prod" --hosts "ops@$NET.1"

# --- operation ---

certificate() {
	timeout 30 openssl s_client -connect "$NET.2:8001" </dev/null 2>/dev/null | openssl x509
}
is_renewed() {
	[ "$(certificate)" = "$(<"$C/node2/node.crt")" ] && [ "$(certificate)" != "$before" ]
}
before=$(certificate)
run_is 0 'a certificate is renewed' d cert renew n2
holds 'HTTPS follows' until_true 60 is_renewed

cp "$(dirname "$DROVER")/droverd" "$WORK/next" && echo >>"$WORK/next"
DROVER_AGENT=$WORK/next run_is 0 'a node is upgraded through sudo' d upgrade n2 --rolling -t 60s
is_service 2 prod-n2
run d logs n2
like "$out" '^n2  [0-9T:.-]*Z info  main  serving' 'its log is read'

set_key 1 node data /srv/100%
run d deploy n1 --dry-run
like "$code $out$err" '^1 .*a unit cannot name the data directory' 'a path that systemd would misread is refused'
set_key 1 node data /srv/d@ü
run d deploy n1 --dry-run
is "$code $err" '0 ' 'a change of the master agent.ini needs no warning'

pids=$(d shell all -- cat droverd.pid | sort)
on_host 1 'chown root /var/lib/drover/prod-n1/data/group-1*/ns-1.db'
run d restart n1 --rolling
like "$code $err" '^1 .*n1 would not start again.*cannot read and write .*ns-1.db' "root's database file prevents a restart"
on_host 1 'chown -R drover /var/lib/drover/prod-n1'

on_host 2 'sed -i "s|^#mysql_socket = .*|mysql_socket = /tmp/mysql.sock|" /var/lib/drover/prod-n2/agent.ini'
run d restart n2 --rolling
like "$code $err" '^1 .*sandbox .* set mysql_socket = /run/droverd/prod-n2/mysql.sock' 'so does a socket outside the sandbox'
on_host 2 'sed -i "s|/tmp/mysql.sock|/run/droverd/prod-n2/mysql.sock|" /var/lib/drover/prod-n2/agent.ini'

on_host 1 'install -d -o drover /srv/d@ü; sed -i "s|^#data = .*|data = \"/srv/d@ü\" # moved|" /var/lib/drover/prod-n1/agent.ini'
run d restart all --rolling
like "$code $err" '^1 .*nothing was restarted.* the sandbox .* cannot write to /srv/d@ü' 'so does a data directory outside the sandbox'
DROVER_AGENT=$WORK/next run d upgrade all --rolling
like "$code $err" '^1 .*n1 was not changed.* the sandbox' 'which prevents an upgrade too'
is "$(d shell all -- cat droverd.pid | sort)" "$pids" 'all agents keep running'
run_is 0 "a node restarts with a socket in its unit's runtime directory" d restart n2 --rolling
holds 'which other users can reach' until_true 60 on_host 2 \
	'setpriv --reuid 33 --regid 33 --clear-groups test -w /run/droverd/prod-n2/mysql.sock'

on_host 1 'systemctl stop droverd@prod-n1; cd /var/lib/drover/prod-n1; sed -i "/^data = /d" agent.ini; chown -R 777 .'
run d start n1
like "$code ${err//$'\n'/ }" '^1 .*journalctl -u droverd@prod-n1' 'start points to the journal if the unit fails'
on_host 1 'systemctl stop droverd@prod-n1; cd /var/lib/drover/prod-n1; chown -R drover .; echo typo >>agent.ini
	systemctl reset-failed droverd@prod-n1; systemctl start droverd@prod-n1' 2>/dev/null
shows_typo() {
	d logs n1 | tail -n 1 | grep -q 'agent.ini:[0-9]'
}
holds 'the log ends with the reason from the journal' until_true 60 shows_typo

on_host 1 'mv /var/lib/drover/prod-n1/data/* /srv/d@ü'
run_is 0 'deploy repairs the node, and lets the unit write to its data directory' d deploy n1
like "$err" '^n1: agent.ini was edited on its host.*node1/agent.ini' 'it reports the edit on the host'
is "$(d shell n1 -- 'tail -qn 1 agent.ini.2*')" typo 'and keeps a copy'

on_host 3 "systemctl stop droverd@prod-n3; ip address del $NET.3/24 dev eth0; systemctl start --no-block droverd@prod-n3"
holds 'an agent without its address warns, at that journal priority' until_true 60 \
	on_host 3 'journalctl -u droverd@prod-n3 -p 4..4 | grep -q "waiting for this host"'
is "$(on_host 3 'systemctl is-active droverd@prod-n3')" activating 'and is not ready'
on_host 3 "ip address add $NET.3/24 dev eth0"
holds 'it serves once the address is there' until_true 60 serves 3

# --- later nodes ---

run podman rm --force --time 0 host3
boot_host 3
run_is 0 'up installs a host that was replaced' d up -t 60s
is_service 3 prod-n3
is "$(on_host 3 'id -u drover')" 850 'with the uid of the other hosts'
holds 'which serves the data' until_true 60 serves 3

on_host 4 'useradd --system --uid 850 other'
run_is 0 'a node is added' d member add n4 --ssh "ops@$NET.4"
like "$err" 'n4: the account drover has uid [0-9]+ on its host, but 850' 'with a warning, because the uid is taken'
is_service 4 prod-n4
holds 'it serves on the same ports' until_true 60 serves 4
run_is 0 'it is removed' d member remove n4 --yes
is "$(on_host 4 'find /etc/systemd -name "droverd*"')" '' 'with its unit'

# As after installing the packages.
cp "$DROVER" "$(dirname "$DROVER")/droverd" "$ROOT/scripts/droverd@.service" "$WORK/shared"
on_host 4 'cd /mnt/shared; install drover droverd /usr/bin; cp droverd@.service /lib/systemd/system
	install -d -o drover /var/lib/drover/n5'
join="setpriv --reuid drover --regid drover --init-groups droverd --join $NET.1:7001 --token - \
	--dir /var/lib/drover/n5 --peer $NET.4:9091 --rpc $NET.4:7001 --no-start"
read -ra certify < <(d member token | on_host 4 "$join" 2>&1 | sed -n 's/^  drover //p')
d "${certify[@]}" >"$WORK/shared/token"
run_is 0 'a node joins with a token' on_host 4 "$join </mnt/shared/token && systemctl enable --now droverd@n5"
is_service 4 n5
holds 'it serves on the same ports' until_true 60 serves 4
for command in logs 'restart --rolling all --dry-run' 'upgrade --rolling all --dry-run'; do
	read -ra words <<<"$command"
	run d "${words[@]}"
	like "$code $err" '^3 .*the member n5 is left out.*\[node 5\]' "$command names the member that cluster.ini lacks"
done
before=$(on_host 4 'cat /var/lib/drover/n5/node.crt')
run_is 0 'cert renew all' d cert renew all
holds 'includes it' test "$(on_host 4 'cat /var/lib/drover/n5/node.crt')" != "$before"
cp -r "$C" "$WORK/shared"
printf '[node 5]\npeer = %s:9091\nrpc = %s:7001\ncontrol = none\n' "$NET.4" "$NET.4" >>"$WORK/shared/prod/cluster.ini"
run on_host 4 'drover -c /mnt/shared/prod/cluster.ini logs n5'
like "$code $out" 'n5  .* serving clients' 'logs reads the journal on its own machine'

run d sql -e "ALTER USER app PASSWORD 'as-after-a-restore'"
run d up -t 60s
like "$err" 'app.password is not the current password' 'up notices a stale password file'
line=$(sed -n 's/^HTTP: *//p' <<<"$out")
run env no_proxy='*' bash -c "${line/USER:PASSWORD/app:as-after-a-restore}"
like "$out" '"success"' 'and prints a command with placeholders'
run_is 0 'the first user is dropped' d sql -e "DROP USER app"
run_is 0 'up' d up -t 60s
like "$out" '^MySQL: .* -u USER ' 'still says how to connect'
like_without "$(d user list)" admin app 'does not bring it back'

# --- without a quorum ---

run_is 0 'a backup is made' d backup "$WORK/backup/"
on_host 4 'systemctl stop droverd@n5'
run_is 0 'all nodes stop' d stop n1 n2 n3 --yes
for n in 2 3; do
	d shell n$n -- rm -r data
done
run_is 4 'deploy fails if there is no quorum' d deploy all -t $((8 * ${E2E_PATIENCE:-1}))s
run d stop n1 n2 n3 --yes

run_is 8 'init refuses the ports of a stopped cluster' "$DROVER" init "$WORK/second" --hosts "ops@$NET.2"
like "$err" 'port 9091 .* the unit droverd@prod-n2.service starts at boot' 'and names its unit'
for host_node in 2:prod-n2 3:prod-n3; do
	unit=droverd@${host_node#*:}
	on_host "${host_node%:*}" "systemctl disable -q --now $unit; rm -r /etc/systemd/system/$unit.service*; systemctl daemon-reload"
done
on_host 4 'systemctl disable -q droverd@n5'
run_is 0 'until it is retired as the manual says' "$DROVER" init "$WORK/second" --hosts "ops@$NET.2"

# --- cluster.ini written by hand ---

C=$WORK/manual
"$DROVER" init "$C" --nodes 1 --tls --base-port 5000 >/dev/null
sed -i "s/127.0.0.1/$NET.1/; /^\[node 1\]/a control = ssh" "$C/cluster.ini"
run_is 0 'deploy as root, into its home directory' d deploy all -t 60s
is_service 1 manual-n1
run_is 0 'HTTPS has moved to the address of the host' curl -fsS --noproxy '*' --max-time 30 \
	--cacert "$C/keys/ca.crt" "https://$NET.1:5002/health"
run_is 0 'the unit is removed' d deploy all --no-systemd
run_is 0 'and the agent restarted' d restart all --yes
is "$(d shell n1 -- 'stat -c %U /proc/$(cat droverd.pid)')" drover 'still without root'

# --- with THOROUGH=1: cron, a login without sudo, a restore onto a bare host, and a node that release 0.2.0 deployed ---

[ "${THOROUGH:-}" ] || finish

# The hosts have no cron. This crontab keeps the line, and the test runs it.
on_host 1 'echo "[ \$1 = -l ] || cat >/crontab" >/usr/bin/crontab; chmod +x /usr/bin/crontab'
run d deploy all --no-systemd
run_is 0 'a node under cron stops' d stop all --yes
on_host 1 'setsid -f sh -c "$(cut -d " " -f 2- /crontab)"' >/dev/null 2>&1
holds 'its crontab line starts it' wait_health healthy
is "$(d shell n1 -- 'stat -c %U /proc/$(cat droverd.pid)')" drover 'as the account'

C=$WORK/guest
run_is 0 'a login without sudo puts a voter and a replica on one host' \
	"$DROVER" init "$C" --hosts "guest@$NET.3,guest@$NET.3" --replicas 1 --dir nodes
run_is 0 'they start' d up
like "$err" 'it will not start at boot' 'with a warning'

C=$WORK/new
run_is 0 'a new cluster is created' "$DROVER" init "$C" --hosts "ops@$NET.4"
run_is 0 'restore installs it' d restore "$WORK/backup" --yes
run_is 0 'up adds the first user' d up
is_service 4 new-n1
holds 'who reads the data' serves 4

old=$("$ROOT/scripts/released" "$RELEASE") || give_up "release $RELEASE is built"
C=$WORK/old
"$old/drover" init "$C" --nodes 1 --tls --base-port 6000 >/dev/null
sed -i "s/127.0.0.1/$NET.2/; /^\[node 1\]/a control = ssh\ndir = /var/lib/drover/old-n1" "$C/cluster.ini"
DROVER_AGENT=$old/droverd run_is 0 "$RELEASE deploys a node" "$old/drover" -c "$C/cluster.ini" deploy all
must_write 'CREATE TABLE t(x); INSERT INTO t VALUES(7)'
run_is 0 'this version restarts it' d restart all --yes
run_is 0 'and upgrades it' d upgrade all --yes
run_is 0 'and deploys it again' d deploy all
if [ "$RELEASE" = 0.2.0 ]; then # it had no service account
	like "$out" 'it runs as root' 'which leaves its account, with a warning'
	like "$(d shell n1 -- cat agent.ini)" '^http = 127.0.0.1:' 'and its listeners'
	run d stop all --yes
	d shell n1 -- chown -R drover: .
	run_is 0 'it is converted as the manual says' d deploy all
fi
is_service 2 old-n1
holds 'with its data' sql_gives 7 'SELECT x FROM t'

finish
