#!/bin/bash
# Continuous backup to MinIO: versioning, object lock, missing permissions, an idle cluster and concurrent
# uploads. MinIO has no Glacier, so the proxy imitates its error.
#
# Needs: minio
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/backup/s3.sh
. "$(dirname "$0")/s3.sh"
export TMPDIR=$WORK

configure() { # BUCKET?SETTING XML
	s3_curl "$1=" -X PUT -H 'Content-Type: text/xml' -d "$2" \
		-H "Content-MD5: $(printf %s "$2" | openssl md5 -binary | base64)" || give_up "$1 is set"
}
rule() { echo "$*" >"$S3_FAULTS.rules"; }
no_rule() { : >"$S3_FAULTS.rules"; }
has_requests() { [ "$(s3_requests "$2")" -ge "$1" ]; }
has_versions() { # BUCKET PREFIX REGEX: of the numbers of versions and delete markers
	s3_curl "$1?prefix=${2//\//%2F}&versions=" &&
		[[ "$(grep -o '<Version>' <<<"$out" | wc -l) $(grep -o '<DeleteMarker>' <<<"$out" | wc -l)" =~ ^$3$ ]]
}
restores_rows() { # ROWS [FLAG...]
	exits_with 0 d restore "$url" --only main -d copy --yes "${@:2}" && sql_gives "$1" 'SELECT count(*) FROM t' -d copy
}
# Three rounds in a row write nothing. Each looks for the state.
is_quiet() {
	s3_forget
	wait_for 60 has_requests 3 'GET .*/state/'
	[ "$(s3_requests 'PUT|DELETE|.*list-type')" = 0 ]
}

start_cluster c --nodes 1 --shards 2
start_s3 http
start_s3_proxy
must_write 'CREATE TABLE t(x); INSERT INTO t VALUES(1)'
must fs create docs --copies 1
seq 30000 >"$WORK/file"
must fs put "$WORK/file" docs:

# --- versioning ---

# libcurl resolves every name below localhost to the loopback address.
url="s3://bucket/a?endpoint=${S3_PROXY/127.0.0.1/s3.localhost}&style=virtual"
configure 'bucket?versioning' '<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>'
run_is 0 'the backup is enabled in virtual-hosted style' d backup enable "$url" --max-lag 1s --retain 1s
like "$out" 'warning +the bucket is versioned.*"Prefix":"a/".*NoncurrentDays' 'and names the missing lifecycle rule'
is "$(s3_requests '.* /bucket')" 0 'no path has the bucket'
like "$(d status)" 'backup: .*bucket needs attention' 'status points to the warning'
configure 'bucket?lifecycle' '<LifecycleConfiguration><Rule><ID>drover</ID><Status>Enabled</Status>
	<Filter><Prefix>a/</Prefix></Filter>
	<NoncurrentVersionExpiration><NoncurrentDays>7</NoncurrentDays></NoncurrentVersionExpiration>
	<Expiration><ExpiredObjectDeleteMarker>true</ExpiredObjectDeleteMarker></Expiration></Rule></LifecycleConfiguration>'
must backup now
holds 'that rule ends the warning' backup_has '$_->{bucket_warning} eq ""'
holds 'old states leave neither versions nor delete markers' until_true 60 has_versions bucket a/state/ '1 0'

# --- archived chunks ---

rule 403:InvalidObjectState 'GET /a/chunks/'
s3_forget
run_is 0 'an archived chunk does not fail a base copy' d backup now --base
is "$(s3_requests '.* /a/chunks/')" 0 'which sends no request for a stored chunk'
run_is 1 'it fails a verification' d backup verify "$url" --latest
like_without "$err" 'chunks/.* is archived' credentials 'with the true reason'
run_is 3 'the next base copy' d backup now --base
is "$(s3_requests 'PUT .*/chunks/')" 1 'uploads it again'
chunk=$(grep -om 1 '/a/chunks/.*' "$S3_FAULTS.log")
no_rule
must backup verify "$url" --latest
s3_curl "bucket$chunk" -X DELETE || give_up 'the chunk is deleted'
must backup now --base
run_is 0 'any base copy replaces a missing chunk' d backup verify "$url" --latest

# --- an idle cluster ---

holds 'base copies expire without writes, and the bucket keeps their versions' \
	until_true 60 has_versions bucket a/base/3- '[1-9] [1-9]'
holds 'an idle cluster neither writes nor lists' until_true 60 is_quiet
holds 'its lag stays below the age of the stored time' \
	until_true 60 backup_has '$_->{lag_ms} + 900 < ($_->{time_us} - $_->{until_us}) / 1000'
