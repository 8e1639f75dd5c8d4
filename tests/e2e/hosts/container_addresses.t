#!/bin/bash
# The files of a cluster of containers, and the warning about a network that does not reserve their addresses.
# A script stands in for the engine; container_reconnect.t has a real one.
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

mkdir "$WORK/bin"
cat >"$WORK/bin/docker" <<END
#!/bin/sh
echo "\$*" >>"$WORK/calls"
case "\$1 \$2" in
'info '* | 'version '*) cat "$WORK/backend" ;;
'network inspect') cat "$WORK/network" ;;
'run --detach') exit 1 ;;
esac
END
chmod 755 "$WORK/bin/docker"
ln -s docker "$WORK/bin/podman"

# Prints the range in compose.yaml, and the one with which drover creates the network.
ranges() { # ENGINE BACKEND
	local dir=$WORK/$1-${2%% *}
	echo "$2" >"$WORK/backend"
	: >"$WORK/calls"
	DROVER_ENGINE=$WORK/bin/$1 "$DROVER" init "$dir" --containers --subnet 198.51.100.0/24 \
		--base-port "$(free_base)" >/dev/null 2>&1
	DROVER_ENGINE=$WORK/bin/$1 "$DROVER" -c "$dir/cluster.ini" start n1 >/dev/null 2>&1
	echo "$(sed -n 's/^ *ip_range: //p' "$dir/compose.yaml"),$(sed -n 's/^network create.* --subnet \(.*\) .*/\1/p' "$WORK/calls")"
}
with='198.51.100.128/26,198.51.100.0/24 --ip-range 198.51.100.128/26' without=,198.51.100.0/24
is "$(ranges docker Engine)" "$with" 'Docker gets a range for other containers'
is "$(ranges podman netavark)" "$with" 'so does Podman with netavark'
is "$(ranges podman cni)" "$without" 'but not with CNI, where no node would start'
is "$(ranges docker 'Podman Engine')" "$without" "nor behind Docker's client, where it may have CNI"

export DROVER_ENGINE=$WORK/bin/docker
echo Engine >"$WORK/backend"
C=$WORK/docker-Engine
warning() { # NETWORK
	echo "[$1]" >"$WORK/network"
	run d upgrade all --image localhost/drover:next --dry-run
	echo "$code $err"
}
like "$(warning '{"IPAM": {"Config": [{"Subnet": "198.51.100.0/24"}]}}')" \
	"^0 warning: while n1 is down, .* can take its address; .*'ip_range: 198.51.100.128/26'" 'an older network gets a warning'
run d doctor
like "$out" 'addresses are not reserved' 'also from doctor'
like "$(warning '{"IPAM": {"Config": [{"IPRange": "198.51.100.12/30"}]}}')" 'while n2 is down' 'and so does a range with a node in it'
is "$(warning '{"IPAM": {"Config": [{"IPRange": "198.51.100.128/26"}]}}')" '0 ' "Docker's new network gets none"
like "$(warning '{"subnets": [{"subnet": "198.51.100.0/24"}]}')" 'while n1 is down' "Podman's older network gets one"
is "$(warning '{"subnets": [{"lease_range": {"start_ip": "198.51.100.129", "end_ip": "198.51.100.191"}}]}')" '0 ' \
	'and its new one none'

is "$(cat "$C"/node?/agent.ini | grep -c '^insecure = yes')" 3 'without TLS, nodes accept unencrypted clients'
run "$DROVER" init "$WORK/tls" --containers --tls --base-port "$(free_base)"
is "$code $(cat "$WORK"/tls/node?/agent.ini | grep -c '^insecure = yes')" '0 0' 'with TLS they do not'
finish
