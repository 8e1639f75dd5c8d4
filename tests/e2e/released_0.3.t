#!/bin/bash
# A cluster written by release 0.3.0 opens whole. It has user shards, tables that were changed online,
# expression and partial indexes, generated columns, foreign keys and triggers. Its replica's offline queue
# is merged, and the repository of its continuous backup is verified, restored and continued.
# tests/data/0.3.0/make wrote it, and recorded what 0.3.0 reads from it.
# Needs: curl jq mariadb
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/data/0.3.0/contents.sh
. "$ROOT/tests/data/0.3.0/contents.sh"

REPOSITORY=$WORK/released/repository
KEY=(--key-file "$WORK/released/keys/backup.key")

gives() { # FILE COMMAND...
	said=$("${@:2}" 2>&1 | diff "$DATA/$1" -)
}

mkdir "$WORK/released"
tar -C "$WORK/released" --no-same-owner -xzf "$DATA/cluster.tar.gz" || give_up 'the archive unpacks'

make_cluster restored --nodes 1 --shards 2
run_is 0 'the repository verifies' d backup verify "$REPOSITORY" "${KEY[@]}"
run_is 0 'a new cluster is restored from it' d restore "$REPOSITORY" "${KEY[@]}"
wait_for 60 log_has 1 'feature level [4-9]'
holds 'and gives the results that 0.3.0 gave' gives contents.txt print_contents
holds 'without the writes that were still queued' sql_gives 90 'SELECT stock FROM items' -d till
must kill all --yes

C=$WORK/released
base=$(free_base) || give_up 'no free ports'
perl -i -pe "s/(?<=127\\.0\\.0\\.1:)\\d+/\$& - $MADE_AT + $base/e" "$C/cluster.ini" "$C"/node?/agent.ini
run_is 0 'the replica starts alone' d start 2
holds 'and shows its queued writes' until_true 60 gives queued.txt print_till 2 --read stale
run_is 0 'the voter starts' d start 1
wait_for 60 queue_is_merged
holds 'the queue is merged as 0.3.0 merged it' gives merged.txt print_merged
for node in 1 2; do
	holds "node $node raises the feature level" until_true 60 log_has $node 'feature level [4-9] now'
done
verify_ok 'voter and replica hold the same'
holds 'the cluster gives the results that 0.3.0 gave' gives contents.txt print_contents
verify_ok 'and the replica has followed its changes'

run_is 0 'the backup continues in the old repository' d backup enable "$REPOSITORY"
must backup now
run_is 0 'which still verifies' d backup verify "$REPOSITORY"
must restore "$REPOSITORY" --only till -d again
holds 'and has the merged writes' sql_gives 83 'SELECT stock FROM items' -d again

finish
