#!/bin/bash
# A lost administrator's directory is rebuilt over ssh, under load, and its keys become worthless.
# Needs: sshd mariadb pymysql curl
# shellcheck disable=SC2016 # perl expands these
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/hosts/ssh.sh
. "$(dirname "$0")/../hosts/ssh.sh"
# shellcheck source=tests/e2e/admin/regain.sh
. "$(dirname "$0")/regain.sh"

# The host has one account and this test's sshd, so that nobody's own keys are read.
printf '#!/bin/sh\nexec %s -f %s "$@"\n' "$SSHD" "$S/main.conf" >"$S/bin/sshd"
printf '#!/bin/sh\n[ "$*" = passwd ] || exec %s "$@"\necho ops:x:7:7::%s:\n' "$(command -v getent)" "$HOME" \
	>"$S/bin/getent"
chmod +x "$S/bin/sshd" "$S/bin/getent"

deploy_far() { # NODE...
	local n
	for n; do
		put_far "$n" "$host"
	done
	must deploy all --no-systemd
	wait_health healthy || give_up 'the cluster starts'
	add_application
}
http() { # PATH ARGUMENT...
	curl -sS --noproxy '*' --max-time 60 "http://127.0.0.1:$((base + 2))/v1/api/$1" "${@:2}"
}
proxy_serves() {
	exits_with 0 timeout 60 mariadb --no-defaults --skip-ssl -h 127.0.0.1 -P "$proxy" -u web -psecret -e 'SELECT 1'
}
old_keys_are_refused() { # NODE
	run "$DROVERD" -c "$LOST/node$1/agent.ini" --health
	like "$code $out" '^1 .*does not know our key' "the old key of n$1 is refused"
	run with_lost cluster.ini member list
	like "$code $err" '^5 .*does not know our key' 'and so is the old admin key'
}

make_cluster c --nodes 3 --tls
sed -i 's/^#names =.*/names = db.example.net/' "$C/cluster.ini"
host=127.0.0.1:$((base + 19)) proxy=$((base + 20))
know $((base + 19))
start_sshd main $((base + 19))
deploy_far 1 2 3
must user add ann --role writer
must backup enable "$WORK/repository"
must proxy install "$host" --no-systemd --name p --dir "$FAR" --listen "127.0.0.1:$proxy"
run http auth/login -d '{"user":"web","password":"secret"}'
bearer="Authorization: Bearer $(j '$_->{access_token}')"
like "$(http sql -H "$bearer" -d '{"sql":"SELECT 1"}')" '"success"' 'an HTTP token works'
mkfifo "$WORK/statements"
exec 7<>"$WORK/statements"
background sh -c 'exec mariadb --no-defaults --skip-ssl -h 127.0.0.1 -P $0 -u web -psecret -Nn --skip-reconnect <"$1"' \
	"$proxy" "$WORK/statements" >"$WORK/idle" 2>&1
echo "SET @x = 'kept'; PREPARE s FROM 'SELECT @x'; SELECT 'ready';" >&7
wait_for 60 grep -q ready "$WORK/idle"
must stop n3 --yes
sed -i 's/.*/\xef\xbb\xbf&\r/' "$FAR/node2/node.key" # as a Windows editor saves it
lose_directory

# --- what changes nothing ---

run_is 8 'a minority is refused' regain --hosts "$host" --dir "$FAR/node1,$FAR/node3" --yes
like "$err" 'majority of 2 running voters' 'with the reason'
run_is 5 'a host without nodes is an error' regain --hosts "$host" --dir "$S" --yes
mkdir "$WORK/damaged"
cp "$FAR/node1/agent.ini" "$WORK/damaged"
echo 0123 >"$WORK/damaged/node.key"
run_is 5 'so is one with a damaged key' regain --hosts "$host" --dir "$WORK/damaged" --yes
like "$err" 'node.key is not a key file: expected 64 hex digits' 'which is named'
run_is 8 'it asks first' regain --hosts "$host" --dir "$FAR"
run_is 0 'a dry run' regain --hosts "$host" --dir "$FAR" --dry-run
like "$out" "^n2: in $FAR/node2 on $host" 'shows the nodes'
holds 'none of these leaves a file' test ! -e "$C" -a ! -e "$FAR/node1/regain.json"

# --- two of three hosts, with an interruption after n1 has switched ---

start_writer 127.0.0.1 $((base + 3)) "$LOST/keys/ca.crt"
start_writer 127.0.0.1 "$proxy"
two=(--hosts "$host,127.0.0.1:$((base + 21))" --dir "$FAR/node1,$FAR/node2" --yes)
mkdir "$FAR/node2/node.key.next"
run_is 1 'a file that cannot be written interrupts it' regain "${two[@]}"
holds 'halfway' cmp -s "$C/node1/node.key" "$FAR/node1/node.key"
rmdir "$FAR/node2/node.key.next"
run_is 3 'repeating it finishes, without n3' regain "${two[@]}"
resealed=$((SECONDS + 6)) # nodes seal the proxy's sessions anew after USERS_TICKETS_SWITCH_MS
like "$out" '^ann +writer' 'it lists the users'
holds 'and the ssh keys' grep -qF "$(ssh-keygen -lf "$S/id.pub")" <<<"$out"
like "$out" '^n3 is shut out' 'and what is left to do'
run_is 1 'it prints no secret' grep -qF -f "$C/keys/backup.key" -f "$C/keys/admin.key" <<<"$out$err"
holds 'the backup key is back' cmp "$C/keys/backup.key" "$LOST/keys/backup.key"
holds 'so are the names in certificates' grep -q '^names = db.example.net' "$C/cluster.ini"
like "$(http sql -H "$bearer" -d '{"sql":"SELECT 1"}')" INVALID_CREDENTIALS 'the HTTP token is revoked'

