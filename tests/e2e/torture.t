#!/bin/bash
# Twenty rounds of kill -9 under load: tests/torture. `make torture` runs more.
# Needs: make:$B/torture/torture
exec "${B:-build/release}/torture/torture"
