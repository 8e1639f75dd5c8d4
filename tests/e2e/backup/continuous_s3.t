#!/bin/bash
# Continuous backup to a real S3 server: the credentials and the key stay secret, and random times of a
# random history are restored (clients/continuous.py).
#
# Needs: early minio pymysql
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/python.sh
. "$(dirname "$0")/../python.sh"
# shellcheck source=tests/e2e/backup/s3.sh
. "$(dirname "$0")/s3.sh"

# The agent starts first, so that it cannot have the credentials from its environment.
make_cluster secrets --nodes 1
set_key 1 log level debug
run_is 0 'a node starts with debug logging' d start all
start_s3 https
start_s3_proxy
url="s3://bucket/secrets?endpoint=$S3_PROXY"
seen=$WORK/seen
mkdir "$seen"

look() { # CODE NAME COMMAND...: keeps the output
	run_is "$@"
	cat "$WORK/out" "$WORK/err" >"$seen/$2"
}
look 2 'credentials in the URL are rejected' \
	d backup enable "s3://$AWS_ACCESS_KEY_ID:$AWS_SECRET_ACCESS_KEY@bucket/x?endpoint=$S3_PROXY"
look 2 'also as a parameter' d backup enable "$url&secret=$AWS_SECRET_ACCESS_KEY"
look 0 'the backup is enabled' d backup enable "$url" --max-lag 1s
must_write 'CREATE TABLE t(x)'

echo '403:AccessDenied*' >"$S3_FAULTS"
is_denied() {
	run d backup status -o json
	[[ $out = *AccessDenied* ]]
}
holds 'denied access is reported' until_true 60 is_denied
wait_for 60 has_health degraded
look 3 'also by status' d status -o json

echo '503:SlowDown*' >"$S3_FAULTS"
background d backup verify "$url" >"$seen/verify" 2>&1
helper_runs() {
	ps -eww -o args >"$seen/processes"
	grep -Eq "^[^ ]*droverd [a-z]" "$seen/processes"
}
holds 'the process list is taken while verify runs droverd' until_true 60 helper_runs
: >"$S3_FAULTS"
wait $!
wait_for 60 exits_with 0 d backup now

look 0 'backup status' d backup status -o json
look 0 'backup list' d backup list "$url" -o json
look 0 'a restore' d restore "$url" --only main -d copy
AWS_ACCESS_KEY_ID='' AWS_CA_BUNDLE='' look 0 "a restore with the cluster's credentials" d restore --only main -d copy -n
AWS_ACCESS_KEY_ID='' look 0 'which its own URL gets too' d backup list "$url"
AWS_ACCESS_KEY_ID='' look 2 'but no other' d backup list "${url/secrets/other}"
look 0 'the settings' d config list -o json
look 0 'the events' d logs --events -n 10000
look 0 'the metrics' curl -fsS "http://127.0.0.1:$((base + 2))/metrics"
for group in 0 1; do
	look 0 "the feed of group $group" d wal n1 -g $group --from 1 -o json
done
look 0 'a directory backup' d backup "$seen/backup/"
run_is 0 'the node stops' d stop all --yes

# Names the files that have a secret as it is, in hex, in base64 at any offset, or the key as bytes.
leaks() { # PATH...
	/usr/bin/python3 - "$C/keys/backup.key" "$@" <<-'END'
		import base64, os, pathlib, re, sys
		key = re.search("[0-9a-f]{64}", open(sys.argv[1]).read())[0]
		raw = [key.encode(), bytes.fromhex(key), os.environb[b"AWS_ACCESS_KEY_ID"], os.environb[b"AWS_SECRET_ACCESS_KEY"]]
		forms = raw + [s.hex().encode() for s in raw] + [base64.b64encode(s[i:])[:-4] for s in raw for i in range(3)]
		paths = [p for top in map(pathlib.Path, sys.argv[2:]) for p in [top, *top.rglob("*")] if not p.is_dir()]
		print([str(p) for p in paths for data in [p.read_bytes().lower()] if any(f.lower() in data for f in forms)])
	END
}
like "$(leaks "$C/keys")" backup.key 'the search finds the key in its file'
is "$(leaks "$seen" "$C/node1/droverd.log" "$C"/{cluster,node1/agent}.ini "$HOME" "$WORK/minio/data/bucket")" '[]' \
	'but no secret in any of these outputs, the log or the bucket'

diag "SEED=${SEED:-$DEFAULT_SEED}"
start_cluster live --shards 3
python_checks continuous.py "$(free_base)" "s3://bucket/random?endpoint=$S3_PROXY" "$WORK/minio/data/bucket/random" "$S3_FAULTS"
finish
