#!/bin/bash
# Simulates consensus under random faults: drover-testing(7). It runs the known seeds, and CONSENSUS_SEEDS
# more that begin at SEED (1). From 5,000 on it also checks that every mark is reached.
# Needs: sampled
exec "${B:-build/release}/sim/sim" consensus --tap --seeds "${CONSENSUS_SEEDS:-5000}" --from "${SEED:-1}" \
	--known "$(dirname "$0")/seeds"
