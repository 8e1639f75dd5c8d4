#!/bin/bash
# Nodes store a record for each event, and the report uses it whatever the event's line says.
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

has_record() { # NODES REGEX
	# shellcheck disable=SC2086 # NODES is a pattern
	cut -f 2 "$C"/node$1/droverd.events | grep -E "$2" >/dev/null
}

all_lines_have_records() { # NODE
	local files=$C/node$1/droverd
	[ "$(grep -E '^[^ ]+ [a-z]+ +(event|fault) ' "$files.log" | sort)" = "$(cut -f 1 "$files.events" | sort)" ]
}

# Copies are lost until the nodes have connected to each other. Leaves n3 as the leader.
transfer_is_copied() {
	must transfer n1
	must transfer n3
	[ "$(grep -l '{"kind":"transfer"}$' "$C"/node?/droverd.events | wc -l)" = 3 ]
}

report() { # NAME
	must report --since 10m "$WORK/$1.html"
	page=$(cat "$WORK/$1.html")
}

start_cluster c --nodes 3
for node in 1 2 3; do
	holds "n$node records its start" until_true 60 has_record $node '^\{"kind":"start"\}$'
done
holds 'every node records a transfer, whichever started it' until_true 60 transfer_is_copied
must fault add n1 disk-slow 1ms
holds 'a fault has a record' until_true 60 has_record 1 '^\{"kind":"fault"\}$'
must kill n3 --yes
holds 'an election has its cause, the old leader and the outage' until_true 60 has_record '[12]' \
	'^\{"kind":"election","cause":"killed","member":"n3","lasted_ms":[1-9][0-9]*,"group":[0-9]+,"term":[1-9][0-9]*\}$'
holds 'an absence has its member and cause' until_true 60 has_record '[12]' \
	'^\{"kind":"liveness","state":"process_ended","member":"n3","lasted_ms":[0-9]+,"in_minority":false\}$'
holds 'the records belong to exactly the lines about events' until_true 60 all_lines_have_records 1

# n1 searches its own files, and the console those of n3.
for node in 1 3; do
	line="$(date -u +%FT%T.%3NZ) warn  event other words"
	echo "$line" >>"$C/node$node/droverd.log"
	printf '%s\t{"kind":"liveness","state":"removed","member":"gone%s","lasted_ms":3600000}\n' "$line" $node \
		>>"$C/node$node/droverd.events"
done
report records
like "$page" 'gone1 was down for [^<]*removed' 'the report uses the records of a node that runs'
like "$page" 'gone3 was down for [^<]*removed' 'and of one that is down'
like "$page" 'took over from n3 \(killed\); no writes for [0-9]+' 'it has the failover'

rm "$C"/node?/droverd.events
report lines
unlike "$page" 'gone[13]' 'without records, the report has only the lines'
like "$page" 'took over from n3 \(killed\); no writes for [0-9]+' 'and finds the failover in them'

yes | head -c 4194304 >"$C/node1/droverd.events"
must fault add n1 disk-slow 2ms
holds 'a full file is renamed' until_true 60 test -e "$C/node1/droverd.events.1"
must_write 'CREATE NAMESPACE later'
holds 'and a new one begins' until_true 60 has_record 1 '^\{"kind":"action"\}$'

# Opening a FIFO blocks, as on a hung disk.
ln -sf "$WORK/hung" "$C/node2/droverd.events"
mkfifo "$WORK/hung"
must_write 'CREATE NAMESPACE a'
must_write 'CREATE NAMESPACE b'
holds 'records that cannot be written do not hold up the log' until_true 60 log_has 2 'created namespace b'
finish
