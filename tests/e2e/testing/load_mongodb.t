#!/bin/bash
# drover load against MongoDB 8 as a replica set of three with authentication: types, the options of an
# address, TLS, and failovers. The test has its own network and DNS server.
# Needs: mongod openssl e2e/source_test
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
unshare_test --net --mount
# shellcheck source=tests/e2e/testing/load_servers.sh
. "$(dirname "$0")/load_servers.sh"
# shellcheck source=tests/e2e/testing/load_connect.sh
. "$(dirname "$0")/load_connect.sh"
# shellcheck source=tests/e2e/testing/load_real.sh
. "$(dirname "$0")/load_real.sh"

address() { echo "$REPLICA_SET/$1?replicaSet=rs&authSource=admin&w=majority${options:-}"; }
count() { mongo "'%d %d' % (client.$1.$2.count_documents({}), len(client.$1.$2.distinct('id')))"; }

make_certificates
start_replica_set
check_whole_run mongodb

# --- types ---

is "$(mongo "[type(v).__name__ for v in (client.shop.products.find_one()['price'], client.shop.users.find_one()['born'])]")" \
	"['Decimal128', 'datetime']" 'decimals and dates have their own types'
cat >"$WORK/keys.yaml" <<'YAML'
tables:
  - name: t
    id: {type: int}
    fields:
      - {name: price, type: {type: decimal, precision: 18, scale: 9}, generator: {type: decimal_range, min: -0.000001, max: 0.000001}}
      - {name: hits, type: int, unsigned: true, generator: {type: int_range, min: 0, max: 4294967295}}
      - {name: born, type: date, generator: {type: timestamp_range, start: "1900-01-01", end: "2100-01-01"}}
YAML
keys=(--schema "$WORK/keys.yaml" --row-count 200 --results-dir "$WORK/keys")
load run "${keys[@]}" --source csv --connection-string "$WORK/csv" --workers 1
load run "${keys[@]}" --connection-string "$(address keys)"
values="(d['id'], format(d['price'].to_decimal(), 'f'), d['hits'], d['born'].date())"
is "$(mongo "'\n'.join('%s,%s,%s,%s' % $values for d in client.keys.t.find())" | sort)" "$(tail -n +2 "$WORK/csv/t.csv" | tr -d '\r' | sort)" \
	'PyMongo reads the same decimals, unsigned integers and dates as a CSV file has'
mongo "[client.keys.t.update_one(d, {'\$set': dict(zip(('price', 'born'), map(str, ${values}[1::2])))})
	for d in list(client.keys.t.find())] and None"
load verify "${keys[@]}" --connection-string "$(address keys)"
is "$code $(mongo "type(client.keys.t.find_one()['price']).__name__")" '0 str' 'as text, which releases up to 0.2.0 wrote, they verify too'
mongo "client.keys.t.update_one({}, [{'\$set': {'price': {'\$toDecimal': 5}}}]) and None"
load verify "${keys[@]}" --connection-string "$(address keys)"
is "$code" 7 'a changed decimal is found'

# --- addresses and TLS ---

connections() { # OUTCOME ADDRESS [FLAG...]: as `connects`, from the servers' counters
	local tls logins seen=plain
	tls=$(mongo 'tls_connections()') logins=$(logins)
	verify_one "${@:2}"
	[ "$(mongo 'tls_connections()')" = "$tls" ] || seen=tls
	[ "$(logins)" != "$logins" ] || seen=refused
	is "$seen $((code != 0))" "$1 $([ "$1" = refused ] && echo 1 || echo 0)" "$1: $(sed "s|.*@||; s|$TLS/||g; s/:[0-9]*//g" <<<"$2")"
}
logins() { cat "$WORK"/mongod-*/log | grep -c 'Successfully authenticated.*"user":"ann"'; }

