#!/bin/bash
# Kills 2,000 peers under two-way traffic and looks for hangs, leaks and crashes: link_kill.c.
# Needs: e2e/link_kill
exec "${B:-build/release}/e2e/link_kill"
