#!/bin/bash
# An online schema change that takes long shows its progress, blocks nobody, and can be cancelled.
# Needs: pymysql
CASES='changes_after_waits cancelled_changes' exec "$(dirname "$0")/online_schema.t"
