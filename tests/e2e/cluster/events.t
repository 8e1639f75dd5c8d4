#!/bin/bash
# Administrative actions are events with their user, once each, through every protocol. Commands
# that report a failure do not exit with 0.
# Needs: curl mariadb
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

http() { # NODE SQL [FLAG...]
	curl -sf -o /dev/null -u ann:hunter2 "${@:3}" -d "{\"sql\":\"$2\"}" \
		"http://127.0.0.1:$((base + 4 * ($1 - 1) + 2))/v1/api/sql"
}
my() { # NODE SQL
	mariadb --no-defaults -h 127.0.0.1 -P $((base + 4 * ($1 - 1) + 3)) -u ann -phunter2 -e "$2"
}

start_cluster c --nodes 4 --shards 1
run_is 0 'n1 leads' d transfer 1
must_write "CREATE USER ann PASSWORD 'hunter2' ROLE admin"
for node in 1 2 3; do
	wait_for 60 http $node 'SELECT 1'
done
holds 'HTTP at a follower' http 3 'CREATE NAMESPACE shop' -H 'Idempotency-Key: k'
holds 'is repeated at the leader' http 1 'CREATE NAMESPACE shop' -H 'Idempotency-Key: k'
holds 'MySQL at a follower' my 2 "CREATE DATABASE old; DROP DATABASE old; CREATE USER bob IDENTIFIED BY 'hunter3';
	GRANT SELECT, INSERT ON shop.* TO bob; REVOKE INSERT ON shop.* FROM bob;
	ALTER USER bob IDENTIFIED BY 'hunter4'; DROP USER bob"
holds 'statements without effect' my 2 'CREATE DATABASE IF NOT EXISTS shop; DROP DATABASE IF EXISTS no; DROP USER IF EXISTS no'
run_is 1 'a statement fails' d sql -e "CREATE USER ann PASSWORD 'hunter5'"
run_is 0 'a file system' d fs create files
run_is 1 'cannot be created twice' d fs create files
run_is 0 'a user with a key' d user add carl
run_is 0 'a snapshot' d snapshot 2 -g 1
run_is 0 'a fault' d fault add n4 disk-slow 1ms
holds 'a transfer through a follower' http 3 'CLUSTER TRANSFER LEADER n2'
run_is 0 'n4 is removed' d member remove n4 --yes
run_is 0 'n3 is stopped' d stop 3
rm -r "$C/node4" "$C/node3/droverd.log"

wait_for 60 story_has 'asked to stop n3'
like "$out" "^n4 .* fault 'admin' injected disk-slow" 'the events of a removed node remain'
like "$out" "user 'ann' started a leadership transfer of shard-1 to n2 \[n3 " 'and the actions at a node whose log is lost'
is "$(sed -n '/leadership transfer/d; s/.* event user \(.*\) \[n. [0-9a-f]*\]$/\1/p' <<<"$out" | sort)" "$(
	sort <<-EOF
		'admin' created user 'ann' with role admin
		'ann' created namespace shop
		'ann' created namespace old
		'ann' dropped namespace old
		'ann' created user 'bob' with role none
		'ann' granted SELECT, INSERT on shop to 'bob'
		'ann' revoked INSERT on shop from 'bob'
		'ann' changed the password of user 'bob'
		'ann' dropped user 'bob'
		'admin' created namespace files
		'admin' created file system files
		'admin' set the key of user 'carl', with role reader
		'admin' took a snapshot of shard-1
		'admin' removed member n4 (node 4)
		'admin' asked to stop n3
	EOF
)" 'each action is there once, and nothing else'
unlike "$(cat "$C"/node*/droverd.log)" hunter 'no log has a password'
run_is 0 'a backup has a log line in its name' \
	d backup "$WORK/x"$'\n'"2030-01-01T00:00:00.000Z info  event user 'eve' did it [n1 0123456789ab]"
holds 'which stays inside its event' story_has "^n.  [^ ]* info  event user 'admin' backed up .*x\?2030.* \[n. [0-9a-f]{12}\]$"

run_is 3 'fs df fails if a node does not report' d fs df
ln -s droverd.log "$C/node3/droverd.log"
run_is 3 'logs fails if a log cannot be read' d logs
rm "$C/node3/droverd.log"
run_is 2 'a negative group is not all groups' d transfer 1 --group=-1
run_is 2 'a session is on one node' d sessions kill all 1 --yes
run_is 2 'a mistyped role is rejected' d user add dora --password --role writter <<<secret
like "$err" 'role must be' 'as such'
for command in 'user drop carl' 'cert revoke carl' 'member token'; do
	# shellcheck disable=SC2086
	run_is 2 "$command does not ignore --dry-run" d $command --dry-run --yes
done
finish
