#!/bin/bash
# During a rolling upgrade, what a new node has rewritten runs on a leader of release 0.4.0, whose store lacks
# the newer hints and functions. No rewrite changes a result there either.
# Needs: long 0.4.0 python3
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

OLD=$("$ROOT/scripts/released" 0.4.0) || give_up 'release 0.4.0 is built'
old() { DROVER=$OLD/drover DROVER_AGENT=$OLD/droverd "$@"; }

STATISTICS=yes old make_cluster c --nodes 2 --mysql-compat 8.4
set_key 1 raft balance no
set_key 2 raft balance no
old must start all
wait_for 60 log_has 1 'feature level 4'
must stop 1 --yes
must start 1
wait_health healthy || give_up 'the cluster becomes healthy'
must transfer 2

run_is 0 'a new node forwards to an old leader' \
	/usr/bin/python3 -B "$ROOT/tests/e2e/sqlfuzz/rewrites.py" $((base + 3)) --seed "${SEED:-1}"
diag "$out"
finish
