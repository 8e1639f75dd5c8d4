# A real Kubernetes with one node: etcd, API server, controllers, scheduler, kube-proxy, kubelet, containerd and
# CoreDNS. Source it after containers.sh, and call `kubernetes_isolate` before anything else.
#
# It runs in the test's own network, mount, process and host name namespaces, where the machine-wide
# kernel settings are read-only. Its API server accepts only TLS 1.3, and enforces the Pod Security Standard
# "restricted" in every namespace. There is no registry: `kubernetes_images` copies images from podman.
#
# shellcheck shell=bash
K8S=$WORK/k8s
NODE_IP=10.210.0.1
PATH=$PATH:$ROOT/build/kubelet/bin
export KUBECONFIG=$K8S/kubeconfig

kubectl() {
	timeout -k 10 $((300 * ${E2E_PATIENCE:-1})) "$ROOT/build/kubelet/bin/kubectl" --kubeconfig "$KUBECONFIG" "$@"
}

# Runs the test again in new namespaces. When it ends, the kernel ends all Pods, and their cgroups can go.
kubernetes_isolate() {
	[ -z "${E2E_UNSHARED:-}" ] || return 0
	[ "$EUID" = 0 ] || skip_all 'only root can run a kubelet'
	older_cgroups=$(pod_cgroups)
	trap 'clean_up; until_true 20 remove_pod_cgroups' EXIT
	background env E2E_UNSHARED=0 unshare --net --mount --uts --ipc --pid --fork --kill-child \
		--mount-proc --propagation private "$0"
	wait $!
	exit
}

pod_cgroups() {
	find /sys/fs/cgroup -depth -type d -path '*/k8s.io*'
}

remove_pod_cgroups() {
	pod_cgroups | grep -vxF "$older_cgroups" | xargs -r rmdir 2>/dev/null
}

# The kubelet insists on these values, and is shown files that already have them.
protect_machine() {
	local path setting
	for path in /proc/sys/{vm,kernel,fs} /sys/module; do
		mount --bind -o ro "$path" "$path" || return
	done
	for setting in vm/overcommit_memory=1 vm/panic_on_oom=0 kernel/panic=10 kernel/panic_on_oops=1 \
		kernel/keys/root_maxkeys=1000000 kernel/keys/root_maxbytes=25000000; do
		path=$K8S/${setting//\//.}
		echo "${setting#*=}" >"$path" && mount --bind "$path" "/proc/sys/${setting%=*}" || return
	done
	for path in /run /var/log /var/lib; do
		mount -t tmpfs tmpfs "$path" || return
	done
}

make_node_network() {
	hostname node && ip link set lo up && ip link add node0 type bridge &&
		ip address add $NODE_IP/24 dev node0 && ip link set node0 up && ip route add default dev node0
}

write_control_plane_files() {
	local token
	token=$(openssl rand -hex 16)
	echo "$token,admin,admin,system:masters" >tokens.csv
	openssl genrsa -out accounts.key 2048 2>/dev/null
	cat >kubeconfig <<-END
		apiVersion: v1
		kind: Config
		clusters: [{name: test, cluster: {server: "https://$NODE_IP:6443", certificate-authority: $K8S/api/apiserver.crt}}]
		users: [{name: admin, user: {token: "$token"}}]
		contexts: [{name: test, context: {cluster: test, user: admin}}]
		current-context: test
	END
	cat >admission.yaml <<-END
		apiVersion: apiserver.config.k8s.io/v1
		kind: AdmissionConfiguration
		plugins: [{name: PodSecurity, configuration: {apiVersion: pod-security.admission.config.k8s.io/v1,
		  kind: PodSecurityConfiguration, defaults: {enforce: restricted, warn: restricted}}}]
	END
	cat >Corefile <<-END
		cluster.local:53 {
		  bind $NODE_IP
		  kubernetes cluster.local {
		    kubeconfig $KUBECONFIG
		  }
		}
	END
}

write_node_files() {
	mkdir cni
	cat >cni/pods.conflist <<-END
		{"cniVersion": "0.4.0", "name": "pods", "plugins": [{"type": "ptp",
		  "ipam": {"type": "host-local", "subnet": "10.211.0.0/24", "routes": [{"dst": "0.0.0.0/0"}]}}]}
	END
	cat >containerd.toml <<-END
		version = 2
		root = "$K8S/containerd"
		disabled_plugins = ["io.containerd.internal.v1.opt", "io.containerd.snapshotter.v1.aufs"]
		grpc.address = "$K8S/containerd.sock"
		[plugins."io.containerd.grpc.v1.cri"]
		sandbox_image = "localhost/pause:1"
		restrict_oom_score_adj = true
		disable_apparmor = true
		disable_hugetlb_controller = true
		cni = {bin_dir = "/usr/lib/cni", conf_dir = "$K8S/cni"}
	END
	cat >kubelet.yaml <<-END
		apiVersion: kubelet.config.k8s.io/v1beta1
		kind: KubeletConfiguration
		containerRuntimeEndpoint: unix://$K8S/containerd.sock
		authentication: {anonymous: {enabled: true}, webhook: {enabled: false}}
		authorization: {mode: AlwaysAllow}
		clusterDNS: [$NODE_IP]
		clusterDomain: cluster.local
		resolvConf: ""
		cgroupDriver: cgroupfs
		cgroupsPerQOS: false
		enforceNodeAllocatable: []
		failSwapOn: false
		oomScoreAdj: 0
		maxOpenFiles: 10000
		volumePluginDir: $K8S/plugins
		evictionHard: {memory.available: 1Mi}
		imageGCHighThresholdPercent: 100
	END
}

node_images() { # COMMAND ARGUMENT...
	ctr --address "$K8S/containerd.sock" --namespace k8s.io images "$@"
}

daemon() { # PROGRAM ARGUMENT...
	background "$@" >"$K8S/$1.log" 2>&1
}

start_control_plane() {
	daemon etcd --data-dir "$K8S/etcd" --unsafe-no-fsync
	daemon kube-apiserver --etcd-servers http://127.0.0.1:2379 --advertise-address $NODE_IP --cert-dir "$K8S/api" \
		--tls-min-version VersionTLS13 --service-cluster-ip-range 10.212.0.0/24 --authorization-mode RBAC \
		--token-auth-file "$K8S/tokens.csv" --admission-control-config-file "$K8S/admission.yaml" \
		--service-account-issuer https://kubernetes.default.svc --service-account-key-file "$K8S/accounts.key" \
		--service-account-signing-key-file "$K8S/accounts.key" --kubelet-preferred-address-types InternalIP
	wait_for 180 exits_with 0 kubectl get --raw /readyz
	daemon kube-controller-manager --kubeconfig "$KUBECONFIG" --leader-elect=false --secure-port 0 \
		--root-ca-file "$K8S/api/apiserver.crt" --service-account-private-key-file "$K8S/accounts.key" \
		--flex-volume-plugin-dir "$K8S/plugins"
	daemon kube-scheduler --kubeconfig "$KUBECONFIG" --leader-elect=false --secure-port 0
	daemon coredns -conf "$K8S/Corefile"
}

# Local volumes, which any claim can take once.
add_volumes() { # COUNT
	local i
	for ((i = 0; i < $1; i++)); do
		mkdir -p "$K8S/volumes/$i"
		cat <<-END
			---
			apiVersion: v1
			kind: PersistentVolume
			metadata: {name: volume-$i}
			spec: {capacity: {storage: 10Gi}, accessModes: [ReadWriteOnce], local: {path: $K8S/volumes/$i},
			  nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [
			    {key: kubernetes.io/hostname, operator: In, values: [node]}]}]}}}
		END
	done | kubectl apply -f - >/dev/null
}

