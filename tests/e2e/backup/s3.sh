# A real S3 server, MinIO, on loopback, and a proxy that injects faults. Source it after lib.sh.
# shellcheck shell=bash
unset "${!AWS_@}" "${!MINIO_@}"
export no_proxy='*'
S3_CA=$WORK/minio/certs/public.crt
S3_FAULTS=$WORK/minio/faults # see clients/s3_proxy.py

s3_curl() { # PATH [ARGUMENT...]
	run curl -sS --fail-with-body --max-time 60 --cacert "$S3_CA" --aws-sigv4 aws:amz:us-east-1:s3 \
		-u "$AWS_ACCESS_KEY_ID:$AWS_SECRET_ACCESS_KEY" -H 'x-amz-content-sha256: UNSIGNED-PAYLOAD' "$S3/$1" "${@:2}"
	# shellcheck disable=SC2154 # set by run
	[ "$code" = 0 ]
}

# Sets S3 to the endpoint, exports the credentials and creates the bucket "bucket".
start_s3() { # http|https
	local certs=$WORK/minio/certs
	export AWS_ACCESS_KEY_ID=test-access-$SRANDOM AWS_SECRET_ACCESS_KEY=test+secret-$SRANDOM
	s3_port=$(free_base) || give_up 'no free ports'
	S3=$1://127.0.0.1:$s3_port
	mkdir -p "$certs"
	openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout "$certs/private.key" \
		-out "$S3_CA" -subj /CN=s3 -addext subjectAltName=IP:127.0.0.1 2>/dev/null
	[ "$1" = https ] || certs=$WORK/minio/no-certs
	MINIO_ROOT_USER=$AWS_ACCESS_KEY_ID MINIO_ROOT_PASSWORD=$AWS_SECRET_ACCESS_KEY MINIO_SITE_REGION=us-east-1 \
		MINIO_UPDATE=off MINIO_CALLHOME_ENABLE=off MINIO_BROWSER=off MINIO_CI_CD=on MINIO_DOMAIN=s3.localhost \
		background "$ROOT/build/minio/bin/minio" server --quiet --address "127.0.0.1:$s3_port" \
		--certs-dir "$certs" "$WORK/minio/data" >"$WORK/minio/log" 2>&1
	wait_for 60 s3_curl bucket -X PUT
}

# Sets S3_PROXY, which is plain HTTP.
start_s3_proxy() {
	local ca=$S3_CA
	[[ $S3 = https:* ]] || ca=
	# shellcheck disable=SC2034 # for the test
	S3_PROXY=http://127.0.0.1:$((s3_port + 1))
	background /usr/bin/python3 -B "$ROOT/tests/e2e/clients/s3_proxy.py" $((s3_port + 1)) "$s3_port" "$ca" "$S3_FAULTS"
	wait_for 60 test -e "$S3_FAULTS"
}

s3_requests() { # REGEX: counts those of the proxy since s3_forget, each as "METHOD FAULT PATH"
	grep -Ec "^[0-9]+ ($1)" "$S3_FAULTS.log"
}
s3_forget() { : >"$S3_FAULTS.log"; }
