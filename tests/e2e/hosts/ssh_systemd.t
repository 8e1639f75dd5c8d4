#!/bin/bash
# A host whose systemd is to run the agent. The unit files are real, systemctl is a stand-in that
# runs what they say; /etc/systemd and /run/systemd are this test's own, in a mount namespace.
# up_hosts.t uses a real systemd.
# Needs: sshd
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
[ "$EUID" != 0 ] || unshare_test --mount
# shellcheck source=tests/e2e/hosts/ssh.sh
. "$(dirname "$0")/ssh.sh"

port=$(free_base)
make_cluster one --nodes 1
know "$port"
put_far 1 "127.0.0.1:$port"
far="$FAR/node 1" # systemd reads blanks as ends of words
sed -i "s|^dir = .*|dir = $far|" "$C/cluster.ini"

mkdir "$WORK/bin"
cat >"$WORK/bin/systemctl" <<END
#!/bin/sh
echo "\$*" >>$WORK/asked
place=/etc/systemd/system/\$3.d/place.conf
case \$1 in
start)
	cd "\$(sed -n 's/^WorkingDirectory=//p' "\$place")" || exit
	eval "setsid \$(sed -n 's/^ExecStart="/"/p' "\$place") </dev/null >>droverd.log 2>&1 &"
	echo \$! >$WORK/main_pid ;;
show) cat $WORK/main_pid 2>/dev/null ;;
esac
END
chmod +x "$WORK/bin/systemctl"
start_sshd main "$port" "SetEnv PATH=$WORK/bin:$PATH"

if [ "$(id -u)" != 0 ]; then
	run_is 0 'who is not root gets a plain process' d deploy n1
	is "$(cat "$WORK/asked" 2>/dev/null)" '' 'and systemd is left alone'
	skip 'systemd, cron and the journal' 'needs root'
	finish
fi

mkdir -p /run/systemd
for directory in /etc/systemd /run/systemd; do
	mount -t tmpfs drover-e2e "$directory" || give_up "$directory can be this test's own"
done
mkdir -p /run/systemd/system
run_is 0 'deploy starts the agent' d deploy n1
like "$out" 'systemd runs it' 'by systemd'
like "$out" 'it runs as root' 'as root, with a warning: no other account can reach the directory'
is "$(cat "$WORK/asked")" "daemon-reload
reenable --quiet droverd@one-n1.service
stop droverd@one-n1.service
reset-failed droverd@one-n1.service
show -p ExecMainPID --value droverd@one-n1.service
start --no-block droverd@one-n1.service
show -p ExecMainPID --value droverd@one-n1.service" 'which is told so'
holds 'the unit is that of the sources' \
	cmp "$ROOT/scripts/droverd@.service" /etc/systemd/system/droverd@one-n1.service
like "$(cat /etc/systemd/system/droverd@one-n1.service.d/place.conf)" \
	"^WorkingDirectory=$far\$" 'with the place of the node beside it'
run_is 0 'it is stopped like any other' d stop n1 --yes
run_is 0 'and started by systemd again' d start n1
run_is 0 'and restarted' d restart n1 --yes
is "$(grep -c ^start "$WORK/asked")" 3 'each time'

run_is 0 'deploy --no-systemd takes the unit away' d deploy n1 --no-systemd
like "$out" 'cron starts it at boot' 'and cron is asked instead'
run_is 0 'the next start' d restart n1 --yes
is "$(grep -c ^start "$WORK/asked") $(tail -n 1 "$WORK/asked")" \
	'3 disable --quiet droverd@one-n1.service' 'is without systemd'

# --- a host that starts anew ---

run_is 0 'the agent ends with its host' d kill n1 --yes
touch -d '2001-01-01' "$far/droverd.pid"
run d status
like "$out" "^n1: not started since its host rebooted; run 'drover start n1'" \
	'which status tells, with the command'
run "$DROVER" init "$WORK/two" --hosts "127.0.0.1:$port" --dir "$FAR" --base-port "$base"
like "$code $err" '^8 .*the crontab line for .* starts at boot' 'another cluster cannot have its ports'
line=$(sed -n 's/^@reboot //p' "$S/crontab")
background sh -c "$line"
holds 'what cron would run starts it' wait_health healthy
run_is 0 'deploy finds its line' d deploy n1 --no-systemd
is "$(wc -l <"$S/crontab")" 1 'and adds none'
run d doctor
like "$out" '^boot .* n1: (cron starts it at boot|there is a crontab line)' 'doctor finds the line too'

# Whoever runs the unit as it comes with drover has the log in the journal.
run_is 0 'the node is stopped' d stop n1 --yes
rm "$far/droverd.log"
cat >"$WORK/bin/journalctl" <<END
#!/bin/sh
case " \$* " in *' -u droverd@node 1 '*) cat $WORK/journal ;; esac
END
chmod +x "$WORK/bin/journalctl"
echo '2020-01-31T23:59:59.123Z info  test  from the journal' >"$WORK/journal"
run d logs n1
is "$out" "n1  $(cat "$WORK/journal")" 'a log in the journal is read there'
sed -i '/^control = ssh/d; /^ssh = /d' "$C/cluster.ini"
PATH=$WORK/bin:$PATH run d logs n1
is "$out" "n1  $(cat "$WORK/journal")" 'also on this machine'

finish