fill_one "$(address one)"
direct=":$(mongo 'primary()')/one?authSource=admin&directConnection=true"
connections plain "mongodb://ann@127.0.0.1$direct" --password-file "$WORK/password.txt"
connections tls "$(address one)&tls=true&tlsCAFile=$TLS/ca.crt"
connections refused "$(address one)&tls=true&tlsCAFile=$TLS/other-ca.crt"
connections refused "$(address one)&tls=true"
connections refused "mongodb://ann:$URL_PASSWORD@localhost$direct&tlsCAFile=$TLS/ca.crt"
verify_one "mongodb://ann:wrong@127.0.0.1$direct"
like "$code $err" '^8 .*Authentication failed' 'a wrong password is reported'

echo 'nameserver 127.0.0.1' >"$WORK/resolv.conf"
echo '127.0.0.1 localhost member.db.example.test' >"$WORK/hosts"
for file in resolv.conf hosts; do
	mount --bind "$WORK/$file" "/etc/$file" || give_up "the test has its own $file"
done
srv="mongodb+srv://ann:$URL_PASSWORD@rs.db.example.test/one?authSource=admin&replicaSet=rs"
verify_one "$srv"
like "$code $err" '^5 .*SRV' 'a failed DNS lookup is reported'
background "$ROOT/build/mongodb/bin/python" "$ROOT/tests/e2e/clients/srv_dns.py" member.db.example.test "${MEMBERS[@]}" >"$WORK/dns"
wait_for 30 test -s "$WORK/dns"
connections tls "$srv&tlsCAFile=$TLS/ca.crt"
connections refused "$srv"

# --- write concern and read preference ---

small=(--schema "$shop" --tables users --row-count 200 --concurrency 2 --metrics-output "$WORK/small/worker-1.json" --replace)
concern="$REPLICA_SET/small?replicaSet=rs&authSource=admin&w"
load worker "${small[@]}" --connection-string "$concern=4"
like "$code $out$err" 'Not enough data-bearing nodes' 'a write concern that cannot be met is an error'
secondary_finds() { mongo 'secondary_finds("small")'; }
secondary_finds >/dev/null
load worker "${small[@]}" --connection-string "$concern=0" --concurrency 1 --duration 500ms
is "$code" 0 'w=0 works without acknowledgements'
is "$(secondary_finds)" 0 'reads go to the primary by default'

mongo 'replicate(False)'
load worker "${small[@]}" --connection-string "$concern=1&readPreference=secondary" --duration 1s
is "$code" 0 'w=1 does not wait for secondaries, and a row that they lack is not reported missing'
holds 'readPreference=secondary reads from them' test "$(secondary_finds)" -gt 0
load verify --schema "$shop" --tables users --row-count 200 --results-dir "$WORK/small" \
	--connection-string "$concern=1&readPreference=secondary"
is "$code" 0 'verify reads from the primary all the same'
# All rows are on the primary, so each is a duplicate; they still must not count as written.
background "$DROVER" load worker "${small[@]/--replace/--append}" --connection-string "$concern=majority&wtimeoutMS=100" \
	--metrics-output "$WORK/majority/worker-1.json" --report-interval 200ms >"$WORK/majority.log" 2>&1
worker=$!
unconfirmed() { [ "$(mongo "client.admin.command('serverStatus')['metrics']['getLastError']['wtimeouts']")" -ge 5 ]; }
holds 'w=majority waits for them' until_true 60 unconfirmed
mongo 'replicate(True)'
wait "$worker"
is $? 0 'and succeeds once they have caught up'

# --- failovers ---

kill_primary() {
	"$WORK/mongod-$(mongo 'whole() or primary()')/restart"
}
check_failures stepped 'a step-down' mongo 'step_down()'
# The driver's own retries would hide most errors.
options='&retryWrites=false&retryReads=false'
check_failures unretried 'a step-down without retryable writes' mongo 'step_down()'
options=
check_failures crash 'a crash of the primary' kill_primary

finish
