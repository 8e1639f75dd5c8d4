#!/bin/bash
# Installs, changes, upgrades and removes a proxy over ssh, on the host of a node and without systemd.
# Needs: sshd mariadb pymysql e2e/expired_cert
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/hosts/ssh.sh
. "$(dirname "$0")/../hosts/ssh.sh"
# shellcheck source=tests/e2e/proxy/proxy_install.sh
. "$(dirname "$0")/proxy_install.sh"

make_cluster c --nodes 1 --tls
host=127.0.0.1:$((base + 19)) port=$((base + 20)) socket=$WORK/mysql.sock far="$FAR/a b/c-p"
know $((base + 19))
start_sshd main $((base + 19))
put_far 1 "$host"
must deploy n1 --no-systemd
add_web_user

put() { # FLAG...
	d proxy install --no-systemd "$@"
}
rejects() { # REGEX FLAG...
	run put "$host" --dir "$FAR/a b" --listen "127.0.0.1:$port" "${@:2}"
	like "$code $err" "$1" "${*:2} is rejected"
}
traces() {
	key_of p
	grep -h 'proxy' "$C/cluster.ini" "$S/crontab" | grep -v '^#'
	ls -d "$far" "$C/proxies/p" 2>/dev/null
}

rejects '^8 .*role admin' --name admin
rejects '^8 .*named web already' --name web
rejects '^8 .*named n1 already' --name n1
rejects '^2 .*--name' --name all
rejects '^2 .*--socket' --socket "$WORK/a;b"
rejects '^2 .*one of' --container
rejects '^1 .*in use' --name p --listen "127.0.0.1:$base"
is "$(traces)" '' 'a failed installation leaves nothing'

run_is 0 'proxy install' put "$host" --name p --dir "$FAR/a b" --listen "127.0.0.1:$port"
like "$out" "^Host: +127.0.0.1:$port" 'prints the address'
holds 'which serves' serves "$port"
like "$(key_of p)" '^proxy ' 'its user has the role proxy'
run_is 1 'no other key is on its host' grep -rqF -f "$C/keys/admin.key" -f "$C/keys/ca.key" "$far"
pid=$(<"$far/proxy.pid")
run put "$host" -o json
is "$code $(j '$_->{did}') $(<"$far/proxy.pid")" "0 unchanged $pid" 'repeating it changes nothing'
rejects '^8 .*installed elsewhere' --dir "$FAR/other"
run d completion words -- -c "$C/cluster.ini" proxy remove ''
is "$out" p 'its name is completed'

start_load "$port"
run_is 0 'a socket is added' put --name p --socket "$socket"
holds 'and serves' serves "$socket"
before=$(cat "$C/cluster.ini" "$far/cluster.ini")
rejects '^drover.*not replaced.*in use' --metrics "127.0.0.1:$base"
is "$(cat "$C/cluster.ini" "$far/cluster.ini")" "$before" 'and the settings stay'
run_is 0 'the socket is removed' put --name p --socket off
holds 'with its file' test ! -e "$socket"

new_program
DROVER=$WORK/new/drover run d upgrade p -n
like "$code $out" '^0 p: would be upgraded' 'upgrade has a dry run'
mv "$far/proxy.key" "$WORK"
DROVER=$WORK/new/drover run_is 1 'an upgrade whose process does not start fails' d upgrade p
holds 'and leaves the old program' cmp "$DROVER" "$far/drover"
mv "$WORK/proxy.key" "$far"
DROVER=$WORK/new/drover run d upgrade all --yes -o json
is "$code $(j '"$_->{nodes}[0]{result} $_->{proxies}[0]{result}"')" '0 unchanged upgraded' 'upgrade all includes it'
holds 'it runs the new program' cmp "$WORK/new/drover" "/proc/$(<"$far/proxy.pid")/exe"

run_is 0 'cert renew all' d cert renew all --for 9600h
holds 'reaches its host' cmp "$C/proxies/p/proxy.crt" "$far/proxy.crt"
must cert list
like "$out" '^p +[0-9-]+ +(399|400) ' 'cert list shows it'
for command in 'key rotate p' 'cert revoke p --yes'; do
	before=$(key_of p)
	# shellcheck disable=SC2086 # several words
	must $command
	like_without "$(key_of p)" '^proxy ' "$before" "$command replaces its key"
	holds 'and it serves' serves "$port"
done
load_ok 'no connection has failed'

# --- a reboot after its certificate has expired ---

pid=$(<"$far/proxy.pid")
kill -KILL "$pid"
wait_for 60 is_gone "$pid"
for dir in "$far" "$C/proxies/p"; do
	"$(dirname "$DROVER")/e2e/expired_cert" c "$C/keys/ca.key" user p "$dir/proxy.key" "$dir/proxy.crt" ||
		give_up 'a certificate expires'
done
background sh -c "$(sed -n '/proxy.pid/s/^@reboot //p' "$S/crontab")"
holds 'what cron would run starts it, with a renewal' until_true 60 serves "$port"
must cert list
like "$out" '^p .* good ' 'which cert list knows'

before=$(key_of p)
must user drop p --yes
run_is 0 'it is installed again after its user was dropped' put --name p --restart
like_without "$(key_of p)" '^proxy ' "$before" 'with a new key'

pid=$(<"$far/proxy.pid")
run_is 8 'proxy remove asks' d proxy remove p
run_is 0 'proxy remove' d proxy remove p --yes
holds 'stops it' is_gone "$pid"
is "$(traces)" '' 'and leaves nothing'
like "$(<"$S/crontab")" droverd "except the node's line in the crontab"

# --- without ssh ---

must proxy install --files-only --socket "$socket"
cp -a "$C/proxies/proxy" "$WORK/copy"
background "$DROVER" -c "$WORK/copy/cluster.ini" proxy 2>"$WORK/copy.log"
holds 'a copy of the files from --files-only serves' until_true 60 serves "$socket"
run_is 2 'upgrade refuses that proxy' d upgrade proxy
rm -r "$C/proxies/proxy"
run_is 8 'a machine without its key does not replace that key unasked' d proxy install --files-only
must proxy remove proxy --yes --lost
is "$(key_of proxy)" '' 'but can revoke it'

must proxy install "$host" --no-systemd --name p --dir "$FAR" --listen "127.0.0.1:$port"
kill "$sshd_pid"
wait_for 60 is_gone "$sshd_pid"
before=$(key_of p)
run_is 5 'key rotate needs the host' d key rotate p
is "$(key_of p)" "$before" 'and revokes nothing without it'
run_is 5 'so does proxy remove' d proxy remove p --yes
run_is 0 'except with --lost' d proxy remove p --yes --lost
is "$(key_of p)" '' 'which drops the user'
finish
