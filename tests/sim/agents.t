#!/bin/bash
# Simulates whole agents under random faults: drover-testing(7). It runs AGENT_SEEDS seeds.
# They begin at SEED. By default that comes from the agent's sources, so that every change meets fresh seeds
# and a failure can be repeated. From 600 seeds on it also checks that every mark is reached.
# Needs: early sampled
from=${SEED:-$(cat "$(dirname "$0")"/../../agent/*/*.c | cksum | cut -d ' ' -f 1)}
exec "${B:-build/release}/sim/sim" agents --tap --seeds "${AGENT_SEEDS:-20}" --from "$from"
