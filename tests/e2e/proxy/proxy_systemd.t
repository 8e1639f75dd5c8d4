#!/bin/bash
# A proxy under a real systemd, installed through sudo on the host of a node.
# Needs: long systemd mariadb pymysql
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/hosts/systemd_hosts.sh
. "$(dirname "$0")/../hosts/systemd_hosts.sh"
# shellcheck source=tests/e2e/proxy/proxy_install.sh
. "$(dirname "$0")/proxy_install.sh"

systemd_hosts 1
C=$WORK/shop unit=drover-proxy@shop-p dir=/var/lib/drover/shop-p
exits_with 0 "$DROVER" init "$C" --hosts "root@$NET.1" || give_up 'the cluster is created'
must up
add_web_user

find_host() {
	local init
	init=$(podman inspect --format '{{.State.Pid}}' host1)
	enter=(nsenter --net --target "$init")
	root=/proc/$init/root
	socket=$root/run/mysqld/mysqld.sock
}
property() { # NAME
	on_host 1 "systemctl show -p $1 --value $unit"
}
traces() {
	on_host 1 "find /etc/systemd /var/lib/drover -name '*shop-p*'; systemctl list-units --all --no-legend 'drover-proxy*'"
}
find_host

on_host 1 'mkdir /run/other'
run d proxy install "ops@$NET.1" --name p --socket /run/other/mysql.sock
like "$code $err" '^1 .*cannot listen on /run/other/mysql.sock' "another server's directory is not taken over"
is "$(traces)" '' 'and nothing is left'
run d proxy install "guest@$NET.1" --name p
like "$code $err" '^8 .*allow sudo' 'a login without sudo is told what to do'

run_is 0 'proxy install' d proxy install "ops@$NET.1" --name p
like "$out" 'serving, systemd runs it$' 'uses systemd'
pid=$(property MainPID)
is "$(on_host 1 "stat -c %U /proc/$pid")" drover 'and the service account'
like "$(on_host 1 "cat /proc/$pid/mounts")" '^tmpfs /var/lib/drover tmpfs ro' "the node's directory is hidden"

start_load 3306
run_is 0 'a socket is added' d proxy install "ops@$NET.1" --socket /run/mysqld/mysqld.sock
holds 'and serves' serves "$socket"
pid=$(property MainPID)
run_is 0 'systemctl reload' on_host 1 "systemctl reload $unit"
like_without "$(property MainPID)" "^$(<"$root$dir/proxy.pid")\$" "^$pid\$" 'changes the main process'
pid=$(property MainPID)
mv "$root$dir/cluster.ini"{,.away}
run_is 1 'a reload that fails says so' on_host 1 "systemctl reload $unit"
is "$(property MainPID) $(property ActiveState)" "$pid active" 'and changes nothing'
mv "$root$dir/cluster.ini"{.away,}
new_program
DROVER=$WORK/new/drover run_is 0 'upgrade' d upgrade p
holds 'installs the program' cmp "$WORK/new/drover" "$root$dir/drover"
like_without "$(property MainPID)" '^[1-9]' "^$pid\$" 'and runs it'
run_is 0 'key rotate' d key rotate p
load_ok 'no connection has failed'
is "$(property NRestarts)" 0 'and systemd has restarted nothing'

on_host 1 "kill -KILL $(property MainPID)"
holds 'a successor that crashes is restarted' until_true 60 serves "$socket"

run_is 0 'the host reboots' podman restart host1
find_host
holds 'and the socket serves again' until_true 120 serves "$socket"

wait_health healthy || give_up 'the cluster becomes healthy'
run d proxy install --name p --socket /tmp/mysql.sock
like "$code $err" '^1 .*needs --restart' 'a socket outside the sandbox needs a restart'
run_is 0 'which --restart does' d proxy install --name p --socket /tmp/mysql.sock --restart
holds 'and it serves' serves "$root/tmp/mysql.sock"

run_is 0 'proxy remove' d proxy remove p --yes
is "$(traces)" '' 'leaves no unit and no files'
run_is 1 'and no listener' client 3306
for login in root guest; do
	run d proxy install "$login@$NET.1" --name p --no-systemd --dir "/tmp/$login"
	like "$code $out" '^0 .*serving; it will not start at boot' "without systemd and cron, $login is warned"
	is "$(on_host 1 "stat -c %U /proc/$(<"$root/tmp/$login/shop-p/proxy.pid")")" "${login/root/drover}" 'it is not root'
	DROVER=$WORK/new/drover run_is 0 'it is upgraded' d upgrade p
	must proxy remove p --yes
	run_is 1 'and removed' client 3306
done
holds 'the node still runs' wait_health healthy
finish
