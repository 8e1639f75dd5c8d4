#!/bin/bash
# The admin of cluster.ini logs in to the MySQL port by key, in a cluster that requires passwords and TLS.
# Needs: mariadb e2e/key_login
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/migrate/migrate.sh
. "$ROOT/tests/e2e/migrate/migrate.sh"

start_mysql_cluster 3 --tls
login() { DROVER_CONFIG=$C/${INI:-cluster}.ini timeout 120 "$(dirname "$DROVER")/e2e/key_login" "$@"; }
gives() { said=$(login query "$2"); [[ $said =~ $1 ]]; } # REGEX SQL
reaches_leader() { gives "^$((base + 4 * $(leader) - 1))\$" 'SELECT @@port'; }

like "$(on_cluster 'SELECT 1')" 'ERROR 1045' 'the port needs a password'
users=$(d user list)
is "$(login query "SELECT CONCAT(CURRENT_USER(), ' ', @@drover_replication_role)")" 'admin@% replica' 'the admin has none'
like "$(login query "SHOW STATUS LIKE 'Ssl_cipher'")" '^(TLS|ECDHE)' 'the session is encrypted'
is "$(d user list)" "$users" 'no account is left behind'

issue() {
	run login issue
	user=$(j '$_->{user}') password=$(j '$_->{password}') fingerprint=$(j '$_->{certificate_sha1}')
	url="mysql://$user:$password@$(j '$_->{mysql}')/?ssl-mode=REQUIRED"
}
issue
like "$(on_cluster 'SELECT 1' -u "$user" -pwrong)" 'ERROR 1045' 'a wrong password is rejected'
issue
like "$(NODE=2 on_cluster 'SELECT 1' -u "$user" -p"$password")" 'ERROR 1045' 'so is that of another node'
like "$(login pin "$url" "$(printf '%040d' 0)")" '[Ff]ingerprint' 'another certificate is not trusted'
run_is 0 'the right one is' login pin "$url" "$fingerprint"
like "$(login pin "$url" "$fingerprint")" 'Access denied' 'a password works once'

must user add ann --role writer
must user add bob --role admin
INI=ann holds 'a writer gets none' until_true 60 gives '^permanent.*only for admins' 'SELECT 1'
INI=bob wait_for 60 gives '^1$' 'SELECT 1'
INI=bob background login query 'SELECT SLEEP(100)' >"$WORK/bob"
bob=$!
has_session() { d sessions | grep -q bob; }
wait_for 60 has_session
must user drop bob --yes
wait "$bob"
like "$(<"$WORK/bob")" '^temporary' "a dropped admin's session ends"

holds 'the leader is preferred' until_true 60 reaches_leader
stopped=$(pid_of 1)
kill -STOP "$stopped"
holds 'a node that hangs is passed over' until_true 60 gives '^1$' 'SELECT 1'
kill -KILL "$stopped"
holds 'and so is a dead one' until_true 60 reaches_leader
must kill 2 --yes
holds 'without a leader, the error is temporary' until_true 60 gives '^temporary.*no leader' 'SELECT 1'

finish
