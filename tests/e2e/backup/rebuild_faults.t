#!/bin/bash
# A restore into a cluster that has never run: damaged input, interruptions, and hosts over ssh.
# Needs: sqlite3 sshd
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/hosts/ssh.sh
. "$(dirname "$0")/../hosts/ssh.sh"

start_cluster old --nodes 1
must_write 'CREATE TABLE t(x, y); CREATE INDEX i ON t(x); INSERT INTO t VALUES(1, randomblob(300000))'
run_is 0 'a backup is made' d backup "$WORK/first/"
must_write 'UPDATE t SET x = 2'
run_is 0 'and a later one' d backup "$WORK/second/"
wait_for 60 log_has 1 'feature level [3-9]'
run_is 0 'continuous backup is enabled' d backup enable "$WORK/repository" --key-file "$WORK/key"
run_is 0 'and has a base copy' d backup now
must_write 'UPDATE t SET x = 3'
run_is 0 'and a later write' d backup now
run d stop all --yes

# Runs FAULT before one step on one node, once the other local nodes have done that step. Its parent is
# the restore.
cat >"$WORK/agent" <<END
#!/bin/sh
[ "\$1 \$2" = "\${AT% *}" ] || exec "$DROVERD" "\$@"
if [ "\$*" = "\$AT" ]; then
	until [ \$(wc -l <"$WORK/steps") = "\$OTHERS" ]; do sleep 0.05; done
	eval "\$FAULT"
fi
trap 'echo >>"$WORK/steps"' EXIT
"$DROVERD" "\$@"
END
chmod +x "$WORK/agent"
KILL='kill -KILL $PPID; exit 1'

restore_with() { # FAULT STEP NODE BACKUP
	: >"$WORK/steps"
	FAULT=$1 AT="seed $2 $C/node$3/agent.ini" DROVER_AGENT=$WORK/agent run d restore "$WORK/$4"
}

refuses_to_start() { # NODE
	run_agent "$C/node$1/agent.ini"
	like "$code $(tail -n 1 <<<"$err")" '^1 .*restore into this node has not finished' "n$1 refuses to start"
}

is_restored() { # VALUE
	holds 'the row is there' sql_gives "$1" 'SELECT x FROM t'
	unlike "$err" 'has not finished' 'the warning is gone'
	verify_ok 'all nodes have the same data'
}

make_cluster new
export OTHERS=2
cp -r "$WORK/first" "$WORK/damaged"
sqlite3 "$WORK/damaged/main.db" '.dbconfig defensive off' "PRAGMA writable_schema = ON;
	UPDATE sqlite_schema SET sql = 'CREATE INDEX i ON t(y)' WHERE name = 'i'" >/dev/null
run d restore "$WORK/damaged"
like "$code $err" '^1 .*main.db is damaged' 'a backup with a wrong index is rejected'
is "$(ls "$C/node1/data")" founding 'before anything is changed'

restore_with "printf damage | dd of=$C/node2/data/seed.part/ns-1.db bs=1 seek=99999 conv=notrunc status=none" \
	prepare 2 first
like "$code $err" '^1 .*n2: .*ns-1.db' 'a damaged copy fails the restore'
refuses_to_start 1
run d status
like "$err" 'restore of this cluster has not finished' 'other commands warn'

restore_with "$KILL" commit 2 first
is "$code" 137 'a restore is killed when two nodes are ready'
refuses_to_start 2
restore_with "$KILL" begin 3 second
is "$code" 137 'and that of another backup at its beginning'
refuses_to_start 1
run_is 0 'the next one starts over' d restore "$WORK/second"
is_restored 2

run_is 0 'clean makes the cluster new again' d clean --yes
restore_with "$KILL" commit 3 first
run_is 0 'the nodes that a killed restore made ready can start' d start n1 n2
refuses_to_start 3
run_is 0 'a repeated restore finishes' d restore "$WORK/first"
like "$err" resuming 'without copying again'
is_restored 1
run d stop all --yes

make_cluster single --nodes 1
OTHERS=0
restore_with "$DROVERD \$AT; $KILL" commit 1 first
# An obstacle ends the first start after it has installed group 0 and reset the log of group 1.
ln -s nowhere "$C/node1/data/group-1@1"
run_agent "$C/node1/agent.ini"
is "$code $(ls "$C/node1/data/seed")" '1 group-1' 'a first start fails half-way'
rm "$C/node1/data/group-1@1"
run_is 8 'another backup does not replace installed data without consent' d restore "$WORK/second"
holds 'the second start has installed the rest' sql_gives 1 'SELECT x FROM t'
run_is 0 'with consent it does' d restore "$WORK/second" --yes
is_restored 2
run d stop all --yes

port=$(free_base)
make_cluster remote --tls
know "$port"
put_far 2 "127.0.0.1:$port"
put_far 3 "127.0.0.1:$port"
run_is 5 'an unreachable host fails the restore' d restore "$WORK/first"
is "$(ls "$C/node1/data")" founding 'before anything is changed'
start_sshd main "$port"
restore_with 'exit 1' prepare 1 first
is "$code" 1 'a restore fails after it has deployed the hosts'
run_is 0 'the next one succeeds over ssh, from a repository' d restore "$WORK/repository" --key-file "$WORK/key"
holds 'by installing the files there' test -e "$FAR/node3/data/group-1@1/ns-1.db"
is_restored 3

finish
