#!/bin/bash
# A busy application moves into the cluster, back, in again and on to a new server, while the command, the
# server and the leader are killed. An independent client compares both sides: tests/e2e/migrate/migration.
#
#   SEED=7       chooses the operations and the victims, but not their timing
#   KILLS=100    their number (10)
#   THOROUGH=1   a fresh seed, 100 kills, and larger rows and transactions
#
# Needs: mariadbd pymysql early
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/migrate/migrate.sh
. "$(dirname "$0")/migrate.sh"

[ -z "${THOROUGH:-}" ] || SEGMENT_MB=64 KILLS=${KILLS:-100}
: "${SEED:=$DEFAULT_SEED}" "${KILLS:=10}"
export TZ=America/New_York
start_server --event-scheduler=ON --max-binlog-size=4M
old=$SERVER_DIR
start_server --event-scheduler=ON --default-time-zone=+05:30
start_mysql_cluster 3

/usr/bin/python3 -B "$ROOT/tests/e2e/migrate/migration" "$DROVER" "$C/cluster.ini" "$base" "$SEED" "$KILLS" \
	"$old" "$SERVER_DIR" 2>&1 | sed -u 's/^/# /'
is "${PIPESTATUS[0]}" 0 "SEED=$SEED: no row is lost, doubled or changed through $KILLS kills"
verify_ok "the cluster's nodes agree"
finish
