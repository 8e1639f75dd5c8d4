#!/bin/bash
# The object store on a real S3 server, over HTTPS and through a proxy that injects faults.
#
# Needs: minio e2e/objects_client
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/backup/objects.sh
. "$(dirname "$0")/objects.sh"
# shellcheck source=tests/e2e/backup/s3.sh
. "$(dirname "$0")/s3.sh"
start_s3 https
start_s3_proxy
export CA_PEM
CA_PEM=$(<"$S3_CA")

plan() { # FAULT...
	echo "$*" >"$S3_FAULTS"
	: >"$S3_FAULTS.log"
}
start_stalled() { # FILE
	plan stall
	background "$CLIENT" "s3://bucket?endpoint=$S3_PROXY" put stalled text >"$1"
	wait_for 60 grep -q stall "$S3_FAULTS.log"
}
start_stalled "$WORK/stopped"
kill $!
wait $!
like "$(<"$WORK/stopped")" ^CLOSED 'a stalled request can be stopped'
start_stalled "$WORK/stalled" # times out during the next checks
stalled=$!

url="s3://bucket/My_prefix/v1.0?endpoint=$S3"
for key in v1.0/README v1.0-other/x; do
	s3_curl "bucket/My_prefix/$key" -X PUT -d text || give_up 'foreign objects are written'
done
check_store

CA_PEM='' fails 'UNREACHABLE.*not trusted.*AWS_CA_BUNDLE' 'an unknown authority is rejected' has x
url=${url/127.0.0.1/localhost} fails 'UNREACHABLE.*not trusted' "and another host's certificate" has x
for verb in put create get has delete; do
	url=${url/bucket/missing} fails 'UNREACHABLE.*bucket does not exist' "$verb reports a missing bucket" $verb x text
done
url="$url&region=eu-west-1" fails 'UNREACHABLE.*use region=us-east-1' 'the right region is named' get x
AWS_SECRET_ACCESS_KEY=wrong fails 'AUTH.*SignatureDoesNotMatch' 'a wrong secret is reported' put x text
AWS_SECRET_ACCESS_KEY='' fails 'INVALID.*AWS_SECRET_ACCESS_KEY' 'and a missing one' put x text
AWS_SESSION_TOKEN=$'a\nb' fails INVALID 'a line break in a credential is rejected' put x text
SKEW_S=7200 gives '' 'a clock that is ahead is corrected' put x text
SKEW_S=-200000 gives '' 'and one that is behind' has x
SKEW_S=7200 AWS_SECRET_ACCESS_KEY=wrong fails AUTH 'which does not hide a wrong secret' has x

run curl -sS --cacert "$S3_CA" --aws-sigv4 aws:amz:us-east-1:sts -u "$AWS_ACCESS_KEY_ID:$AWS_SECRET_ACCESS_KEY" \
	-d 'Action=AssumeRole&Version=2011-06-15' "$S3/"
field() {
	grep -oP "<$1>\K[^<]*" <<<"$out"
}
AWS_ACCESS_KEY_ID=$(field AccessKeyId) AWS_SECRET_ACCESS_KEY=$(field SecretAccessKey) \
	AWS_SESSION_TOKEN=$(field SessionToken) gives text 'temporary credentials work' get x

wait $stalled
is "$?$(<"$WORK/stalled")" 0 'a stalled request times out and is retried'

url=${url/$S3/$S3_PROXY}
plan 503:SlowDown drop 400:RequestTimeout lose
gives '' 'a write is retried' put x 0123456789
plan cut 500:InternalError 429:TooManyRequests
gives 0123456789 'a read starts again from the beginning' get x
plan half pass cut
gives "$MANY" 'so does an incomplete page of a listing' list many/
plan v1
fails 'UNREACHABLE.*ListObjectsV2' 'a listing that cannot be continued is an error' list many/
plan '503:SlowDown*'
fails 'UNREACHABLE.*HTTP 503 SlowDown' 'retries end' get x
unlike "$out" "$AWS_ACCESS_KEY_ID" 'credentials that the server quotes are not shown'
plan 404:
fails UNREACHABLE "a web server's 404 is not a missing object" has x
plan 301:PermanentRedirect
fails 'UNREACHABLE.*use region=eu-north-1' 'a redirect names the region' get x

plan pass 409:ConditionalRequestConflict lose
gives '' 'a creation succeeds although its response is lost' create y mine
plan 404:NoSuchKey lose
fails EXISTS 'but not if another writer was first' create y late
gives mine 'whose object is unchanged' get y
plan pass 501:NotImplemented
gives '' 'creation works without conditional writes' create z mine
is "$(cut -d ' ' -f 1 "$S3_FAULTS.log" | head -n 2 | uniq | wc -l)" 1 'requests share a connection'
gives mine 'and the object is there' get z

url=${url/$S3_PROXY/$S3}
gives "$MANY" 'deleting during a listing skips nothing on the next page' purge many/
finish
