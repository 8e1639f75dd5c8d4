# The checks that apply to each cluster of tests/data/cluster.sh, in the order in which a test calls them.
# Source it after lib.sh and the release's contents.sh, which defines print_contents.
#
# shellcheck shell=bash disable=SC2154 # tests/data/cluster.sh sets MADE_AT
REPOSITORY=$WORK/released/repository
MADE_BY=${DATA##*/}

gives() { # FILE COMMAND...
	said=$("${@:2}" 2>&1 | diff "$DATA/$1" -)
}

# Leaves the restored cluster running.
restore_released() {
	local key=(--key-file "$WORK/released/keys/backup.key")
	mkdir "$WORK/released"
	tar -C "$WORK/released" --no-same-owner -xzf "$DATA/cluster.tar.gz" || give_up 'the archive unpacks'
	make_cluster restored --nodes 1 --shards 2
	run_is 0 'the repository verifies' d backup verify "$REPOSITORY" "${key[@]}"
	run_is 0 'a new cluster is restored from it' d restore "$REPOSITORY" "${key[@]}"
	wait_for 60 log_has 1 'feature level [5-9]'
	holds "and gives the results that $MADE_BY gave" gives contents.txt print_contents
	holds 'without the writes that were still queued' sql_gives 90 'SELECT stock FROM items' -d till
}

open_released() { # BASE_PORT
	local node
	C=$WORK/released base=$1
	perl -i -pe "s/(?<=127\\.0\\.0\\.1:)\\d+/\$& - $MADE_AT + $base/e" "$C/cluster.ini" "$C"/node?/agent.ini
	run_is 0 'the replica starts alone' d start 2
	holds 'and shows its queued writes' until_true 60 gives queued.txt print_till 2 --read stale
	run_is 0 'the voter starts' d start 1
	wait_for 60 queue_is_merged
	holds "the queue is merged as $MADE_BY merged it" gives merged.txt print_merged
	for node in 1 2; do
		holds "node $node raises the feature level" until_true 60 log_has $node 'feature level [5-9] now'
	done
	is "$(d config get mysql_checks)" warn 'new checks only warn'
	verify_ok 'voter and replica hold the same'
	holds "the cluster gives the results that $MADE_BY gave" gives contents.txt print_contents
	verify_ok 'and the replica has followed its changes'
}

continue_backup() {
	run_is 0 'the backup continues in the old repository' d backup enable "$REPOSITORY"
	must backup now
	run_is 0 'which still verifies' d backup verify "$REPOSITORY"
	must restore "$REPOSITORY" --only till -d again
	holds 'and has the merged writes' sql_gives 83 'SELECT stock FROM items' -d again
}