idle=$(date -u +%FT%T.%6NZ)
run_is 8 'a time after the stored one is refused' d restore "$url" --only main -d copy --until 2099-01-01
like "$err" 'idle cluster.*omit --until' 'with advice'
holds 'unless the cluster can confirm it' restores_rows 1 --until "$idle"
is_shipped_unasked() { # GROUP COMMAND...
	must backup now -o json
	local before
	before=$(j "\$_->{shipped}[$1]")
	"${@:2}"
	until_true 60 backup_has "\$_->{shipped}[$1] > $before"
}
holds "a change of files is no mount's heartbeat" is_shipped_unasked 2 must fs mkdir docs:/new
must_write 'CREATE TABLE fs_session(x); INSERT INTO fs_session VALUES(1)'
holds "nor is one of a user's table fs_session" is_shipped_unasked 1 must_write 'UPDATE fs_session SET x = 2'
holds 'the next write is shipped unasked' is_shipped_unasked 1 must_write 'INSERT INTO t VALUES(2)'
holds 'and restored' restores_rows 2

wait_for 60 is_quiet
rule 403:AccessDenied GET
holds 'a target that cannot be read is noticed' until_true 60 backup_has '$_->{error}'
no_rule
must backup now
rule 403:AccessDenied PUT
must fault add n1 clock 10m --yes
holds 'after ten minutes, so is one that cannot be written' until_true 60 backup_has '($_->{error} // "") =~ /cannot write/'
must fault clear
no_rule

# --- concurrent uploads, of which the first fails ---

must backup now -o json
shipped=$(j '$_->{shipped}[1]')
echo 'slow*' >"$S3_FAULTS"
rule 403:AccessDenied "PUT /a/log/[0-9]+-1/0*$((shipped + 1))-"
s3_forget
for _ in 1 2 3 4 5 6; do
	must_write 'INSERT INTO t VALUES(randomblob(700000))'
done
holds 'later objects are uploaded beside a failing one' until_true 60 has_requests 2 'PUT slow.*/log/[0-9]+-1/'
wait_for 60 backup_has '$_->{error}'
is "$(j '$_->{shipped}[1]')" "$shipped" 'the position stays before the hole'
: >"$S3_FAULTS"
url="s3://bucket/a?endpoint=$S3" holds 'and so does a restore' restores_rows 2
must kill 1 --yes
no_rule
must start 1
must backup now
holds 'a new shipper fills it' restores_rows 8
must_write 'DROP NAMESPACE copy CASCADE; DELETE FROM t WHERE rowid > 1'

# --- a scheduled verification that hangs and dies ---

rule stall 'GET /a/chunks/'
agent=$(pid_of 1)
has_child() { child=$(pgrep -P "$agent"); }
s3_forget
must backup enable "$url" --verify-every 1s
wait_for 60 has_requests 1 'GET stall'
wait_for 60 has_child
is "$(<"/proc/$child/oom_score_adj") $(ps -o cls= -p "$child" | xargs)" '1000 B' 'a verification runs in a background process'
run_is 0 'shipping goes on beside it' d backup now
kill -KILL "$child"
holds 'the agent survives its death' until_true 60 log_has 1 'scheduled verification: droverd replay exited unexpectedly'
holds 'and tries again' until_true 60 has_child
run d backup enable "$url" --verify-every 0
holds 'the process ends with its shipper' until_true 60 is_gone "$child"
no_rule

# --- buckets that protect their versions ---

s3_curl locked -X PUT -H 'x-amz-bucket-object-lock-enabled: true' || give_up 'a bucket is created'
configure 'locked?object-lock' '<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled>
	<Rule><DefaultRetention><Mode>GOVERNANCE</Mode><Days>1</Days></DefaultRetention></Rule></ObjectLockConfiguration>'
url="s3://locked/a?endpoint=$S3_PROXY"
run_is 0 'a bucket with object lock works' d backup enable "$url"
holds 'and keeps old states' has_versions locked a/state/ '[0-9]+ [1-9][0-9]*'
ships_without_listing() {
	s3_forget
	must_write 'UPDATE t SET x = x + 1'
	wait_for 60 has_requests 1 'DELETE .*/state/'
	[ "$(s3_requests '.*(list-type|versionId)')" = 0 ]
}
holds 'whose delete markers a round does not list' until_true 60 ships_without_listing

run curl -sS --aws-sigv4 aws:amz:us-east-1:sts -u "$AWS_ACCESS_KEY_ID:$AWS_SECRET_ACCESS_KEY" "$S3/" \
	-d 'Action=AssumeRole&Version=2011-06-15' --data-urlencode 'Policy={"Version":"2012-10-17","Statement":[{"Effect":"Allow",
	"Action":["s3:ListBucket","s3:GetObject","s3:PutObject","s3:DeleteObject"],"Resource":["arn:aws:s3:::*"]}]}'
field() { grep -oP "<$1>\K[^<]*" <<<"$out"; }
AWS_ACCESS_KEY_ID=$(field AccessKeyId) AWS_SECRET_ACCESS_KEY=$(field SecretAccessKey) AWS_SESSION_TOKEN=$(field SessionToken) \
	run_is 0 'so do the four basic permissions' d backup enable "s3://bucket/b?endpoint=$S3"
like "$out" 'is versioned and its lifecycle rules cannot be read' 'with which versioning is still noticed'
finish
