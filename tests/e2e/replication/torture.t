#!/bin/bash
# Ten rounds of kill -9 under load: tests/torture. TORTURE_ROUNDS=40 or `make torture` runs more.
# Needs: make:$B/torture/torture
exec "${B:-build/release}/torture/torture" --rounds "${TORTURE_ROUNDS:-10}"
