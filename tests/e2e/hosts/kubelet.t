#!/bin/bash
# drover on a real Kubernetes (kubelet.sh), with the commands of the manual. A cluster is created with the last
# release's image, upgraded, scaled up and down, deleted and applied again, and keeps its rows throughout. Load
# tests run with the commands that 'drover load generate' prints. PostgreSQL's image is a stand-in.
# Needs: kubelet postgresql openssl 0.2.0
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/hosts/containers.sh
. "$(dirname "$0")/containers.sh"
# shellcheck source=tests/e2e/testing/postgresql.sh
. "$(dirname "$0")/../testing/postgresql.sh"
# shellcheck source=tests/e2e/hosts/kubelet.sh
. "$(dirname "$0")/kubelet.sh"
kubernetes_isolate
VERSION=$("$DROVER" --version | sed 's/.* //')
PATH=$(dirname "$DROVER"):$PATH

containers
released_image 0.2.0
load_image
postgresql_image docker.io/library/postgres:16
WORKERS=localhost/drover-load:$VERSION
kubernetes_images localhost/drover:{0.2.0,latest} "$WORKERS" docker.io/library/postgres:16
kubernetes_start
# Kubernetes would pull an image whose tag is "latest".
run node_images tag localhost/drover:latest "localhost/drover:$VERSION"

run kubectl run unconfined --image "$WORKERS"
like "$code $err" '^1 .*PodSecurity "restricted' 'the cluster rejects a Pod that is not restricted'

# --- a cluster ---

C=$WORK/shop
rows=0
forwards=()

