#!/bin/bash
# Types the commands of docs/applications/migrating.md, with this test's addresses, and looks for the output
# that the page shows.
# Needs: mariadbd-any pymysql
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/migrate/migrate.sh
. "$(dirname "$0")/migrate.sh"

start_server --log-bin-trust-function-creators=0
start_mysql_cluster 3
must_on_server "CREATE DATABASE shop; USE shop;
	CREATE TABLE orders(id INT AUTO_INCREMENT PRIMARY KEY, item VARCHAR(20));
	CREATE TABLE history(item VARCHAR(20));
	CREATE TRIGGER ordered AFTER INSERT ON orders FOR EACH ROW INSERT INTO history VALUES(NEW.item);
	INSERT INTO orders(item) VALUES('wool');
	CREATE USER app IDENTIFIED BY 'pw'; GRANT ALL ON shop.* TO app"

page=$ROOT/docs/applications/migrating.md
mkdir "$WORK/bin" "$WORK/home"
ln -s "$DROVER" "$WORK/bin/drover"
PATH=$WORK/bin:$PATH HOME=$WORK/home
cd "$C" || exit 1

has_lines() { # FILE [LINE...]: "..." matches anything
	local line
	said=$(<"$1")
	for line in "${@:2}"; do
		[[ $said = *${line//.../*}* ]] || return
	done
}

prints() { # COMMAND [LINE...]
	exits_with 0 timeout -k 10 $((120 * ${E2E_PATIENCE:-1})) bash -c "$1" || return
	has_lines <(echo "$out") "${@:2}"
}

check_command() { # COMMAND [LINE...]
	if [[ $1 = *--follow ]]; then
		background bash -c "exec $1" >"$WORK/follower.out" 2>"$WORK/follower.err"
		FOLLOWER=$!
		holds "$1" until_true 120 has_lines "$WORK/follower.out" "${@:2}" Following
	else
		holds "$1" prints "$@"
	fi
	if [[ $1 = *--cutover* ]]; then
		wait_follower
		is "$code" 0 'the cutover ends the follower'
	fi
}

mapfile -t lines < <(for block in $(seq "$(grep -c '^<!-- run by: ' "$page")"); do
	"$ROOT/scripts/examples" --block "$block" "$page"
done | sed "s/-P 3307/-P $((base + 3))/; s/db1:3306/127.0.0.1:$SERVER_PORT/; s/-h db1/-h 127.0.0.1 -P $SERVER_PORT/")
example=()
for line in "${lines[@]}" '$ '; do
	if [[ $line = '$ '* ]]; then
		[ ${#example[@]} = 0 ] || check_command "${example[@]}"
		example=()
	fi
	example+=("${line#\$ }")
done

must_on_server "INSERT INTO orders(item) VALUES('silk')" shop
is "$(on_server 'SELECT GROUP_CONCAT(item ORDER BY item) FROM history' shop)" felt,silk,wool,yarn \
	'the trigger has run once for each order, wherever it was placed'
is "$(on_cluster 'SELECT count(*) FROM orders' shop -u app -ppw --ssl)" 3 "the application's account was copied"
finish
