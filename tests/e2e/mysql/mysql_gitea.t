#!/bin/bash
# Gitea installs itself, takes changes through its API and shows its pages, with mysql_defaults.
# Needs: gitea mariadb
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

start_cluster c --nodes 1 --mysql-defaults
wait_for 60 log_has 1 'feature level [3-9]'
mariadb --no-defaults -h 127.0.0.1 -P $((base + 3)) -u root -e 'CREATE DATABASE gitea'
export HOME=$WORK GITEA_WORK_DIR=$WORK/gitea
url=http://127.0.0.1:$((base + 4))
gitea=("$ROOT/build/gitea/bin/gitea" -c "$WORK/app.ini")
cat >"$WORK/app.ini" <<END
I_AM_BEING_UNSAFE_RUNNING_AS_ROOT = true
[database]
DB_TYPE = mysql
HOST = 127.0.0.1:$((base + 3))
NAME = gitea
USER = root
[server]
HTTP_ADDR = 127.0.0.1
HTTP_PORT = $((base + 4))
DISABLE_SSH = true
OFFLINE_MODE = true
[security]
INSTALL_LOCK = true
[service]
ENABLE_REVERSE_PROXY_AUTHENTICATION = true
[cron.update_checker]
ENABLED = false
END
run_is 0 'Gitea creates its tables' "${gitea[@]}" migrate
run_is 0 'and a user' "${gitea[@]}" admin user create --admin --username ann --password ann-pass-1 --email ann@example.org
"${gitea[@]}" web >"$WORK/gitea.log" 2>&1 &
children+=($!)
wait_for 120 curl -sf -o /dev/null "$url/api/healthz"

api() { # METHOD PATH [JSON]
	run_is 0 "$1 $2" curl -sS --fail-with-body -u ann:ann-pass-1 -X "$1" --json "${3:-}" "$url/api/v1/$2"
}
api POST orgs '{"username":"team"}'
api POST user/repos '{"name":"r","auto_init":true}'
api POST repos/ann/r/labels '{"name":"bug","color":"#ff0000"}'
api POST repos/ann/r/milestones '{"title":"first"}'
api POST repos/ann/r/issues '{"title":"Broken","labels":[1],"milestone":1,"assignees":["ann"]}'
api POST repos/ann/r/issues/1/comments '{"body":"Still broken"}'
api POST repos/ann/r/issues/1/times '{"time":60}'
api POST repos/ann/r/contents/a '{"content":"YQo=","new_branch":"fix"}'
api POST repos/ann/r/pulls '{"title":"Fix","head":"fix","base":"main"}'
api POST repos/ann/r/pulls/2/reviews '{"event":"COMMENT","body":"Good"}'
api POST repos/ann/r/statuses/main '{"state":"success","context":"ci"}'
api POST repos/ann/r/releases '{"tag_name":"v1","name":"First"}'
api POST repos/ann/r/forks '{"organization":"team"}'
api PUT repos/ann/r/topics/sql
api PATCH repos/ann/r/issues/1 '{"state":"closed"}'
for page in '' issues pulls milestones notifications explore/{repos,users}'?q=r' 'ann?tab=activity' team org/team/dashboard \
	ann/r{,/issues,/issues/1,/issues/new,/pulls,/pulls/2,/releases,/releases/new,/tags,/branches,/labels,/milestones,/activity} \
	-/admin{,/users,/repos,/self_check,/monitor/stats}; do
	is "$(curl -s -o /dev/null -w '%{http_code}' -H 'X-WEBAUTH-USER: ann' "$url/$page")" 200 "the page /$page"
done
run_is 0 'the database is consistent' "${gitea[@]}" doctor check --run check-db-consistency
api DELETE repos/ann/r
is "$(grep -E 'Error [0-9]{4}|\[E\]' "$WORK/gitea.log" | grep -v 'using the root user')" '' 'Gitea logs no error'

finish
