#!/bin/bash
# A rolling upgrade from release 0.4.0, with old and new leaders and the load of upgrade_steps.sh. Nothing that
# was acknowledged is lost, and the nodes never differ. The sessions of an old and a new proxy survive it all,
# and failovers between the versions. The upgraded cluster only warns until mysql_checks is set. Afterwards,
# nodes that cannot work with the others say so and change nothing.
# Needs: early mariadb pymysql 0.4.0
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/releases/upgrade_steps.sh
. "$(dirname "$0")/upgrade_steps.sh"
# shellcheck source=tests/e2e/admin/doctor.sh
. "$(dirname "$0")/../admin/doctor.sh"

OLD=$("$ROOT/scripts/released" 0.4.0) || give_up 'release 0.4.0 is built'

# Starts a proxy, and a client that runs what is written to $WORK/NAME.in and never reconnects.
proxies=()
open_session() { # NAME PROGRAM PORT
	background "$2" -c "$C/web.ini" proxy --listen "127.0.0.1:$3" --members "$WORK/$1.members" >"$WORK/$1.log" 2>&1
	proxies+=($!)
	wait_for 60 grep -q 'ready on' "$WORK/$1.log"
	mkfifo "$WORK/$1.in"
	mariadb --no-defaults --skip-ssl --skip-reconnect -h 127.0.0.1 -P "$3" -u amy -pamy-password -Nn --force main \
		<>"$WORK/$1.in" >"$WORK/$1.out" 2>&1 &
	proxies+=($!) children+=($!)
	echo "SET @name = '$1', time_zone = '+02:00', @visits = 0;
		PREPARE state FROM 'SELECT @visits, COUNT(*), @@time_zone FROM visits WHERE name = @name';" >"$WORK/$1.in"
}

visits=0 expected=
sessions_work() { # WHEN
	local name
	visits=$((visits + 1))
	expected+=${expected:+$'\n'}$visits$'\t'$visits$'\t+02:00'
	for name in old new; do
		echo 'INSERT INTO visits (name) VALUES (@name); SET @visits = @visits + 1; EXECUTE state;' 1<>"$WORK/$name.in"
		wait_for 60 has_lines "$WORK/$name.out" $visits
		is "$(<"$WORK/$name.out")" "$expected" "$1: the $name proxy's session has its state, and writes once"
	done
}

# The sessions follow the leader, so they are on the node when it dies.
fail_over() { # WHEN NODE DIRECTORY: of the program that it returns with
	lead "$2"
	sessions_work "before a failover $1"
	must kill "$2" --yes
	sessions_work "after a failover $1"
	DROVER_AGENT=$3/droverd must start "$2"
	wait_health healthy || give_up 'the cluster becomes healthy'
}

start_old_cluster 4
DROVER=$OLD/drover must user add web --role proxy
must_write 'CREATE TABLE visits(id INTEGER PRIMARY KEY, name TEXT)'
lead 1
must stop 3 --yes
rm -r "$C/node3/data"
run_is 0 'a new node with an empty directory starts beside an old leader' d start 3
holds 'and catches up' wait_health healthy

start_load app amy bob # they are in different shards
open_session old "$OLD/drover" $((base + 36))
open_session new "$DROVER" $((base + 37))
sessions_work 'an old leader'
still_serves 'an old leader' 3
like "$(d config set mysql_checks=reject 2>&1)" 'finish the upgrade first' 'an old leader does not know mysql_checks'
lead 3
run_is 1 'a new one refuses it too' d config set mysql_checks=reject
like "$err" 'need drover 0.5.0 .*drover upgrade n1' 'and says what to do'
run d sql n3 -e "ALTER USER amy PASSWORD 'other' RETAIN CURRENT PASSWORD"
like "$code $err" '^[1-8] .*second passwords need' 'a second password waits for the upgrade'
run_is 0 'setting the same password does not, and closes no session' d sql -e "ALTER USER amy PASSWORD 'amy-password'"
still_serves 'a new leader' 1
sell_offline 'an old replica'
is_merged 'by a new leader'
fail_over 'to an old node' 3 "$OLD"
lead 3
still_serves 'after going back' 2

sell_offline 'before the replica is upgraded'
must kill 4 --yes
run_is 0 'the replica is upgraded with its queue' d start 4
is_merged 'by an old leader'
restart_with "$NEW" 1
restart_with "$NEW" 2
lead 1
still_serves 'one old follower' 3
holds 'the feature level waits for the last member' level_is 4
fail_over 'to a new node' 3 "$NEW"
for n in 1 2 3 4; do
	holds "node $n raises the feature level" until_true 60 log_has $n 'feature level [5-9] now'
