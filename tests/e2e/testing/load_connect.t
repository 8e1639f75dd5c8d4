#!/bin/bash
# drover load takes the addresses that applications have, and never uses less TLS than they ask for.
# MariaDB, PostgreSQL and drover are real; Kafka is a mock without TLS.
# Needs: mariadbd postgresql openssl curl kafka
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/testing/load_servers.sh
. "$(dirname "$0")/load_servers.sh"
# shellcheck source=tests/e2e/testing/load_others.sh
. "$(dirname "$0")/load_others.sh"
# shellcheck source=tests/e2e/testing/load_connect.sh
. "$(dirname "$0")/load_connect.sh"

install_mariadb &
installing=$!
make_certificates
start_postgresql
check_postgresql_addresses

start_mariadb $installing
admin() { mariadb --no-defaults -u root -S "$WORK/mariadb/socket" -e "$1"; }
admin "CREATE USER ann IDENTIFIED BY '$PASSWORD'; GRANT ALL ON *.* TO ann"
check_mysql_addresses "$WORK/mariadb" "${MARIADB##*:}" --skip-ssl

make_cluster c --nodes 1 --tls
for protocol in http mysql; do
	cp "$TLS/server.crt" "$C/node1/$protocol.crt"
	install -m 600 "$TLS/server.key" "$C/node1/$protocol.key"
done
must start all
write_after_fault "CREATE USER ann PASSWORD '$PASSWORD' ROLE admin"
https=https://ann@127.0.0.1:$((base + 2))/main
mysql=mysql://ann@127.0.0.1:$((base + 3))/main
drover=(--source drover --password-file "$WORK/password.txt")
fill_one "$https?ssl-ca=$TLS/ca.crt" "${drover[@]}"
verify_one "$mysql?ssl-mode=VERIFY_IDENTITY&ssl-ca=$TLS/ca.crt" "${drover[@]}"
is "$code" 0 "drover is verified with a given CA, over HTTPS and MySQL's protocol"
for address in "$https" "$https?ssl-ca=$TLS/other-ca.crt" "$mysql?ssl-mode=VERIFY_CA&ssl-ca=$TLS/other-ca.crt"; do
	verify_one "$address" "${drover[@]}"
	like "$code $err" '^5 .*certificate' 'and refused with another CA'
done
run timeout 20 "$DROVER" load run "${one[@]}" --replace --connection-string "$address" "${drover[@]}"
like "$code $err" '^5 .*certificate' 'a run does not wait for a better certificate'
verify_one "${https/https/http}?ssl-ca=$TLS/ca.crt" "${drover[@]}"
like "$code $err" '^2 .*must begin with https' 'a CA for plain HTTP is rejected'
verify_one "$https" --source neo4j
like "$code $err" '^5 .*certificate' "Neo4j's driver verifies the server too"

start_kafka
fill_one "$KAFKA?enable.idempotence=false&acks=1"
for property in security.protocol=ssl "ssl.ca.location=$TLS/ca.crt"; do
	verify_one "$KAFKA?$property" --timeout 300ms
	like "$code $err" '^5 .*connecting' "Kafka without TLS is not used with ${property%=*}"
done
verify_one "$KAFKA?security.protocol=plaintext&ssl.ca.location=$TLS/ca.crt"
like "$code $err" '^2 .*does not use TLS' 'nor is a CA ignored'
verify_one "$KAFKA?sasl.password=s3cret&lingr.ms=5"
like "$code $err" '^2 .*"lingr.ms"' 'an unknown property is rejected by name'

finish
