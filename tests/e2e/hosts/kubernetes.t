#!/bin/bash
# drover init --kubernetes: what it refuses, and whether Kubernetes would take its file, as far as can be
# said without an API server (tests/e2e/kubernetes/check.js). Pods run in pods.t.
# Needs: kubernetes
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
export NODE_PATH=$ROOT/build/kubernetes/node_modules

# --- what does not go together ---

refused() { # WHY FLAG...
	run "$DROVER" init "$WORK/refused" "${@:2}"
	is "$code" 2 "refused: ${*:2}"
	like "$(head -n 1 <<<"$err")" "$1" 'and why'
}
refused 'cannot be combined' --kubernetes --containers
refused 'require --kubernetes' --namespace shops
refused 'require --kubernetes' --containers --storage 1Gi
refused 'cannot be used with --kubernetes' --kubernetes --replicas 1
refused 'requires --containers' --kubernetes --subnet 10.1.2.0/24
refused 'lowercase letters' --kubernetes --namespace 'Shops: {}'
refused 'must look like 10Gi' --kubernetes --storage 10GB
refused 'must look like 10Gi' --kubernetes --storage 0
refused 'registry/name:tag' --kubernetes --image 'drover"]'
refused '1 to 9' --kubernetes --nodes 10
holds 'nothing was made for it' test ! -e "$WORK/refused"

# --- the files ---

run_is 0 'a cluster with everything' "$DROVER" init "$WORK/shop" --kubernetes --nodes 5 --shards 2 --namespace on \
	--storage 1.5Ti --image registry.example:5000/tools/drover@sha256:0123456789abcdef
like "$out" "'kubectl create namespace on'" 'the output says how to create the namespace'
unlike "$(grep '^kind:' "$WORK/shop/kubernetes.yaml")" 'Namespace|PersistentVolume' \
	'kubectl delete -f leaves the namespace and the volumes'
is "$(stat -c %a "$WORK/shop/kubernetes.yaml" "$WORK"/shop/keys/*.key | sort -u)" 600 'its keys are for its owner only'
run "$DROVER" init "$WORK/shop" --kubernetes
is "$code" 8 'nothing is overwritten'
mkdir "$WORK/9 Größe: \"true\" -._"
run_is 0 'a directory of any name' "$DROVER" init "$WORK"/9* --kubernetes --nodes 1 -o json
is "$(j '$_->{cluster_id}')" c9-gr-e-true 'gives a name that Kubernetes takes'

# The last one shows whether the checks see mistakes at all.
mkdir "$WORK/wrong" "$WORK/check"
sed -E 's/publishNotReady/publishUnready/; s/storage: "1.5Ti"/storage: "1.5TB"/; s/(\{name: )data(, mountPath)/\1date\2/' \
	"$WORK/shop/kubernetes.yaml" >"$WORK/wrong/kubernetes.yaml"
timeout -k 10 $((120 * ${E2E_PATIENCE:-1})) node "$ROOT/tests/e2e/kubernetes/check.js" "$WORK/check" \
	"$WORK"/{shop,9*,wrong}/kubernetes.yaml >"$WORK/shown" 2>&1
said=$(tail -n 20 "$WORK/shown")
is "$(grep -c '^end$' "$WORK/shown")" 3 'the checks come to their end'
ends=0
while read -r line; do
	case $line in
	end) ends=$((ends + 1)) ;;
	'ok - '*) [ $ends = 2 ] || pass "${line#ok - }" ;;
	'not ok - '*) if [ $ends = 2 ]; then echo "$line" >>"$WORK/mistakes"; else fail "${line#not ok - }"; fi ;;
	esac
done <"$WORK/shown"
like "$(cat "$WORK/mistakes")" 'publishUnreadyAddresses' 'a field that Kubernetes does not know is seen'
like "$(cat "$WORK/mistakes")" 'kubernetes-models take the StatefulSet' 'and a size of the wrong form'
like "$(cat "$WORK/mistakes")" 'mounts date' 'and a volume that is not there'

finish
