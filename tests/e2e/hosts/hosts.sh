# Hosts in network namespaces of their own, made by scripts/testbed. `d` runs drover on the operator's
# host. Source it after lib.sh.
# shellcheck shell=bash

# Namespace names are shared by the whole machine, and process ids repeat between parallel tests.
BED=drover-e2e-${WORK##*.}

testbed() {
	TMPDIR=$WORK TESTBED=$BED DROVER=$DROVER "$ROOT/scripts/testbed" "$@"
}
trap 'testbed down; clean_up' EXIT

d() {
	testbed run timeout -k 10 $((240 * ${E2E_PATIENCE:-1})) drover "$@"
}

make_hosts() { # ARGUMENT...: of testbed up
	[ "$EUID" = 0 ] || skip_all 'needs root'
	# If testbed created this directory, it would remove it while other tests' servers need it.
	mkdir -p /run/sshd
	run testbed up "$@"
	[[ $code != 3 || $err != *' here: '* ]] || skip_all "${err#testbed: }"
	[ "$code" = 0 ] || give_up 'the hosts are made'
	C=$WORK/$BED/cluster
}
