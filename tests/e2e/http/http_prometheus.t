#!/bin/bash
# Prometheus accepts the metrics, the alerts and the dashboard's queries, and scrapes a cluster.
# Needs: curl prometheus
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

port() { # NODE
	echo $((base + 4 * ($1 - 1) + 2))
}

start_cluster c --nodes 3
must_write 'CREATE TABLE t(x); INSERT INTO t VALUES(1)'
run_is 0 'a node has metrics' curl -sSf -o "$WORK/metrics" "http://127.0.0.1:$(port 1)/metrics"
is "$(promtool check metrics <"$WORK/metrics" 2>&1; echo $?)" 0 'promtool has nothing to say'
run_is 0 'the alerts are sound' promtool check rules "$ROOT/ini/watch/alerts.yml"
run_is 0 'and fire when they should' promtool test rules "$ROOT/tests/watch/alerts.yml"

cat >"$WORK/prometheus.yml" <<YML
global: {scrape_interval: 500ms}
scrape_configs:
  - job_name: drover
    static_configs:
      - targets: ['127.0.0.1:$(port 1)', '127.0.0.1:$(port 2)', '127.0.0.1:$(port 3)']
YML
background prometheus --config.file="$WORK/prometheus.yml" --storage.tsdb.path="$WORK/tsdb" \
	--web.listen-address="127.0.0.1:$((base + 12))" --log.level=error
scraped() { # how many nodes say that they are members of a group of three
	curl -s "http://127.0.0.1:$((base + 12))/api/v1/query" \
		--data-urlencode 'query=count(drover_raft_members{group="meta"} == 3)' |
		grep -q '"3"\]'
}
holds 'Prometheus reads three agents' until_true 60 scraped
perl -MJSON::PP -0777 -ne '
	for my $panel (@{decode_json($_)->{panels}}) {
		print map { s/\$job/drover/g; s/\$__rate_interval/1m/g; "$_\n" } map { $_->{expr} } @{$panel->{targets} || []};
	}' "$ROOT/ini/watch/dashboard.json" >"$WORK/queries"
while read -r query; do
	curl -s "http://127.0.0.1:$((base + 12))/api/v1/query" --data-urlencode "query=$query" |
		grep -q '^{"status":"success"' || echo "$query"
done <"$WORK/queries" >"$WORK/misunderstood"
is "$(cat "$WORK/misunderstood")" '' 'and understands what the dashboard asks'
holds 'which is much' test "$(wc -l <"$WORK/queries")" -gt 20

finish
