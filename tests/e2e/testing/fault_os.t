#!/bin/bash
# Faults that the hosts' kernels make. First with stand-ins for nft, tc, ip and unshare, which keep
# what they are told in files; then with this machine's own kernel, which can do it or says why not.
# Needs: sshd
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/hosts/ssh.sh
. "$(dirname "$0")/../hosts/ssh.sh"

export FAKE=$WORK/fake XDG_RUNTIME_DIR=$WORK/run
mkdir -p "$WORK/bin" "$FAKE" "$XDG_RUNTIME_DIR"
cat >"$WORK/bin/nft" <<'END'
#!/bin/sh
echo "nft $*" >>"$FAKE/log"
case "$1 $2" in
'-f -')
	[ ! -e "$FAKE/no-nftables" ] || { echo 'Error: Protocol not supported'; exit 1; }
	text=$(cat)
	name=${text#table inet }
	printf '%s\n' "$text" >"$FAKE/table.${name%%[!a-zA-Z0-9_]*}" ;;
'delete table') rm "$FAKE/table.$4" ;;
'list table') cat "$FAKE/table.$4" ;;
'flush chain') [ -e "$FAKE/table.$4" ] ;;
*) exit 1 ;;
esac
END
cat >"$WORK/bin/tc" <<'END'
#!/bin/sh
echo "tc $*" >>"$FAKE/log"
case "$*" in
'qdisc show dev '*) cat "$FAKE/qdisc" 2>/dev/null || echo 'qdisc fq_codel 0: root refcnt 2' ;;
*netem*) [ ! -e "$FAKE/no-netem" ] || { echo 'Error: Specified qdisc kind is unknown.'; exit 1; } ;;
'qdisc add dev '*' root handle '*) echo "qdisc prio $7 root refcnt 2" >"$FAKE/qdisc" ;;
'qdisc del dev '*' root') rm "$FAKE/qdisc" ;;
esac
END
cat >"$WORK/bin/ip" <<'END'
#!/bin/sh
echo "$4 via 192.0.2.254 dev eth7 src 192.0.2.99 uid 0"
END
cat >"$WORK/bin/unshare" <<'END'
#!/bin/sh
shift
scratch=$(mktemp -d "$FAKE/ns.XXXXXX")
cp "$FAKE"/no-* "$scratch" 2>/dev/null
FAKE=$scratch "$@"
code=$?
rm -r "$scratch"
exit $code
END
chmod +x "$WORK/bin"/*
own_path=$PATH

tables() {
	local file
	for file in "$FAKE"/table.*; do
		echo "${file##*_}"
	done
}
nothing_set() {
	[ -z "$(tables)" ] && [ ! -e "$FAKE/qdisc" ]
}
listed() { # what the kernels do, in words
	run d fault list -o json
	j 'join "; ", map { "$_->{node} $_->{direction} $_->{peer_id} $_->{text}" } @$_'
}

start_cluster "os${WORK##*.}" --nodes 3 # tables and files of the host are named after it
run_is 8 'nodes that share an address are refused' d fault add 1:2 cut --how os
like "$err" 'share the address 127.0.0.1' 'with the reason'
for n in 1 2 3; do
	perl -i -pe 'BEGIN { $n = shift } $in = /^\[node $n\]/ if /^\[/;
		s/127\.0\.0\.1/192.0.2.$n/ if $in && /^peer\b/' "$n" "$C/cluster.ini"
done

# One of them is reached over ssh.
PATH=$WORK/bin:$PATH
port=$((base + PORTS - 1))
start_sshd main "$port" "SetEnv PATH=$PATH FAKE=$FAKE XDG_RUNTIME_DIR=$XDG_RUNTIME_DIR"
know "$port"
ln -s "$C/node3" "$FAR/node3"
put_far 3 "127.0.0.1:$port"

run_is 0 'a cut one way' d fault add '1>2' cut --how os --for 10m
is "$(tables | xargs)" 'node1 node2' 'is set at both ends'
like "$(cat "$FAKE"/table.*node1)" "ip daddr 192.0.2.2 tcp dport $(awk -F: '/^peer/ { n++; if (n == 2) print $2 }' "$C/cluster.ini") drop" 'by address and port'
is "$(listed)" 'n1 out 2 cut; n2 in 1 cut' 'and is listed'
run_is 0 'another fault' d fault add 1:2 delay 100 loss 1% --how os --for 10m
is "$(listed)" 'n1 out 2 delay 100ms; n1 out 2 loss 1%; n2 out 1 delay 100ms; n2 out 1 loss 1%' \
	'takes its place'
like "$(cat "$FAKE/log")" 'dev eth7 parent d001:4 netem delay 100ms loss 1.0%' 'netem is told'
run_is 0 'one node is healed' d fault clear 2
holds 'and with it its link' nothing_set

run_is 0 'a partition' d partition 1,2/3 --how os --yes --for 10m
is "$(listed)" 'n1 both 3 cut; n2 both 3 cut; n3 both 1 cut; n3 both 2 cut' 'is made of cuts'
run d heal 1
is "$(listed)" 'n2 both 3 cut; n3 both 2 cut' 'healing a node leaves the others'
run d heal
holds 'healing all leaves nothing' nothing_set
run_is 0 'a fault for a few seconds' d fault add 1:3 rate 64k --how os --for 4s
holds 'ends by itself, with nobody there' until_true 60 nothing_set

# --- refusals ---
echo 'qdisc htb 1: root refcnt 2' >"$FAKE/qdisc"
run_is 8 "a queue of somebody's own" d fault add 1:2 delay 10 --how os
like "$err" 'eth7 has a custom qdisc.*htb 1:' 'is left alone'
is "$(cat "$FAKE/qdisc")" 'qdisc htb 1: root refcnt 2' 'as it is'
rm "$FAKE/qdisc"
touch "$FAKE/no-netem"
run_is 8 'a kernel without netem' d fault add 1:2 delay 10 --how os
like "$err" 'on the host of n1: the kernel has no netem.*nothing was changed' 'is named'
touch "$FAKE/no-nftables"
run_is 8 'and one without nftables' d partition 1/2,3 --how os --yes
like "$err" 'nf_tables.*Protocol not supported' 'too'
holds 'nothing was set' nothing_set
run_is 2 'types are for the agents' d fault add 1:2 loss 5% types vote --how os
run_is 2 'as are faults of nodes' d fault add 1 disk-full --how os
run_is 2 'and what follows a role' d fault add leader cut --follow --how os

# --- this machine's kernel ---
PATH=$own_path
run d fault add 1:2 cut --how os --for 10m
if [ "$code" = 0 ]; then
	is "$(listed)" 'n1 both 2 cut; n2 both 1 cut' 'the kernel cuts'
	run_is 0 'and heals' d heal
else
	is "$code" 8 'the kernel cannot, which is a refusal'
	like "$err" 'on the host of n1: .*nothing was changed' 'with the reason'
fi
is "$(listed)" '' 'nothing is left'

finish
