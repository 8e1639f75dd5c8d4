#!/bin/bash
# An application's own tables in PostgreSQL, MariaDB and drover: 'drover load schema' describes them, and a
# run fills and replaces their rows without harming their definitions or other tables.
# Needs: mariadbd postgresql
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/testing/load_servers.sh
. "$(dirname "$0")/load_servers.sh"

cd "$WORK" || exit 1
install_mariadb &
installing=$!
start_postgresql
start_cluster c --nodes 1
start_mariadb $installing

query() { # SQL, in the database of $target
	case $target in
	postgresql) psql "$url" -XqAt -v ON_ERROR_STOP=1 -c "$1" ;;
	mysql) mariadb --no-defaults -h 127.0.0.1 -P "${MARIADB##*:}" -u root -N app -e "$1" ;;
	drover) d sql -o tsv "$1" | tail -n +2 ;;
	esac
}
load() { # COMMAND SCHEMA FLAG...
	local flags=()
	[ "$1" != run ] || flags=(--workers 3 --concurrency 2 --batch-size 25 --listen "127.0.0.1:$((base + 10))")
	timeout 100 "$DROVER" load "$1" --schema "$2" --source "$target" --connection-string "$url" --row-count 60 \
		"${flags[@]}" "${@:3}"
}

application() { # AUTOMATIC-KEY
	query "CREATE TABLE users (id $1, email varchar(80) NOT NULL UNIQUE, boss int, age int DEFAULT 1 CHECK (age > 0),
			twice int GENERATED ALWAYS AS (age * 2) STORED, FOREIGN KEY (boss) REFERENCES users (id));
		CREATE TABLE baskets (user_id int, number int, created_at timestamp(0) NULL, PRIMARY KEY (user_id, number),
			FOREIGN KEY (user_id) REFERENCES users (id) ON DELETE CASCADE)" || give_up 'the tables are created'

	run_is 0 "$target: load schema" "$DROVER" load schema "$url" --tables baskets --file "$target.yaml"
	like "$(tr '\n' ' ' <<<"$err")" 'users: .*CHECK.*users: included because baskets.*generated column twice' \
		'reports what it leaves out, and adds the parent'
	run_is 0 'the existing tables are filled' load run "$target.yaml"
	run_is 0 'and replaced' load run "$target.yaml" --replace --duration 100ms
	run_is 0 'with the right rows' load verify "$target.yaml"
	query "INSERT INTO users (email) VALUES ('new')"
	is "$(query "SELECT id * 10 + twice FROM users WHERE email = 'new'")" 612 \
		'their definitions are kept, and the next key follows the generated ones'

	local email
	email=$(query 'SELECT email FROM users WHERE id = 60')
	query "DELETE FROM users WHERE id >= 60; INSERT INTO users (email) VALUES ('$email'), ('new')"
	run load worker "$target.yaml" --append --metrics-output "$target/worker-1.json"
	like "$code $err" '^8 .*(unique|UNIQUE)' '--append does not skip a row whose unique value another row has'
	is "$(query "SELECT count(*) FROM users WHERE id > 60 AND email = '$email'")" 1 'and leaves that row alone'

	query 'CREATE TABLE notes (user_id int, FOREIGN KEY (user_id) REFERENCES users (id) ON DELETE CASCADE);
		INSERT INTO notes VALUES (1)'
	run_is 8 'a table that others refer to is not replaced' load run "$target.yaml" --replace
	like "$err" 'would break table notes' 'which is named'
	is "$(query 'SELECT count(*) FROM notes, users')" 61 'and nothing is lost'
	query 'DELETE FROM notes'
	cat >plain.yaml <<-'END'
		plausible: true
		tables:
		  - {name: baskets, primary_key: [user_id, number], columns: {user_id: int, number: int}}
		  - {name: users, columns: {id: int, email: email}}
	END
	run_is 0 'once it is empty they are, also by a file without foreign keys' load run plain.yaml --replace

	sed 's/name: users/name: people/; s/references: users/references: people/' "$ROOT/tests/data/load_keys.yaml" >keys.yaml
	run_is 0 'every kind of key is created and filled' load run keys.yaml --duration 100ms
	run_is 0 'and verified' load verify keys.yaml
	run query 'UPDATE tenants SET owner = NULL, id = 1000 WHERE id = 1'
	like "$err" '[Ff]oreign key|FOREIGN KEY' 'the server enforces the foreign keys'

	printf 'tables: [{name: tuned, columns: {id: int, a: int, b: int}, indexes: [{columns: [a]}]}]\n' >tuned.yaml
	load run tuned.yaml >/dev/null 2>&1 || give_up 'a table is generated'
	query 'CREATE INDEX mine ON tuned (b)'
	run load run tuned.yaml --replace
	like "$code $err" '^0 .*table tuned has the index mine' '--replace announces an index that was added'
	run query 'CREATE INDEX mine ON tuned (b)'
	like "$err" 'mine' 'and keeps it'
}

