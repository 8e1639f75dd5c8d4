#!/bin/bash
# What clients ask about tables has MariaDB's answers, and a dump loads into either server.
# Needs: mariadbd
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/testing/load_servers.sh
. "$(dirname "$0")/../testing/load_servers.sh"

start_beside_mariadb --nodes 1
client() { # PORT…
	mariadb --no-defaults --protocol=tcp -h 127.0.0.1 -u root -P "$@"
}

answers() { # PORT FILE: each statement with its rows
	client "$1" -n -B -v --force "${3:-main}" <"$(dirname "$0")/../../data/mysql/$2.txt" \
		2>"$WORK/errors"
	cat "$WORK/errors"
}
answers "${MARIADB##*:}" show >"$WORK/wanted"
answers $((base + 3)) show >"$WORK/got"
is "$(differences show)" '' 'the answers are the same'

answers "${MARIADB##*:}" define >"$WORK/wanted"
answers $((base + 3)) define >"$WORK/got"
is "$(differences define)" '' 'also about all kinds of definitions'

# A session's own tables, beside the others.
for port in "${MARIADB##*:}" $((base + 3)); do
	client "$port" -e 'CREATE DATABASE own CHARACTER SET utf8mb4 COLLATE utf8mb4_bin'
done
answers "${MARIADB##*:}" temporary own >"$WORK/wanted"
answers $((base + 3)) temporary own >"$WORK/got"
is "$(diff -U3 "$WORK/wanted" "$WORK/got" | head -n 60)" '' 'also of temporary tables'

# A dump, from here to there and back.
dump() { # PORT DATABASE…
	mariadb-dump --no-defaults --protocol=tcp -h 127.0.0.1 -u root --skip-comments -P "$@"
}
client $((base + 3)) main -e "INSERT INTO p (name, t, ts, bi) VALUES ('a', 'b', '2024-01-05 00:00:00', 1);
	CREATE TRIGGER louder BEFORE INSERT ON p FOR EACH ROW SET NEW.name = UPPER(NEW.name)"
for port in "${MARIADB##*:}" $((base + 3)); do
	client "$port" -e 'CREATE DATABASE copy CHARACTER SET utf8mb4 COLLATE utf8mb4_bin'
done
dump $((base + 3)) main >"$WORK/first.sql"
is "$(client "${MARIADB##*:}" copy <"$WORK/first.sql" 2>&1)" '' 'MariaDB takes a dump'
dump "${MARIADB##*:}" copy >"$WORK/second.sql"
is "$(client $((base + 3)) copy <"$WORK/second.sql" 2>&1)" '' 'and drover takes the one that MariaDB makes of it'
dump $((base + 3)) copy p c >"$WORK/third.sql"
is "$(diff <(dump $((base + 3)) main p c) "$WORK/third.sql")" '' 'the tables are the same as before'

# One of MariaDB's, with all kinds of definitions. The client that loaded them shows in the views
# and triggers.
whole() { # PORT
	dump "$1" --databases dumped | grep -av '/\*!5000[13] SET '
}
client "${MARIADB##*:}" --default-character-set=utf8mb4 <"$(dirname "$0")/../../data/mysql/dumped.sql"
whole "${MARIADB##*:}" >"$WORK/first.sql"
is "$(client $((base + 3)) <"$WORK/first.sql" 2>&1)" '' 'drover takes a whole database of MariaDB'
whole $((base + 3)) >"$WORK/second.sql"
client "${MARIADB##*:}" -e 'DROP DATABASE dumped'
is "$(client "${MARIADB##*:}" <"$WORK/second.sql" 2>&1)" '' 'which takes it back'
is "$(whole "${MARIADB##*:}" | diff -a "$WORK/first.sql" -)" '' 'and it is the same'

finish
