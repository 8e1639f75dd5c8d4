#!/bin/bash
# Simulates whole agents under random faults: drover-testing(7). It runs AGENT_SEEDS seeds.
# A short run takes those from the agent's sources, so that every change meets fresh seeds and
# a failure can be repeated. A run of 600 starts at 1, where it is known to reach every mark.
# Needs: early sampled
seeds=${AGENT_SEEDS:-20}
from=1
if [ "$seeds" -lt 600 ]; then
	from=$(cat "$(dirname "$0")"/../../agent/*/*.c | cksum | cut -d ' ' -f 1)
fi
exec "${B:-build/release}/sim/sim" agents --tap --seeds "$seeds" --from "$from"
