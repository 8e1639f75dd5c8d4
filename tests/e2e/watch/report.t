#!/bin/bash
# drover report after a failover, with hostile text in names and logs, as a browser sees it.
# Needs: chromium
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

hostile="</td></table></svg><script>document.title='owned'</script><img src=x onerror=alert(1)>&amp;<!--"
has_history() {
	run d observe
	grep -Eq '"writes_per_s":[1-9]' <<<"$out" || ! must_write 'INSERT INTO t VALUES(1)'
}

start_cluster c --nodes 3
must_write 'CREATE TABLE t(x)'
wait_for 40 has_history
must transfer n3
must kill n3 --yes
write_after_fault "CREATE TABLE \"$hostile\"(x)"
printf '%s error event %s \377\033[2J\n' "$(date -u +%FT%T.000Z)" "$hostile" >>"$C/node3/droverd.log"
run_is 0 'a report is written while a node is down' d report --since 2m "$WORK/r.html"
run_is 1 'it is not overwritten' d report "$WORK/r.html"

run timeout 120 chromium --headless --no-sandbox --disable-gpu --disable-dev-shm-usage --enable-logging=stderr \
	--user-data-dir="$WORK/chromium" --dump-dom "file://$WORK/r.html"
like "$out" '<title>drover report: ' 'a browser opens it'
unlike "$err" 'CONSOLE' 'without complaints'
unlike "$out" '<(script|img|link|iframe|a) ?[ >]|<!--' 'it has no active or external content'
escaped=$(sed 's/&/\&amp;/g; s/</\&lt;/g; s/>/\&gt;/g' <<<"$hostile")
is "$(grep -v '<b>Incident' <<<"$out" | grep -cF "$escaped")" 4 'hostile text stays text in the timeline, statements, warnings and log'
like "$out" '<td>n[12].* took over from n3 \(killed\); no writes for [0-9]+' 'the timeline has the failover'
like "$out" '<li><b>Incident [0-9]+, .*(stopped writes|Writes stopped) for' 'the summary has its effect'
like "$out" '<b>Still open:</b> .*n3' 'and what is still wrong'
like "$out" 'n3</b>.*<td>process dead' 'the state has its cause'
like "$out" 'The statements of n3 are missing: [^<]' 'missing statistics are named'
is "$(grep -c '<svg' <<<"$out")" 8 'there are graphs'
like "$out" '<path class="c[01]" stroke-width="1.5" d="M[0-9]' 'with data'
like "$out" '<rect class="unknown" x="0"' 'and time without data is marked'

must kill n1 n2 --yes
run_is 0 'a report is written while all nodes are down' d report "$WORK/down.html"
like "$(cat "$WORK/down.html")" 'The statements are missing: no node responds' 'and says why it has no statistics'
finish
