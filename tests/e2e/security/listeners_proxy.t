#!/bin/bash
# Requests that come through a web server, or from a service's account, need a login although they are local.
# Needs: root curl mariadb nginx
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

start_cluster c --nodes 1
direct=http://127.0.0.1:$((base + 2))
ask() { # URL SQL [FLAG...]
	curl -s --max-time 60 "$1/v1/api/sql" -d "{\"sql\":\"$2\"}" "${@:3}"
}
status() { # FLAG...
	curl -s --max-time 60 -o /dev/null -w '%{http_code}' "$@"
}
must_write 'CREATE TABLE t(id INTEGER PRIMARY KEY, v INT); INSERT INTO t VALUES(1, 1)'
must_write "CREATE USER ann PASSWORD 'one' ROLE writer"

# The page's configuration as it stands there, but for the ports.
"$ROOT/scripts/examples" --block 1 "$ROOT/docs/applications/http.md" >"$WORK/page.conf"
like "$(cat "$WORK/page.conf")" 'proxy_buffering off' 'drover-http(7) has a configuration for nginx'
sed -i "s/listen 80;/listen 127.0.0.1:$((base + 30));/; s/127\.0\.0\.1:8001/127.0.0.1:$((base + 2))/" \
	"$WORK/page.conf"
mkdir "$WORK/nginx"
cat >"$WORK/nginx.conf" <<CONF
daemon off;
user www-data;
worker_processes 1;
pid $WORK/nginx/pid;
error_log $WORK/nginx/error.log;
events {}
http {
	access_log off;
	client_body_temp_path $WORK/nginx/body;
	proxy_temp_path $WORK/nginx/proxy;
	fastcgi_temp_path $WORK/nginx/fastcgi;
	uwsgi_temp_path $WORK/nginx/uwsgi;
	scgi_temp_path $WORK/nginx/scgi;
	include $WORK/page.conf;
	server {
		listen 127.0.0.1:$((base + 31));
		location / {
			proxy_pass http://127.0.0.1:$((base + 2));
		}
	}
}
CONF
page=http://127.0.0.1:$((base + 30))
bare=http://127.0.0.1:$((base + 31))
background nginx -p "$WORK/nginx" -c "$WORK/nginx.conf"
serves() { [ "$(status "$1/health")" = 200 ]; }
until_true 60 serves "$bare" || give_up "nginx serves: $(cat "$WORK/nginx/error.log")"
for proxy in "$bare" "$page"; do
	name=$([ "$proxy" = "$bare" ] && echo 'nginx as it comes' || echo "the page's nginx")
	like "$(ask "$proxy" 'SELECT * FROM t')" MISSING_AUTHORIZATION "behind $name one has to log in"
	is "$(status "$proxy/v1/api/wal?from=1")" 401 'also for the change feed'
	like "$(ask "$proxy" 'SELECT * FROM t' -u ann:one)" '\["1",1\]' 'and then gets in'
done
background curl -sN -u ann:one "$page/v1/api/wal?table=t" >"$WORK/feed"
feeds() { grep -q '"v":41' "$WORK/feed" || { ask "$direct" 'UPDATE t SET v = 41 - (v = 41)' >/dev/null && false; }; }
holds 'the change feed comes through it as things happen' until_true 60 feeds
kill "${children[-1]}"
like "$(setpriv --reuid www-data --regid www-data --clear-groups mariadb --no-defaults -h 127.0.0.1 \
	-P $((base + 3)) -u root -e 'SELECT 1' main 2>&1)" 'ERROR 1045' \
	"a service's account has to log in over MySQL too"
like "$(ask "$direct" 'SELECT * FROM t')" success 'at the shell one still needs no login'
is "$(mariadb --no-defaults -h 127.0.0.1 -P $((base + 3)) -u root -N -e 'SELECT 42' main 2>&1)" 42 'nor over MySQL'

finish