# Call it while podman still works: before `kubernetes_start`.
kubernetes_images() { # IMAGE...
	mkdir -p "$K8S/pause"
	printf 'FROM localhost/debian:12\nENTRYPOINT ["bash", "-c", "trap exit TERM; sleep infinity & wait"]\n' \
		>"$K8S/pause/Dockerfile"
	run podman build --quiet --tag localhost/pause:1 "$K8S/pause"
	[ "$code" = 0 ] && run podman save --multi-image-archive --output "$K8S/images.tar" localhost/pause:1 "$@"
	[ "$code" = 0 ] || give_up 'the images are saved'
}

kubernetes_start() {
	trap 'show_kubernetes; clean_up' EXIT
	protect_machine || give_up "the machine's settings are protected"
	make_node_network || give_up 'the node has a network'
	(cd "$K8S" && write_control_plane_files && write_node_files) || give_up 'the configuration is written'
	daemon containerd --config "$K8S/containerd.toml"
	start_control_plane
	run node_images import "$K8S/images.tar"
	[ "$code" = 0 ] || give_up 'containerd has the images'
	daemon kubelet --config "$K8S/kubelet.yaml" --kubeconfig "$KUBECONFIG" --node-ip $NODE_IP
	# Without these zeros it would change the machine's connection tracking.
	daemon kube-proxy --kubeconfig "$KUBECONFIG" --conntrack-max-per-core 0 --conntrack-tcp-timeout-established 0 \
		--conntrack-tcp-timeout-close-wait 0 --oom-score-adj 0
	add_volumes 16 || give_up 'there are volumes'
	wait_for 240 exits_with 0 kubectl wait --for=condition=Ready --timeout=10s node/node
}

show_kubernetes() {
	local namespace pod
	[ "$failed" != 0 ] || return 0
	{
		tail -n 5 "$K8S"/*.log
		kubectl get pods,pvc --all-namespaces
		kubectl get events --all-namespaces --field-selector type=Warning | tail -n 30
		kubectl get pods --all-namespaces --no-headers | while read -r namespace pod _; do
			kubectl logs -n "$namespace" "$pod" --all-containers --prefix --tail 15
		done
	} 2>&1 | cut -c 1-300 | sed 's/^/# /'
}