target=postgresql url=$POSTGRESQL/postgres
application 'int GENERATED ALWAYS AS IDENTITY PRIMARY KEY'
target=drover url=$C/cluster.ini
application 'INTEGER PRIMARY KEY AUTOINCREMENT'
for address in "http://127.0.0.1:$((base + 2))" "mysql://root@127.0.0.1:$((base + 3))/main"; do
	run "$DROVER" load schema "$address" --tables baskets
	is "$out" "$(<drover.yaml)" "${address%%:*} gives the same file"
done
mariadb --no-defaults -h 127.0.0.1 -P $((base + 3)) -u root main -e 'CREATE TABLE days (at datetime(3) PRIMARY KEY, n int);
	CREATE TABLE hours (id int PRIMARY KEY, day datetime(3) NOT NULL, FOREIGN KEY (day) REFERENCES days (at))'
"$DROVER" load schema "$url" --tables hours --file times.yaml 2>/dev/null
run_is 0 "times with a fraction work as keys of MySQL tables in drover's own protocol" load run times.yaml --duration 100ms
url=http://127.0.0.1:$((base + 2)) run_is 0 'and over HTTP' load run times.yaml --replace --duration 100ms
run_is 0 'and are verified' load verify times.yaml
# A sale needs a clerk of its shop, and the keys of clerks allow two rows. So shops get two, and openings four.
query 'CREATE TABLE shops (id int PRIMARY KEY);
	CREATE TABLE openings (shop int REFERENCES shops, late boolean, PRIMARY KEY (shop, late));
	CREATE TABLE clerks (shop int REFERENCES shops, id int, head boolean NOT NULL UNIQUE, PRIMARY KEY (shop, id));
	CREATE TABLE sales (shop int REFERENCES shops, id int, clerk int NOT NULL, PRIMARY KEY (shop, id),
		FOREIGN KEY (shop, clerk) REFERENCES clerks (shop, id))'
run_is 0 "a table's rows are limited to fit another's keys" \
	"$DROVER" load schema "$url" --tables openings,sales --file shops.yaml
like "$err" 'shops: sales needs a row of clerks for each of its rows, which allows at most 2 ' 'with the reason'
run_is 0 'and the tables are filled' load run shops.yaml
is "$(query 'SELECT (SELECT count(*) FROM shops), (SELECT count(*) FROM openings), count(*) FROM sales')" \
	$'2\t4\t60' 'each as far as it can be'
target=mysql url=$MARIADB/app
mariadb --no-defaults -h 127.0.0.1 -P "${MARIADB##*:}" -u root -e 'CREATE DATABASE app'
application 'int AUTO_INCREMENT PRIMARY KEY'

query "CREATE USER reader@'127.0.0.1' IDENTIFIED BY 'a b'; GRANT SELECT ON app.* TO reader@'127.0.0.1'"
echo 'a b' >password
run "$DROVER" load schema "${url/root/reader}" --password-file password --tables baskets
like "$out" 'columns: \[user_id\], references: users' 'a user who may only read gets the foreign keys'
like "$err" 'SELECT privilege.*CHECK' 'and is told what stays hidden'