done
fail_over 'at the new level' 1 "$NEW"
still_serves 'all new' 2
kill "${proxies[@]}"
nothing_is_lost
must backup disable --permanent

# --- mysql_checks ---

checks_are() { # 'VALUE SOURCE'
	run d config list -o json
	[ "$(j 'join " ", map { @$_{qw(value source)} } grep { $_->{name} eq "transactions.mysql_checks" } @{$_->{settings}}')" = "$1" ]
}

holds 'the upgraded cluster only warns' checks_are 'warn cluster'
run_is 0 "0.4.0's command line lists the settings" old_drover config list
run_is 0 'and changes one' old_drover config set slow_ms=777
holds 'which keeps the one that it does not know' checks_are 'warn cluster'
must backup "$WORK/upgraded/"
finds mysql=warning 'doctor warns'
like "$(findings mysql command)" 'config set mysql_checks=reject' 'with the command'
run_is 0 'which succeeds' d config set mysql_checks=reject
holds 'and is stored' checks_are 'reject cluster'
has_results ''
like_without "$(findings mysql detail)" mysql_compat mysql_checks 'and ends the warning'

# --- nodes that do not fit ---

sums() { # the lock names the process that last used the directory
	find "$C/node3/data" -type f ! -name lock -exec md5sum {} + | sort
}
must stop 3 --yes
before=$(sums)
DROVERD=$OLD/droverd run_agent "$C/node3/agent.ini"
is "$code" 1 '0.4.0 does not start on the upgraded data'
like "$err" 'feature level [5-9], .* Nothing was changed' 'and says why'
cp "$C/node3/data/features" "$WORK/features"
echo 9 >"$C/node3/data/features"
run_agent "$C/node3/agent.ini"
is "$code" 1 'nor does this version on data of a later one'
like "$err" 'feature level 9, .* supports only levels up to [0-9]+\. Nothing was changed\. Run' 'with advice'
cp "$WORK/features" "$C/node3/data/features"
is "$(sums)" "$before" 'neither has changed the data'

must member token
printf '%s\n' "$out" >"$WORK/token"
run timeout 60 "$OLD/droverd" --join 127.0.0.1:$((base + 1)) --token "$WORK/token" \
	--dir "$WORK/other" --peer 127.0.0.1:$((base + 30)) --rpc 127.0.0.1:$((base + 31))
like "$err" 'requires drover .* or later; upgrade the node' '0.4.0 cannot join'
must member list -o json
unlike "$out" ":$((base + 30))" 'and is no member'

lead 1
mv "$C/node3/data" "$WORK/data3"
DROVER_AGENT=$OLD/droverd run d start 3
holds 'nor can it replace a member, with an empty directory' until_true 60 log_has 1 'n3 is excluded.*drover upgrade n3'
must kill 3 --yes
rm -r "$C/node3/data"
mv "$WORK/data3" "$C/node3/data"

set_key 3 node shards 3
run d start 3
holds 'a node that puts namespaces elsewhere is kept apart' until_true 60 log_has 1 \
	'n3 has \[node\] shards = 3 in its agent.ini, this node 2'
run d status -o json
like "$(j 'join "; ", map { "$_->{kind}: $_->{detail}" } @{$N{1}{problems}}')" \
	'setting: n3 has .node. shards = 3' 'status says so'
write_after_fault 'CREATE NAMESPACE elsewhere'
must_write 'CREATE TABLE e(x)' -d elsewhere
must stop 3 --yes
set_key 3 node shards 2
run_is 0 'corrected, it starts' d start 3
holds 'and the cluster is healthy' wait_health healthy
verify_ok 'all hold the same'

must stop all --yes

# --- mysql_checks in a new cluster, and in restores ---

start_cluster new --nodes 1 --shards 2
wait_for 60 log_has 1 'feature level [5-9]'
holds 'a new cluster rejects, without a stored setting' checks_are 'reject default'
must config set statement_ms=77777
must backup "$WORK/new-backup/"
must config unset statement_ms
must config set mysql_checks=warn
must restore "$WORK/new-backup" --yes
is "$(d config get statement_ms)" 77777 'a cluster that only warns has no settings of its own, so a restore brings them'
must restore "$WORK/new-backup" --yes --settings
holds 'and does not turn the checks on, even with --settings' checks_are 'warn cluster'
must config unset statement_ms
must config set mysql_checks=reject
must restore "$WORK/upgraded" --yes
holds "a restore keeps the operator's choice to reject" checks_are 'reject cluster'
must config unset mysql_checks
must restore "$WORK/upgraded" --yes
holds "without that choice, it warns like the backup's cluster" checks_are 'warn cluster'

finish