shop() {
	kubectl -n prod "$@"
}
has_pods() { # COUNT: ready, and no others
	run shop get pods --no-headers
	[ "$(grep -c ' 1/1 *Running' <<<"$out") $(grep -c . <<<"$out")" = "$1 $1" ]
}
# A forward ends with its Pod, or at the first refused connection.
is_healthy() { # NODES
	local i
	[ ${#forwards[@]} = 0 ] || kill "${forwards[@]}" 2>/dev/null
	[ ${#forwards[@]} = 0 ] || wait "${forwards[@]}" 2>/dev/null
	forwards=()
	for ((i = 0; i < 3; i++)); do
		background "$ROOT/build/kubelet/bin/kubectl" -n prod port-forward "pod/shop-$i" $((7001 + i)):7000 \
			>/dev/null 2>&1
		forwards+=($!)
	done
	until_true 10 has_voters "$1" && until_true 10 has_reachable_founders
}
has_voters() { # COUNT
	run d member list -o json
	[ "$(j 'join " ", grep { $_ ne "removed" } map { $_->{role} } @{$_->{members}}' 2>/dev/null)" = \
		"$(yes voter | head -n "$1" | xargs)" ]
}
has_reachable_founders() {
	run d status -o json
	[ "$(j 'scalar grep { $_->{state} eq "up" && $_->{id} <= 3 } @{$_->{nodes}}' 2>/dev/null)" = 3 ]
}
# Checks the Pods, the members and all rows so far, and adds a hundred more.
is_cluster_of() { # NODES WHEN
	wait_for 300 has_pods "$1"
	until_true 120 is_healthy "$1" || give_up "$2: $1 Pods are the voters"
	pass "$2: $1 Pods are the voters"
	[ $rows != 0 ] || must_write 'CREATE TABLE t(n INTEGER PRIMARY KEY)'
	holds "$2: all rows are there" sql_gives "$rows $((rows * (rows + 1) / 2))" \
		"SELECT count(*) || ' ' || coalesce(sum(n), 0) FROM t"
	must_write "INSERT INTO t VALUES $(seq -s , -f '(%.0f)' $((rows + 1)) $((rows + 100)))"
	rows=$((rows + 100))
}

run_is 0 'drover init --kubernetes' "$DROVER" init "$C" --kubernetes --namespace prod --image localhost/drover:0.2.0
sed -i 's/cpu: 500m/cpu: 50m/' "$C/kubernetes.yaml" # five Pods on one small node
run kubectl create namespace prod
run_is 0 'its file is applied without a warning' kubectl apply --warnings-as-errors -f "$C/kubernetes.yaml"
is_cluster_of 3 created

sed -i "s|localhost/drover:0.2.0|localhost/drover:$VERSION|" "$C/kubernetes.yaml"
run kubectl apply -f "$C/kubernetes.yaml"
exits_with 0 shop rollout status statefulset/shop || give_up 'a new image is rolled out'
is_cluster_of 3 upgraded
is "$(run d status -o json && j 'join " ", map { $_->{version} } @{$_->{nodes}}')" "$VERSION $VERSION $VERSION" \
	'to this version'

run shop scale statefulset/shop --replicas 5
is_cluster_of 5 'scaled up'
run shop scale statefulset/shop --replicas 3
is_cluster_of 3 'scaled down'

run_is 0 'the cluster is deleted' kubectl delete -f "$C/kubernetes.yaml"
wait_for 300 has_pods 0
run_is 0 'and applied again' kubectl apply -f "$C/kubernetes.yaml"
is_cluster_of 3 'applied again'
verify_ok 'all nodes hold the same'
run shop scale statefulset/shop --replicas 0

# --- load tests ---

cat >"$WORK/schema.yaml" <<'END'
tables:
  - name: users
    columns:
      - {name: id, data_type: integer, primary_key: true}
      - {name: email, data_type: email}
END

generate() { # NAME FLAG...
	run "$DROVER" load generate --platform kubernetes --schema "$WORK/schema.yaml" --row-count 2000 \
		--output-dir "$WORK/$1" "${@:2}"
	steps=$out
}
# Runs the command that was printed for a step.
step() { # NAME [ARGUMENT...]
	local command
	command=$(sed -n "s/^  $1  *//p" <<<"$steps")
	[ -n "$command" ] || give_up "a command to $1 is printed"
	run eval "$command ${*:2}"
}
has_completed() { # NAMESPACE JOB
	exits_with 0 kubectl wait -n "$1" --for=condition=complete --timeout=$((240 * ${E2E_PATIENCE:-1}))s "job/$2"
}

load_test() { # NAMESPACE SOURCE FLAG...
	generate "$2" --source "${@:2}"
	step begin --warnings-as-errors
	is "$code" 0 "$2: the directory is applied"
	unlike "$out" verify 'without the verification'
	has_completed "$1" loadtest-aggregator || give_up 'the test completes'
	step follow
	like "$out" '2,?000' 'its log has the result'
	run kubectl delete -n "$1" job/loadtest-aggregator
	step fetch
	is "$code" 0 'the results are fetched after it has finished'
	step report -o json
	is "$code $(j 'join " ", map { $_->{state} } @{$_->{workers}}')" '0 done done' 'and make a report'
	step verify
	holds 'the data is verified' has_completed "$1" loadtest-verify
}
remove_load_test() { # NAMESPACE
	step remove
	run kubectl get -n "$1" -o name job,statefulset,service,secret,pvc
}

run kubectl create namespace team
run kubectl create -n team service clusterip postgresql --tcp 5432
load_test team postgresql --namespace team
run kubectl delete -n team pod/loadtest-postgresql-0
wait_for 120 exits_with 0 kubectl exec -n team loadtest-postgresql-0 -- \
	psql -U postgres -d loadtest -Atc 'SELECT count(DISTINCT id) FROM users'
is "$out" 2000 'PostgreSQL has all rows, also after a restart'
remove_load_test team
is "$out" service/postgresql "removing the test leaves only what the namespace's owner had there"

load_test loadtest drover
remove_load_test loadtest
is "$out" '' 'removing the test leaves nothing'

generate stages --source drover --schema "$ROOT/ini/load/workloads/ycsb-schema.yaml" \
	--workload "$ROOT/ini/load/workloads/ycsb-a.yaml" --duration 2s --stages 20,40
step begin
holds 'a workload runs in stages' has_completed loadtest loadtest-aggregator
step fetch
step report
like "$code ${out//$'\n'/ }" '^0 .*workload.yaml.* 20,40' 'and is in the report'
remove_load_test loadtest

load_test loadtest csv
step files
is "$(cat "$WORK"/csv/data/*.csv | grep -c @)" 2000 'the files are fetched'
remove_load_test loadtest

# There are no images of these, so the API server only checks their files.
for source in mysql mongodb neo4j kafka; do
	generate $source --source $source
	step begin --dry-run=server --warnings-as-errors
	is "$code" 0 "$source: Kubernetes accepts the files as restricted"
done
finish