run_is 0 'n3 and the proxy are added later' regain --hosts "$host" --dir "$FAR" --yes
must start n3
holds 'the cluster is healthy' wait_health healthy
old_keys_are_refused 3
run_is 1 'no agent.ini has an old key' grep -F -f <(grep '^key = ' "$LOST/node1/agent.ini") "$FAR"/node?/agent.ini
writers_ok

# --- the overlap ---

sleep $((resealed > SECONDS ? resealed - SECONDS : 0))
run_is 0 'all nodes restart' d restart all --yes
holds 'and are healthy' wait_health healthy
old_keys_are_refused 1
run d status
like "$out" '^the old CA is still in use' 'status shows the overlap'
run_is 0 'a user with the old files works' with_lost ann.ini sql -e 'INSERT INTO steady VALUES(0, 0)'
holds 'so does the proxy' until_true 60 proxy_serves
echo 'EXECUTE s;' >&7
holds 'with a session that was idle all the time' until_true 60 grep -qx kept "$WORK/idle"
run_is 0 'and a MySQL client with the old ca.crt' verifies 127.0.0.1 $((base + 11)) "$LOST/keys/ca.crt"
cp "$C/keys/ca.crt" "$WORK/both.crt"
run_is 0 'or the new one' verifies 127.0.0.1 $((base + 11)) "$WORK/both.crt"
run_is 8 'the old CA is not retired' d cert retire --yes
like "$err" 'proxy p has a certificate of the old CA' 'while a proxy needs it'
must key rotate p
must key rotate ann
run_is 0 'a user with new files works' "$DROVER" -c "$C/ann.ini" sql -e 'SELECT 1'
holds 'then it is' until_true 60 exits_with 0 d cert retire --yes
run d status
like_without "$out" 'days left' 'old CA' 'and status no longer shows it'
holds 'the old ca.crt stops working' until_true 60 exits_with 1 verifies 127.0.0.1 $((base + 3)) "$LOST/keys/ca.crt"
run_is 0 'the new one still works' verifies 127.0.0.1 $((base + 3)) "$WORK/both.crt"
holds 'and the proxy' until_true 60 proxy_serves
is "$(cat "$FAR"/*/ca.crt | grep -c BEGIN) $(find "$FAR" -name 'former.*' -o -name regain.json)" '4 ' \
	'the hosts have only the new CA'
run_is 0 'backup verify works' d backup verify "$WORK/repository"
run_is 0 'a new repository is enabled' d backup enable "$WORK/exposed"
like "$err" 'warning: the key in .*/backup.key was lost' 'with a warning about the lost key'
run_is 0 'another one gets a new key' d backup enable "$WORK/safe" --key-file "$WORK/new.key"
like_without "$err" 'with the new key' 'was lost' 'and no warning'
[ -n "${THOROUGH:-}" ] || finish

# --- with THOROUGH=1: other commands ---

run_is 0 'deploy' d deploy all --no-systemd
like_without "$out$err" n3 'edited|settings|keys' 'has nothing to change'
run_is 0 'upgrade' d upgrade --rolling all --yes
run_is 0 'cert renew' d cert renew all
run_is 0 'proxy install' d proxy install --name p --no-systemd
must backup now
run_is 0 'restore' d restore "$WORK/safe" --key-file "$WORK/new.key" --only main -d copy --yes
run_is 0 'proxy remove' d proxy remove p --yes
must stop all --yes

# --- without TLS, with a replica, and with a leader whose host is not named ---

FAR=$WORK/far2
make_cluster plain --nodes 3 --replicas 1
deploy_far 1 2 3 4
must member token
echo "$out" >"$WORK/token"
lose_directory
start_writer 127.0.0.1 $((base + 7))
run_is 3 'regain without the leader' regain --hosts "$host" --dir "$FAR/node2,$FAR/node3,$FAR/node4" --yes
run_is 0 'which comes back while it runs' regain --hosts "$host" --dir "$FAR" --yes
holds 'the cluster is healthy' wait_health healthy
run timeout 60 "$DROVERD" --join "127.0.0.1:$((base + 5))" --token "$WORK/token" --dir "$WORK/joiner" --no-start \
	--peer "127.0.0.1:$((base + 16))" --rpc "127.0.0.1:$((base + 17))"
like "$code $err" '^1 .*token' 'a join token is revoked'
cp "$C/cluster.ini" "$LOST/cluster.ini"
run with_lost cluster.ini member list
like "$code $err" '^5 .*does not know our key' 'and the old admin key'

# --- an attempt is abandoned halfway ---

lose_directory
mkdir "$FAR/node2/node.key.next"
run_is 1 'an attempt fails after the first key' regain --hosts "$host" --dir "$FAR" --yes
rmdir "$FAR/node2/node.key.next"
sed -i 's/"step":1/"step":2/' "$FAR/node1/regain.json"
holds 'a single node that goes on isolates itself' \
	until_true 60 exits_with 1 "$DROVERD" -c "$FAR/node1/agent.ini" --health
run_is 0 'and the admin stays the same' with_lost cluster.ini user add bob
lose_directory
run_is 0 'an attempt in another directory succeeds' regain --hosts "$host" --dir "$FAR" --yes
holds 'the cluster is healthy' wait_health healthy
writers_ok
verify_ok 'all nodes have the same data'
finish
