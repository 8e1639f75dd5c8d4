#!/bin/bash
# Programs with an ORM work as with MySQL: they make their tables, find them as they made them, change
# them, and work with rows. Django, SQLAlchemy with Alembic, TypeORM, Drizzle, each at another node.
# Needs: mariadb mysql2 orms
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
export NODE_PATH=$ROOT/build/orms/node_modules PYTHONDONTWRITEBYTECODE=1
programs=$ROOT/tests/e2e/orms

STATISTICS=yes start_cluster c --nodes 3
wait_for 60 log_has 1 'feature level [2-9]'

# Its lines are tests; the last one says that there are no more.
shown_by() { # NAME COMMAND...
	local name=$1 line
	shift
	timeout -k 10 $((120 * ${E2E_PATIENCE:-1})) "$@" >"$WORK/shown" 2>&1
	said=$(tail -n 20 "$WORK/shown")
	while read -r line; do
		case $line in
		'ok - '*) pass "$name: ${line#ok - }" ;;
		'not ok - '*) fail "$name: ${line#not ok - }" ;;
		esac
	done <"$WORK/shown"
	is "$(tail -n 1 "$WORK/shown")" end "$name comes to its end"
}

mkdir -p "$WORK/django/library_migrations" "$WORK/drizzle"
touch "$WORK/django/library_migrations/__init__.py"
mariadb --no-defaults --protocol=tcp -h 127.0.0.1 -P $((base + 3)) -u root -e \
	'CREATE DATABASE django; CREATE DATABASE alchemy; CREATE DATABASE typeorm; CREATE DATABASE drizzle'
for edition in first second; do
	shown_by Django /usr/bin/python3 "$programs/django_library.py" $((base + 3)) "$WORK/django" $edition
done
shown_by SQLAlchemy /usr/bin/python3 "$programs/sqlalchemy_library.py" $((base + 7))
shown_by TypeORM node "$programs/typeorm.js" $((base + 11))
shown_by Drizzle node "$programs/drizzle.js" $((base + 3)) "$WORK/drizzle"

finish
