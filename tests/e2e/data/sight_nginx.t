#!/bin/bash
# A change feed over HTTP passes through nginx with its default settings, without being buffered.
# Needs: curl nginx
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

start_cluster c --nodes 1
must_write 'CREATE TABLE shared(id INTEGER PRIMARY KEY, mail TEXT)'
must_write "CREATE USER alice PASSWORD 'pw' ROLE writer"

port=$((base + 12))
cat >"$WORK/nginx.conf" <<CONF
daemon off;
master_process off;
pid $WORK/nginx.pid;
error_log $WORK/nginx.log;
events {}
http {
	access_log off;
	client_body_temp_path $WORK/nginx-body;
	proxy_temp_path $WORK/nginx-proxy;
	fastcgi_temp_path $WORK/nginx-fastcgi;
	uwsgi_temp_path $WORK/nginx-uwsgi;
	scgi_temp_path $WORK/nginx-scgi;
	server {
		listen 127.0.0.1:$port;
		location / { proxy_pass http://127.0.0.1:$((base + 2)); }
	}
}
CONF
background "$(PATH=$PATH:/usr/sbin command -v nginx || echo nginx)" -c "$WORK/nginx.conf" -e "$WORK/nginx.log"
behind_nginx() {
	curl -s -u alice:pw "http://127.0.0.1:$port/v1/api/sql" -d '{"sql":"SELECT 1"}' | grep -q '"success"'
}
holds 'nginx stands before node 1' until_true 60 behind_nginx
background curl -sN -u alice:pw "http://127.0.0.1:$port/v1/api/wal" >"$WORK/proxied"
holds 'a feed through it opens at once' until_true 60 grep -q '^: at' "$WORK/proxied"
must_write "INSERT INTO shared(mail) VALUES('through nginx')"
holds 'and tells a change while it is open' until_true 60 grep -q '"through nginx"' "$WORK/proxied"
finish
