#!/bin/bash
# The manual's requests over HTTP, from outside of containers.
# Needs: containers curl
PAGES="docs/applications/http.md docs/applications/change-data-capture.md" CONTAINERS=1 \
	exec "$(dirname "$0")/../manual/manual.t"
