#!/bin/bash
# --users copies accounts with their passwords, and never with more access than they had.
# Needs: mariadbd curl
# shellcheck disable=SC2016 # backticks are SQL's
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/migrate/migrate.sh
. "$(dirname "$0")/migrate.sh"
# shellcheck source=tests/e2e/proxy/proxy_watch.sh
. "$(dirname "$0")/../proxy/proxy_watch.sh"

start_server --loose-mysql-native-password=ON
start_mysql_cluster 1
node=$((base + 3))

login() { on_port "$1" 'SELECT CURRENT_USER()' -u "$2" --password="$3" "${@:4}"; } # PORT USER PASSWORD [FLAG...]
http_login() { curl -s -o /dev/null -w '%{http_code}' -u "$1" "http://127.0.0.1:$((base + 2))/v1/api/sql" -d '{"sql":"SELECT 1"}'; }
grants() { on_cluster "SHOW GRANTS FOR $1" | sed '/USAGE/d; s/^GRANT //; s/ TO .*//; s/`//g' | paste -sd ';'; }

# --- hashes, as MySQL 8.4 has stored the password "pw" ---

native="mysql_native_password AS '*D821809F681A40A6E379B50D0463EFAE20BDD122'"
sha2='caching_sha2_password AS 0x24412430303524657A1E551D010A25136704294968696A4C0D622673712F3363737662717973356F6841'
sha2+=3945674B4D4B5635787A58542F76777A4F6B693968337A5567377736
add_proxy proxy
start_proxy
n=0
new_user() { must_on_cluster "CREATE USER u$((++n)) IDENTIFIED WITH $hash ROLE reader"; }
for hash in "$native" "$sha2"; do
	for way in "$node --ssl" "$node --skip-ssl" "$node --default-auth=caching_sha2_password" "$((base + 38)) --skip-ssl"; do
		new_user
		got=$(for password in wrong '' pw pw wrong; do
			login "${way% *}" u$n "$password" "${way#* }" | cut -c 1-10
		done | xargs)
		is "$got" "ERROR 1045 ERROR 1045 u$n@% u$n@% ERROR 1045" "${hash%% *} admits only its password (u$n, ${way#* })"
	done
	new_user
	is "$(http_login u$n:wrong) $(http_login u$n:pw)" '401 200' 'also over HTTP'
done
stop_proxy
must_on_cluster "ALTER USER u$n IDENTIFIED WITH ${sha2%36}37"
like "$(login $node u$n pw)" 1045 'a node forgets the password of a replaced hash'
must user export "$WORK/users.sql"
must_on_cluster 'DROP USER u1; DROP USER u6; DROP USER app'
must sql -f "$WORK/users.sql"
is "$(login $node u1 pw) $(login $node u6 pw)" 'u1@% u6@%' 'drover user export keeps such hashes'

# --- import ---

long='a password that is longer than two digests, which have 32 bytes each: äö'
must_on_server - <<SQL
CREATE DATABASE my_shop; CREATE DATABASE other; USE my_shop;
CREATE TABLE t(a INT PRIMARY KEY, b INT); CREATE PROCEDURE p() SELECT 1;
CREATE USER shop IDENTIFIED BY '$long'; CREATE USER open;
$(printf "CREATE USER %s IDENTIFIED WITH $native;" wide narrow member partial stranger owner locked expired certified app \
	admin fenced "fenced@'127.0.0.1'" "named@'web.invalid'" Twin twin web@localhost)
ALTER USER locked ACCOUNT LOCK; ALTER USER expired PASSWORD EXPIRE; ALTER USER certified REQUIRE X509;
GRANT ALL ON my_shop.* TO shop, open, locked, expired, certified, app, admin, fenced, named@'web.invalid', twin,
	web@localhost;