# --- what is refused ---

run_is 8 'an existing file is not overwritten' "$DROVER" load schema "$url" --file mysql.yaml
run "$DROVER" load schema "$url" --tables nothing
like "$code $err" "^1 .*no table 'nothing'" 'a missing table is named'
sed '/^    indexes:/a\      - {columns: [age]}' mysql.yaml >index.yaml
run load run index.yaml --append
like "$code ${err##*$'\n'}" '^8 .*users exists without the index \(age\)' 'an index that the table lacks is not ignored'
query 'DELETE FROM users'
run load run mysql.yaml --tables baskets
like "$code ${err##*$'\n'}" '^8 .*refers to users, which is not filled' 'nor is an empty parent'
run load worker plain.yaml --tables baskets
like "$code $err" '^8 .*declare this foreign key' 'a foreign key that the file lacks is explained'
sed 's/{name: age, /&generator: {type: static, value: 0}, /' mysql.yaml >zero.yaml
run load run zero.yaml
like "$code $out $err" 'baskets.* waits for rows .*worker-. has failed' 'a worker does not wait for one that has failed'
run load run zero.yaml --replace
like "$code ${err//$'\n'/ }" '^1 .*--replace has already emptied.*no request succeeded' 'a rejected first batch is no refusal'
run load worker mysql.yaml --replace --workers 2 --metrics-output alone/worker-1.json
like "$code $err" '^2 .*--replace needs --coordinator' 'several workers cannot replace without a coordinator'

query 'CREATE TABLE old (id int PRIMARY KEY, a int DEFAULT 1); INSERT INTO old VALUES (1, 1)'
printf 'tables: [{name: old, columns: {id: int, b: int}}]\n' >old.yaml
sed '$a plausible: true' old.yaml >new.yaml
run load worker new.yaml --replace
like "$code $(query 'SELECT count(*) FROM old') $err" '^8 1 .*old exists without the column b' \
	'a table with other columns is not emptied'
run_is 0 'but a schema of release 0.2.0 drops it, as it did then' load worker old.yaml --replace

# --- workers that fail or are killed ---

target=postgresql url=$POSTGRESQL/postgres
printf 'tables:\n  - {name: big, rows: 20000, columns: {id: int}}\n' >big.yaml
query 'CREATE TABLE viewed (id int PRIMARY KEY); CREATE VIEW v AS TABLE viewed'
printf 'tables: [{name: viewed, columns: {id: int}}]\n' >viewed.yaml
run load run viewed.yaml --replace
like "$(query 'SELECT count(*) FROM viewed') ${err##*$'\n'}" '^0 .*did not start.*cannot drop.*another worker failed' \
	'if one worker cannot start, none does'

has_rows() { [ "$(query "SELECT count(*) > 100 FROM $1" 2>/dev/null)" = t ]; }
resume() { # SCHEMA TABLE FLAG...
	local flags=(--schema "$1" --connection-string "$url" --batch-size 20 --metrics-output "$2/worker-1.json" "${@:3}")
	background "$DROVER" load worker "${flags[@]}" >/dev/null 2>&1
	until_true 60 has_rows "$2" || give_up 'the worker writes rows'
	{ kill -KILL $! && wait $!; } 2>/dev/null
	# However far it came, it may not have finished, and several batches may have been under way.
	sed -i '1s/=$/+/; 3s/^##\(.*\)/--\1/' "$2/worker-1.progress"
	run_is 0 "$2: a killed worker resumes on PostgreSQL" timeout 100 "$DROVER" load worker "${flags[@]}"
	run_is 0 'with every row once' "$DROVER" load verify --schema "$1" --connection-string "$url" "${@:3}"
}
resume big.yaml big
is "$(query "SELECT count(*) FROM pg_index WHERE indrelid = 'big'::regclass")" 1 'and the primary key'
url=$POSTGRESQL/other
resume keys.yaml orders --row-count 300

finish
