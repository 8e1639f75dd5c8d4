# Checks of addresses and TLS modes that run against more than one server. Source it after
# load_servers.sh. Whether a login was encrypted, or happened at all, is read from the server's log.
#
# shellcheck shell=bash
# shellcheck disable=SC2154 # lib.sh sets code and err

printf 'tables:\n  - name: t\n    columns: {id: int}\n' >"$WORK/one.yaml"
printf '\xef\xbb\xbf%s\r\n' "$PASSWORD" >"$WORK/password.txt" # as Notepad saves it
one=(--schema "$WORK/one.yaml" --row-count 3)

fill_one() { # ADDRESS [FLAG...]
	run timeout 20 "$DROVER" load worker "${one[@]}" --replace --concurrency 1 \
		--metrics-output "$WORK/one/worker-1.json" --connection-string "$@"
	[ "$code" = 0 ] || give_up 'a table is filled'
}

verify_one() { # ADDRESS [FLAG...]
	run timeout 20 "$DROVER" load verify "${one[@]}" --results-dir "$WORK/one" --connection-string "$@"
}

# The outcome is tls or plain if the command succeeds, and refused if it fails without a login.
# `logins` prints a line for each login that the server has seen: tls or plain.
connects() { # OUTCOME ADDRESS [FLAG...]
	local before seen
	before=$(logins | wc -l)
	verify_one "${@:2}"
	seen=$(logins | tail -n +$((before + 1)) | sort -u | xargs)
	[ "$code" = 0 ] || seen="refused${seen:+ after a login: $seen}"
	is "$seen" "$1" "$1: $(sed -E "s|$TLS/||g; s|$WORK||g; s|:s3cr[^@]*@|@|; s/([:=,])[0-9]{5}/\1N/g" <<<"${*:2}")"
	[[ $out$err != *s3cr* ]] || fail 'the password is not shown' "$said"
}

# A port that accepts connections and never responds.
start_silent() { # sets SILENT
	SILENT=$(free_base) || give_up 'no free port'
	background perl -MIO::Socket::INET -e '$s = IO::Socket::INET->new(LocalAddr => shift, Listen => 50) or die;
		$| = 1; print "ready\n"; sleep' "127.0.0.1:$SILENT" >"$WORK/silent"
	wait_for 30 test -s "$WORK/silent"
}

# The server has the user ann with $PASSWORD. `admin STATEMENTS` runs statements on it.
check_mysql_addresses() { # SERVER-DIRECTORY PORT FLAG-THAT-TURNS-TLS-OFF
	local at=127.0.0.1:$2 mode log=$1/general.log logging
	local url=mysql://ann:$URL_PASSWORD@$at/one other=mysql://ann:$URL_PASSWORD@localhost:$2/one
	logging="--general-log --general-log-file=$log"
	# shellcheck disable=SC2317 # connects calls it
	logins() { sed -nE '/ Connect\sann@/ { s/.*SSL\/TLS$/tls/p; t; s/.*/plain/p }' "$log"; }

	echo "$logging $3" >"$1/flags"
	"$1/restart"
	wait_for 120 admin 'DO 1' 2>/dev/null
	fill_one "$url"
	connects plain "$url?ssl-mode=PREFERRED"
	for mode in REQUIRED VERIFY_CA "VERIFY_CA&ssl-ca=$TLS/ca.crt" "VERIFY_IDENTITY&ssl-ca=$TLS/ca.crt"; do
		connects refused "$url?ssl-mode=$mode"
		like "$err" 'requires TLS, but the server does not offer it' 'and the message says why'
	done
	connects plain "mysql+pymysql://ann:wrong@$at/one?charset=utf8mb4" --password-file "$WORK/password.txt"
	connects plain "jdbc:mysql://127.0.0.1:$(free_base),$at/one?user=ann&password=$URL_PASSWORD&useSSL=false"
	connects plain "mysql://ann:$URL_PASSWORD@/one?socket=$1/socket"

	echo "$logging --ssl-ca=$TLS/ca.crt --ssl-cert=$TLS/server.crt --ssl-key=$TLS/server.key" >"$1/flags"
	"$1/restart"
	wait_for 120 admin 'DO 1' 2>/dev/null
	connects tls "$other?ssl-mode=REQUIRED"
	connects tls "$other?ssl-mode=PREFERRED"
	connects plain "$url?ssl-mode=DISABLED"
	connects tls "$url?ssl-mode=VERIFY_CA&ssl-ca=$TLS/ca.crt"
	# Version 3.4 of the library uses TLS by default, and cannot verify a CA without the host name.
	if /usr/bin/python3 -c 'import ctypes; exit(ctypes.CDLL("libmariadb.so.3").mysql_get_client_version() < 30400)'; then
		connects tls "$url"
		connects refused "$other?ssl-mode=VERIFY_CA&ssl-ca=$TLS/ca.crt"
	else
		connects plain "$url"
		connects tls "$other?ssl-mode=VERIFY_CA&ssl-ca=$TLS/ca.crt"
	fi
	connects tls "$url?ssl-mode=VERIFY_IDENTITY&ssl-ca=$TLS/ca.crt"
	connects refused "$other?ssl-mode=VERIFY_IDENTITY&ssl-ca=$TLS/ca.crt"
	connects refused "$other?ssl-ca=$TLS/ca.crt"
	for mode in REQUIRED VERIFY_CA VERIFY_IDENTITY; do
		connects refused "$url?ssl-mode=$mode&ssl-ca=$TLS/other-ca.crt"
	done
	connects refused "$url?ssl-mode=VERIFY_CA&ssl-ca=$TLS/missing.crt"
	connects refused "$url?ssl-mode=VERIFY_CA"
	connects refused "$url?tls=true"
	admin 'ALTER USER ann REQUIRE X509'
	connects tls "$url?ssl-cert=$TLS/client.crt&ssl-key=$TLS/client.key"
	verify_one "$url?ssl-mode=REQUIRED"
	like "$err" 'Access denied' 'without its certificate that user is refused'
	admin 'ALTER USER ann REQUIRE NONE; SET GLOBAL general_log = OFF'
	echo >"$1/flags"
}

