# Starts three voters that keep little log, replica 4, and replica 5 that follows 4; all are caught up.
# Source it after lib.sh.
# shellcheck shell=bash

caught_up() { # NODE
	run d status -o json
	[ "$(j "my \$top = 0; for (1..3) { \$top = \$G{\$_}{committed} if \$G{\$_} && \$G{\$_}{committed} > \$top }
		\$N{$1}{sync_state} eq 'synced' && \$G{$1}{applied} >= \$top ? 1 : 0")" = 1 ]
}

# Enough for several segments.
write_much() { # TAG
	local i
	for i in 1 2 3 4 5 6 7 8 9 10 11 12 13 14 15 16; do
		must_write "INSERT INTO t(v) WITH RECURSIVE n(i) AS (VALUES(1) UNION ALL SELECT i + 1 FROM n
			WHERE i < 1000) SELECT '$1' || $i || hex(randomblob(60)) FROM n"
	done
}

# The entry that a replica stopped by now needs next, or a later one. A log that still has it sends no snapshot.
next_entry() {
	run d status -o json
	j 'my ($top) = sort { $b <=> $a } map { $G{$_}{committed} } 1..3; $top + 1'
}

# All nodes of these have cut their log beyond entry INDEX.
cut_beyond() { # INDEX NODE...
	local index=$1 id
	shift
	run d status -o json
	for id; do
		[ "$(j "\$G{$id}{first_index} > $index ? 1 : 0")" = 1 ] || return 1
	done
}

make_cluster c --nodes 3 --replicas 2
for node in 1 2 3 4 5; do
	set_key "$node" wal segment_mb 1
	set_key "$node" wal keep_entries 20
	set_key "$node" wal keep_mb 1
done
set_key 5 replica source 4
run_is 0 'all are started' d start all
holds 'the cluster is healthy' wait_health healthy
must_write 'CREATE TABLE t(x INTEGER PRIMARY KEY, v TEXT)'
write_much a
for n in 4 5; do
	holds "n$n follows" until_true 60 caught_up "$n"
done
