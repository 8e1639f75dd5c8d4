#!/bin/bash
# The surviving nodes record that a follower, a learner or a replica went down and came back. The events and
# the report show that once, also after the node is removed and its disk is lost.
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

both_logged() { # TEXT
	grep -q "event member $1" "$C/node1/droverd.log" && grep -q "event member $1" "$C/node2/droverd.log"
}
# A member is watched from the first round that sees it.
has_run_for() { # NODE SECONDS
	run d status -o json
	[ "$(j "int \$_->{nodes}[$1 - 1]{uptime_s}")" -ge "$2" ]
}

start_cluster c --nodes 3 --shards 1
must member add r1 --replica
must member add n5 --learner
must transfer n1
wait_for 60 has_run_for 5 3
must kill n3 r1 --yes
must pause n5 --yes
holds "both survivors record a follower's death" until_true 60 both_logged 'n3 is down: its process has ended'
holds 'and a learner that hangs' until_true 60 both_logged 'n5 is unreachable: '
holds "a replica's death is recorded" until_true 60 story_has 'member r1 is unreachable: it follows no source'
must report "$WORK/during.html"
like "$(<"$WORK/during.html")" '^<li><b>Incident [0-9]+, .* so far:.*n3 has been down for' 'the summary has the open incident'

rm -r "$C/node3"
must resume n5
must start r1
must member remove n3 --yes
wait_for 60 both_logged 'n5 is back'
wait_for 60 both_logged 'n3 was removed'
wait_for 60 story_has 'member r1 is back'
events=$out
must report "$WORK/after.html"
report=$(<"$WORK/after.html")
timeline=$(sed -n '/<tbody class=incident>/,/<\/tbody>/p' <<<"$report")
for event in 'n3 is down' 'n3 was removed' 'n5 is unreachable' 'n5 is back' 'r1 is unreachable' 'r1 is back'; do
	is "$(grep -c "member $event" <<<"$events") $(grep -c "member $event" <<<"$timeline")" '1 1' \
		"'$event' is once in the events and in the report's incident"
done
like "$report" '^<li>.*n3 was down for [^(]* \(its process has ended\), and was then removed' 'the summary has the outcome'
like "$report" '^<li><b>Missing from this report:.*the log and graphs of n3' 'and says what is missing'
finish