# The server is $POSTGRESQL, and has the database postgres.
check_postgresql_addresses() {
	local dir=$WORK/postgresql port=${POSTGRESQL##*:} url=$POSTGRESQL/one mode
	local other=${url/127.0.0.1/localhost}
	# shellcheck disable=SC2317 # connects calls it
	logins() { sed -nE '/connection authorized.*database=one/ { s/.*SSL enabled.*/tls/p; t; s/.*/plain/p }' "$dir/log"; }

	set_postgresql log_connections on
	fill_one "$url"
	connects plain "$url?sslmode=prefer"
	for mode in require "verify-ca&sslrootcert=$TLS/ca.crt" "verify-full&sslrootcert=$TLS/ca.crt"; do
		connects refused "$url?sslmode=$mode"
	done
	connects plain "host=127.0.0.1 port=$port dbname=one password='$PASSWORD' application_name='my test'"
	holds 'options reach the server' grep -q 'application_name=my test' "$dir/log"
	connects plain "postgres://postgres:wrong@/one?host=$dir&port=$port" --password-file "$WORK/password.txt"
	start_silent
	connects plain "${url/@/@127.0.0.1:$SILENT,127.0.0.1:$(free_base),}?connect_timeout=1"
	verify_one "$url?target_session_attrs=standby"
	like "$err" 'not in hot standby' 'target_session_attrs has its effect'
	fill_one "${POSTGRESQL/@/@127.0.0.1:$(free_base),}/created"

	cp "$TLS/server.crt" "$TLS/server.key" "$dir/data"
	chown --reference="$dir/data" "$dir/data/server.key"
	chmod 600 "$dir/data/server.key"
	set_postgresql ssl on
	connects tls "$url"
	connects tls "$other?sslmode=require"
	connects plain "$url?sslmode=disable"
	connects tls "$other?sslmode=verify-ca&sslrootcert=$TLS/ca.crt"
	connects tls "$url?sslmode=verify-full&sslrootcert=$TLS/ca.crt"
	connects refused "$other?sslmode=verify-full&sslrootcert=$TLS/ca.crt"
	connects refused "$url?sslmode=verify-ca&sslrootcert=$TLS/other-ca.crt"
	connects refused "$url?sslmode=verify-full"
	set_postgresql log_connections off
}

set_postgresql() { # NAME VALUE
	psql "$POSTGRESQL" -qc "ALTER SYSTEM SET $1 = '$2'" -c 'SELECT pg_reload_conf()' >/dev/null
	wait_for 30 postgresql_has "$@"
}

postgresql_has() { # NAME VALUE
	[ "$(psql "$POSTGRESQL" -Atc "SHOW $1")" = "$2" ]
}
