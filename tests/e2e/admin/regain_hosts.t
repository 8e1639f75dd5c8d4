#!/bin/bash
# regain on hosts with systemd and sudo, for a cluster that release 0.3.0 installed and runs.
# Needs: systemd curl mariadb pymysql 0.3.0 long
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/hosts/systemd_hosts.sh
. "$(dirname "$0")/../hosts/systemd_hosts.sh"
# shellcheck source=tests/e2e/admin/regain.sh
. "$(dirname "$0")/regain.sh"

old=$("$ROOT/scripts/released" 0.3.0) || give_up 'release 0.3.0 is built'
released() { # ARGUMENT...
	DROVER_AGENT=$old/droverd timeout 400 "$old/drover" "$@"
}
https() { # CA
	curl -fsS --noproxy '*' --max-time 60 --cacert "$1" -u web:secret "https://$NET.2:8001/v1/api/sql" \
		-d '{"sql":"SELECT 1"}'
}

systemd_hosts 3
C=$WORK/prod hosts=$NET.1,ops@$NET.2,$NET.3
run_is 0 '0.3.0 makes a cluster' released init "$C" --hosts "$hosts"
run_is 0 'and starts it' released -c "$C/cluster.ini" up -t 120s
run_is 0 'with a user' released -c "$C/cluster.ini" user add ann
add_application
lose_directory

run_is 8 'its agents are too old' regain --hosts "$hosts" --yes
like "$err" 'add --upgrade' 'and the message has the remedy'
run_is 0 'which works' regain --hosts "$hosts" --upgrade --yes
holds 'the ssh keys are listed' grep -qF "$(ssh-keygen -lf "$S/id.pub")" <<<"$out"
holds 'the cluster is healthy' wait_health healthy
run released -c "$LOST/cluster.ini" member list
like "$code $err" '^5 .*does not know our key' 'the old admin is refused'
run_is 0 'a user of 0.3.0 still works' released -c "$LOST/ann.ini" sql -e 'SELECT 1'
run_is 0 'so does HTTPS with the old ca.crt' https "$LOST/keys/ca.crt"
cp "$C/keys/ca.crt" "$WORK/both.crt"
run_is 0 'and with the new one' https "$WORK/both.crt"
run_is 0 'deploy works' d deploy all

start_writer "$NET.2" 3306 "$LOST/keys/ca.crt"
run_is 0 'the old CA is retired' d cert retire --yes
like "$err" 'user ann has no certificate of the new CA' 'with a warning'
holds 'HTTPS no longer uses it' until_true 60 exits_with 60 https "$LOST/keys/ca.crt"
run_is 0 'but the new one' https "$WORK/both.crt"
writers_ok
run on_host 2 "find /var/lib/drover/prod-n2 -ignore_readdir_race -printf '%u\n' | sort -u"
is "$code $out" '0 drover' 'the service account owns all files'
run_is 0 'a rolling restart works' d restart --rolling all --yes

# --- lost again; n3 returns only after the old CA was retired ---

lose_directory
start_writer "$NET.2" 3306 "$LOST/keys/ca.crt"
run_is 3 'regain without n3' regain --hosts "$NET.1,ops@$NET.2" --yes
must cert retire --yes
run_is 0 'n3 returns' regain --hosts "$NET.3" --yes
holds 'the cluster is healthy' wait_health healthy
run_is 0 'member add works' d member add n4 --ssh "$NET.3"
writers_ok
finish
