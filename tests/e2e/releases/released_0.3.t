#!/bin/bash
# A cluster written by release 0.3.0 opens whole. It has user shards, tables that were changed online,
# expression and partial indexes, generated columns, foreign keys and triggers. Its replica's offline queue
# is merged, and the repository of its continuous backup is verified, restored and continued.
# tests/data/0.3.0/make wrote it, and recorded what 0.3.0 reads from it.
# Needs: curl jq mariadb
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/data/0.3.0/contents.sh
. "$ROOT/tests/data/0.3.0/contents.sh"
# shellcheck source=tests/e2e/releases/released.sh
. "$(dirname "$0")/released.sh"

restore_released
must kill all --yes
base=$(free_base) || give_up 'no free ports'
open_released "$base"
continue_backup

finish
