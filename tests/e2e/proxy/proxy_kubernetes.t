#!/bin/bash
# The manual's sidecar on a real Kubernetes (kubelet.sh).
# Needs: kubelet openssl mariadb
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/hosts/containers.sh
. "$(dirname "$0")/../hosts/containers.sh"
# shellcheck source=tests/e2e/hosts/kubelet.sh
. "$(dirname "$0")/../hosts/kubelet.sh"
# shellcheck source=tests/e2e/proxy/proxy_install.sh
. "$(dirname "$0")/proxy_install.sh"
kubernetes_isolate
PATH=$(dirname "$DROVER"):$PATH
C=$WORK/shop IMAGE=localhost/drover:tested

containers
kubernetes_images localhost/drover:latest
kubernetes_start
run node_images tag localhost/drover:latest "$IMAGE"

example() { # N
	"$ROOT/scripts/examples" --block "$1" "$ROOT/docs/operations/proxies.md"
}
is_ready() { # POD
	exits_with 0 kubectl wait --for condition=Ready --timeout 20s "pod/$1"
}
forward() { # POD PORTS
	wait_for 300 is_ready "$1"
	background "$ROOT/build/kubelet/bin/kubectl" port-forward "pod/$1" "$2" >/dev/null 2>&1
}
make_secret() (
	cd "$C" && eval "$(example 1)"
)

exits_with 0 drover init "$C" --kubernetes --image "$IMAGE" || give_up 'the files are written'
sed -i 's/cpu: 500m/cpu: 50m/' "$C/kubernetes.yaml"
run_is 0 'the cluster is created' kubectl apply -f "$C/kubernetes.yaml"
for i in 0 1 2; do
	forward "shop-$i" $((7001 + i)):7000
done
wait_health healthy || give_up 'the cluster becomes healthy'
add_web_user
run_is 0 'the Secret is created' make_secret

cat >"$WORK/app.yaml" <<END
apiVersion: v1
kind: Pod
metadata: {name: app}
spec:
$(example 2 | sed "s/^/  /; s|IMAGE|$IMAGE|")
  containers:
    - name: app
      image: $IMAGE
      command: [sleep, "3600"]
      securityContext:
        runAsNonRoot: true
        runAsUser: 33
        allowPrivilegeEscalation: false
        capabilities: {drop: [ALL]}
        seccompProfile: {type: RuntimeDefault}
END
run_is 0 'a restricted Pod can have the sidecar' kubectl apply --warnings-as-errors -f "$WORK/app.yaml"
forward app 13306:3306
holds 'which serves' until_true 60 serves 13306

exec 7> >(client 13306 >"$WORK/session" 2>&1)
echo "SET @kept = 'kept'; SELECT 'open';" >&7
wait_for 60 grep -qx open "$WORK/session"
run_is 0 'all nodes are replaced' kubectl rollout restart statefulset/shop
run_is 0 'by Pods with other addresses' kubectl rollout status statefulset/shop
echo 'SELECT @kept;' >&7
exec 7>&-
holds 'and a session survives that' until_true 60 grep -qx kept "$WORK/session"
finish