GRANT SELECT, PROCESS ON *.* TO wide, Twin WITH GRANT OPTION;
GRANT ALL ON \`my%\`.* TO narrow; GRANT SELECT ON \`my\\_shop\`.* TO narrow;
GRANT ALL ON other.* TO stranger; GRANT ALL ON \`MY%\`.* TO stranger;
CREATE ROLE inner_role, outer_role; GRANT inner_role TO outer_role; GRANT outer_role TO member;
GRANT SELECT ON \`my%\`.* TO inner_role; GRANT INSERT ON t TO outer_role;
GRANT SELECT(a, b), DELETE ON t TO partial; GRANT EXECUTE ON PROCEDURE p TO partial;
CREATE DEFINER = owner VIEW v AS SELECT 1;
SQL
run_is 0 'an import copies the accounts' d import "$URL/my_shop" --users
report=$out
says() { like "$report" "^Account $1" "$2"; } # REGEX NAME
is "$(login $node shop "$long")" shop@% "the server's default plugin keeps its password"
is "$(grants shop)" 'ALL PRIVILEGES ON my_shop.*' 'and its privileges'
is "$(grants wide)" 'SELECT ON my_shop.*' 'global privileges are narrowed'
says 'wide@%: .*not granted: GRANT OPTION' 'GRANT OPTION is listed'
is "$(grants narrow)" 'SELECT ON my_shop.*' "a database's name supersedes a pattern"
is "$(grants member)" 'SELECT ON my_shop.*;INSERT ON my_shop.t' 'nested roles are flattened'
is "$(grants partial)" 'DELETE ON my_shop.t' 'privileges on columns and routines are not widened'
says 'partial@%: .*columns in SELECT.*EXECUTE ON PROCEDURE' 'but listed'
says 'owner@%: keeps its password' 'a definer is copied'
unlike "$report" 'Account (stranger|inner_role|mysql|mariadb)' 'unrelated accounts, roles and system accounts are not'
for user in locked expired certified open; do
	says "$user@%: cannot log in.*ALTER USER" "$user is listed"
	like "$(login $node $user pw) $(login $node $user '')" '1045.*1045' 'and cannot log in'
done
is "$(login $node fenced pw)" fenced@127.0.0.1 'a more specific host still hides the privileged account'
says 'named@web.invalid: not copied' 'a host name is not widened'
says 'web@localhost: keeps its password.*not through a proxy' 'a local account gets a warning'
says 'app@%: not changed' 'an existing account is reported'
is "$(login $node app app-password)" app@% 'and keeps its password'
like "$(login $node admin pw)" 1045 'a user with a key gets no password'
is "$(on_cluster 'SELECT CURRENT_USER()')" root@localhost 'root keeps its local access'

must_on_cluster 'REVOKE ALL ON my_shop.* FROM shop; REVOKE ALL ON my_shop.* FROM locked'
must import "$URL/my_shop" --users
is "$(grants shop);$(grants locked)" 'ALL PRIVILEGES ON my_shop.*;ALL PRIVILEGES ON my_shop.*' 'a second run adds missing grants'
is "$(grants twin)" 'SELECT ON my_shop.*' 'names that differ in case are not merged'

# --- export ---

must_on_cluster "CREATE DATABASE new_db; CREATE TABLE new_db.t(a INT PRIMARY KEY);
	CREATE USER fresh IDENTIFIED BY 'secret'; GRANT SELECT ON new_db.* TO fresh; GRANT INSERT ON new_db.t TO fresh"
must_on_server 'CREATE DATABASE newxdb'
run_is 0 'an export copies the accounts' d export "$URL/new_db" --users
report=$out
is "$(on_server 'INSERT INTO t VALUES(7); SELECT a FROM t' new_db -u fresh -psecret)" 7 'with passwords and privileges'
like "$(on_server 'SELECT 1' newxdb -u fresh -psecret)" 1044 'an underscore does not become a wildcard'
says 'app@%: not changed.*it lacks GRANT' "the server's accounts are not overwritten"
if [ "$SERVER" = mariadb ]; then
	says 'u6@%: cannot log in, because MariaDB lacks' 'a hash that the server cannot use is listed'
else
	is "$(login "$SERVER_PORT" u6 pw)" u6@% 'an imported hash goes back'
fi

finish
