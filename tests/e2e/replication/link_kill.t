#!/bin/bash
# Kills peers under two-way traffic and looks for hangs, leaks and crashes: link_kill.c. LINK_KILLS says how
# many (600); `make long` kills 2,000.
# Needs: e2e/link_kill
exec "${B:-build/release}/e2e/link_kill" "${LINK_KILLS:-600}"
