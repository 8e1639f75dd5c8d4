#!/bin/bash
# A cluster written by release 0.4.0 opens whole. Its table grants, definers and geometry columns act as
# before, its event runs, its unsent alert is delivered, and its import resumes at the bookmark. Its replica's
# offline queue is merged, and the repository of its continuous backup is verified, restored and continued.
# tests/data/0.4.0/make wrote it, and recorded what 0.4.0 reads from it.
# Needs: curl mariadbd-any pymysql
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/data/0.4.0/contents.sh
. "$ROOT/tests/data/0.4.0/contents.sh"
# shellcheck source=tests/e2e/releases/released.sh
. "$(dirname "$0")/released.sh"

event_runs() { # NAME
	must_on_cluster 'INSERT INTO jobs (id) VALUES (2)' shop
	holds "$1" until_true 60 cluster_gives event 'SELECT done_by FROM jobs WHERE id = 2' shop
}

was_posted() { # STATE
	said=$(<"$WORK/alerts")
	grep -qx "$(<"$DATA/incident.txt") $1" "$WORK/alerts"
}

background env PYTHONPATH="$ROOT/tests/e2e/clients" /usr/bin/python3 -Bu -c '
import sys, time, webhook
hook = webhook.Receiver(int(sys.argv[1]))
print("ready")
for _ in range(9000):
    while hook.accepted:
        message = hook.accepted.pop(0)
        print(message.get("incident"), message["state"])
    time.sleep(0.1)' "$WEBHOOK_PORT" >"$WORK/alerts"
wait_for 60 grep -q ready "$WORK/alerts"

restore_released
is "$(d config get mysql_checks)" reject 'the new cluster keeps its checks'
must_on_cluster 'ALTER EVENT shop.work ENABLE'
event_runs 'the restored event runs once it is enabled'
must kill all --yes

open_released "$MADE_AT"
event_runs 'the event runs'
holds 'the unsent alert is delivered' until_true 60 was_posted firing
holds 'and resolved' until_true 60 was_posted resolved

start_source "$DATA/source.binlog"
must_on_server "INSERT INTO crm.contacts (name) VALUES ('Di')"
run_is 0 'the import resumes' d import "$URL/crm" --verify
like_without "$out" 'no differences' Copied 'without copying again'
is "$(on_cluster 'SELECT name FROM crm.contacts ORDER BY id' | xargs)" 'Zoë Renée Cy Di' 'and applies what came after its bookmark'
run_is 0 'it is cut over' d import "$URL/crm" --cutover --quiet-time 100ms --watch 0s
is "$(on_cluster "INSERT INTO crm.contacts (name) VALUES ('Ed'); SELECT LAST_INSERT_ID()")" 5 'which opens the copy'

continue_backup

finish
