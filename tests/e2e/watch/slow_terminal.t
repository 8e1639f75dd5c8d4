#!/bin/bash
# The console under load on a slow line, and OSC 52 without tmux. The line and the terminal are simulated.
# Needs: python3
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

start_cluster c --nodes 3
background "$DROVER" -c "$C/cluster.ini" stress --duration 60s --rate 100 >/dev/null 2>&1
run_is 0 'the console runs' timeout 120 python3 "$ROOT/tests/e2e/clients/slow_terminal.py" \
	"$DROVER" -c "$C/cluster.ini"
diag "largest backlog: ${out%%$'\n'*} bytes"
holds 'less than a whole screen waits on the line' test "${out%%$'\n'*}" -lt 5000
like "$out" $'^n1\t(leader|follower)\t' 'y copies the row'
finish
