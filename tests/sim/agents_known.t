#!/bin/bash
# Repeats the simulations of whole agents that once failed.
# Needs: full early
exec "${B:-build/release}/sim/sim" agents --tap --seeds 1 --known "$(dirname "$0")/seeds"
