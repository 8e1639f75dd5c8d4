#!/bin/bash
# The Pods of 'drover init --kubernetes', run by podman: they found the cluster, come back with their
# volumes and without, join and leave. What podman lacks, this test does in its place: it makes the Pods of
# the StatefulSet, runs the hook before a Pod ends, and answers for the API server (tests/e2e/kubernetes).
# Needs: containers curl kubernetes mariadb openssl
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/hosts/containers.sh
. "$(dirname "$0")/containers.sh"
containers
export NODE_PATH=$ROOT/build/kubernetes/node_modules
TOOLS=$ROOT/tests/e2e/kubernetes
NET=10.202.9
PATIENCE=60

C=$WORK/shop
base=$(free_base) || give_up 'no free ports'
run "$DROVER" init "$C" --kubernetes --image localhost/drover:latest
is "$code" 0 'drover init --kubernetes makes a cluster'
# 'kubectl port-forward' would lead to these ports.
sed -i -E "s/127\.0\.0\.1:700([0-9])/127.0.0.1:$((base / 10))\1/" "$C/cluster.ini"

keys=$WORK/keys account=$WORK/account
mkdir "$account"
# A Secret's files belong to root, and the Pod's group may read them.
mount_keys() { # CLUSTER: into $keys
	mkdir "$keys"
	node "$TOOLS/mounts.js" "$1/kubernetes.yaml" "$keys" || give_up 'the Secret is read'
	chown 0:10001 "$keys"/* && chmod 440 "$keys"/* && chmod 755 "$WORK" "$keys"
}
mount_keys "$C"

echo default >"$account/namespace"
echo a-token >"$account/token"
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2 -subj /CN=kubernetes \
	-addext subjectAltName=IP:127.0.0.1 -keyout "$WORK/api.key" -out "$account/ca.crt" 2>/dev/null
chmod 755 "$account" && chmod 644 "$account"/*
podman network create --disable-dns --subnet "$NET.0/24" shop >/dev/null || give_up 'a network for the Pods'

# --- what Kubernetes does ---

create() { # ORDINAL
	[ -s "$WORK/pod$1.yaml" ] || node "$TOOLS/pod.js" "$C/kubernetes.yaml" "$1" "$keys" "$account" \
		$((base + 1 + $1)) "$NET".1{0..4} >"$WORK/pod$1.yaml"
	# A Pod gets its IP address again, so it needs the same MAC address, or ARP caches would hide it.
	podman play kube --network shop --ip "$NET.1$1" --mac-address "02:42:00:00:00:1$1" "$WORK/pod$1.yaml" \
		>"$WORK/play$1" 2>&1
}
create_all() { # ORDINAL...
	local ordinal jobs=()
	for ordinal; do
		create "$ordinal" &
		jobs+=($!)
	done
	wait "${jobs[@]}"
}
delete() { # ORDINAL...
	podman pod rm --force --time 60 "${@/#/shop-}" >/dev/null 2>&1
}
entered() { # ORDINAL: what the init container said last
	podman logs "shop-$1-enter" 2>&1 | tail -n 1
}

is_well() { # VOTERS
	run d status -o json
	[ "$(j '$_->{health} . " " . grep { $_->{state} eq "up" } @{$_->{nodes}}')" = "healthy $1" ]
}

# --- founding ---

create_all 0 1 2
holds 'three Pods with empty volumes become a healthy cluster' until_true $PATIENCE is_well 3
# The third may come when two have a leader already.
like "$(entered 0) $(entered 1) $(entered 2)" 'bootstraps the cluster.*bootstraps the cluster' 'which they found together'
must_write 'CREATE TABLE t(x); INSERT INTO t VALUES(42)'
d user add ann --role writer --password <<<'a sheep' >/dev/null || give_up 'a user is added'

# Clients compare names.
for name in shop shop.default.svc shop.default.svc.cluster.local shop-1.shop-nodes; do
	run curl -sS --cacert "$C/keys/ca.crt" --resolve "$name:8000:$NET.11" "https://$name:8000/health/ready"
	is "$out" '{"status":"ok"}' "HTTPS as $name"
	run openssl s_client -connect "$NET.11:3306" -starttls mysql -CAfile "$C/keys/ca.crt" -verify_hostname "$name" \
		-verify_return_error
	is "$code" 0 "and the MySQL protocol over TLS"
done
run mariadb --no-defaults -h "$NET.12" -u ann -p'a sheep' --ssl-ca="$C/keys/ca.crt" -N -e 'SELECT x FROM t' main
is "$out" 42 'a MySQL client reads from another node'

# --- coming back ---

delete 2
enter_2() { # alone, with these settings
	printf '%s\n' "$@" >"$keys/settings.ini"
	run podman run --rm --no-healthcheck --network none --hostname shop-2 --volume data-shop-2:/var/lib/drover \
		--volume "$keys:/etc/drover:ro" --env DROVER_CONFIG=/etc/drover/cluster.ini localhost/drover drover pod enter
}
enter_2 '[store]' 'cache_mb = lots'
like "$code $err" '2 .*settings.ini results in an invalid agent.ini.*cache_mb' 'a setting that cannot be is refused'
enter_2 '[node]' 'id = 7'
like "$code $err" '2 .*specific to each node' 'and what tells the nodes apart'
enter_2 'level = warn'
like "$code $err" "2 .*neither a .section. nor a key" 'and a line that is neither'
printf '[log]\nlevel = warn\n' >"$keys/settings.ini"
"$DROVER" init "$WORK/other/shop" --kubernetes --image localhost/drover:latest >/dev/null
keep=$keys
keys=$WORK/other/keys
mount_keys "$WORK/other/shop"
enter_2 '[log]'
like "$code $err" '8 .*a node of another cluster' 'and the volume of another cluster with the same name'
keys=$keep
create 2
like "$(entered 2)" 'using the existing node' 'a Pod comes back with its volume'
holds 'and is well again' until_true $PATIENCE is_well 3
run podman exec shop-2-drover grep '^level' agent.ini
is "$out" 'level = warn' 'with the settings of now'

delete 1
podman volume rm data-shop-1 >/dev/null
create 1
like "$(entered 1)" 'n2 has no data' 'one whose volume is lost comes back as the same node'
holds 'and is well again' until_true $PATIENCE is_well 3
verify_ok 'with all data'

answers() { # PATH CODE
	[ "$(curl -sk -o "$WORK/answer" -w '%{http_code}' "https://$NET.10:8000$1")" = "$2" ]
}
delete 1 2
holds 'without a majority a node is not ready' until_true $PATIENCE answers /health/ready 503
holds 'but lives' answers /health/alive 200
delete 0
podman volume rm data-shop-0 >/dev/null
create_all 0 1 2
like "$(entered 0)" 'n1 has no data' 'one that has lost its volume founds no second cluster, whoever starts first'
holds 'all Pods can start at once' until_true $PATIENCE is_well 3
holds 'and have their data' until_true $PATIENCE sql_gives 42 'SELECT x FROM t'

# --- scaling ---

# The voter with the Pod's address.
name_of() { # ORDINAL
	run d member list -o json
	j "join ' ', map { \$_->{name} } grep { \$_->{role} eq 'voter' && \$_->{peer} =~ /^shop-$1[.]/ } @{\$_->{members}}"
}
is_member() { # ORDINAL [FORMER NAME]
	local name
	name=$(name_of "$1")
	[ -n "$name" ] && [ "$name" != "${2:-}" ]
}
in_pod() { # ORDINAL COMMAND...: in its network
	nsenter --net="/proc/$(podman inspect --format '{{.State.Pid}}' "shop-$1-drover")/ns/net" "${@:2}"
}
serve_api() { # ORDINAL
	background in_pod "$1" node "$TOOLS/api.js" "$WORK/api.key" "$account/ca.crt" "$account/token" "$WORK/replicas"
	until_true 20 in_pod "$1" curl -sk -o "$WORK/answer" https://127.0.0.1:6443/ || give_up 'the API answers'
}
leave() { # ORDINAL: what the hook says before the Pod ends
	podman exec "shop-$1-drover" drover pod leave 2>&1 | tail -n 1
}

create_all 3 4
holds 'two more Pods join' until_true $PATIENCE is_member 3
holds 'at the same time' until_true $PATIENCE is_member 4
lost=$(name_of 4)
delete 4
podman volume rm data-shop-4 >/dev/null
create 4
holds 'one of them that has lost its volume is replaced' until_true $PATIENCE is_member 4 "$lost"
third=$(name_of 3) fourth=$(name_of 4)

serve_api 3
serve_api 4
like "$(leave 3)" "$third stays a member: StatefulSet" \
	'when the StatefulSet is deleted a node stays a member'
for replicas in 0 5; do
	echo $replicas >"$WORK/replicas"
	like "$(leave 3)" "$third stays a member.* $replicas Pods" "and with $replicas Pods"
done
cp -a "$keys" "$WORK/admin" && install -m 644 "$C/keys/admin.crt" "$WORK/admin"
inside() { # SCRIPT: runs where all Pods can be reached, with the administrator's keys
	local ordinal hosts=() service
	service=$(sed -n 's/^ *serviceName: "\?\([^"]*\).*/\1/p' "$C/kubernetes.yaml")
	for ordinal in 0 1 2 3 4; do
		hosts+=(--add-host "shop-$ordinal.$service:$NET.1$ordinal")
	done
	podman run --rm --no-healthcheck --network shop "${hosts[@]}" --volume "$WORK/admin:/etc/drover:ro" \
		--env DROVER_CONFIG=/etc/drover/cluster.ini localhost/drover sh -ec "$1"
}
# shellcheck disable=SC2016
run_is 0 'files with a single copy are spread over the Pods' inside 'drover fs create f --copies 1
	head -c 20000 /dev/urandom >/tmp/f; for n in $(seq 16); do drover fs put /tmp/f f:/$n; done'
echo 3 >"$WORK/replicas"
leave 3 >"$WORK/left3" &
leave 4 >"$WORK/left4"
wait $!
like "$(<"$WORK/left3")" "$third is no longer a member" 'scaled down to three, the fourth leaves'
like "$(<"$WORK/left4")" "$fourth is no longer a member" 'and the fifth'
delete 3 4
holds 'the others are healthy' until_true $PATIENCE is_well 3
run_is 0 'and have all the files' inside 'drover fs check f'
create 3
holds 'a later Pod of the same name and volume is a new node' until_true $PATIENCE is_member 3 "$third"

finish
