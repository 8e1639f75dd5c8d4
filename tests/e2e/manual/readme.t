#!/bin/bash
# Pastes the commands of README.md into one shell, with the default ports: a MySQL client writes through the
# proxy while its node is killed. The lines that run make are left out; install.t tests the installation.
# Needs: mariadb
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
unshare_test --net

page=$ROOT/README.md
mkdir "$WORK/bin"
# With its full path in the command line, the proxy is among own_pids even if the commands stop halfway.
ln -s "$DROVER" "$WORK/drover"
printf '#!/bin/sh\nexec "%s" "$@"\n' "$WORK/drover" >"$WORK/bin/drover"
chmod +x "$WORK/bin/drover"
PATH=$WORK/bin:$PATH
cd "$WORK" || exit 1

for block in $(seq "$(grep -c '^<!-- run by: ' "$page")"); do
	"$ROOT/scripts/examples" --block "$block" "$page" || give_up "the page has block $block"
done >blocks
# One query is added before the page cleans up.
totals='drover sql -o tsv -e "SELECT count(*), count(DISTINCT n) FROM visits" >../totals'
sed -e 's/^\$ //; /^make /d' -e "/^kill /i $totals" blocks >pasted

run_is 0 'every command succeeds' timeout -k 10 $((120 * ${E2E_PATIENCE:-1})) bash -e -o pipefail pasted
killed=$(sed -n 's/: killed, .*//p' <<<"$err")
is "$(grep '^node' <<<"$out" | xargs)" "$(grep '^node  ' "$page" | xargs)" 'the result has the columns that the page shows'

# The session may pass through a follower on its way to the new leader.
last=$(awk -F '\t' -v node="${killed:-none}" '$1 == node { print $3 }' <<<"$out")
holds 'the killed node wrote some of the rows, but not the last' test "${last:-3000}" -lt 3000
is "$(tail -n 1 totals | xargs)" '3000 3000' 'every row is stored exactly once'
holds 'no node or proxy is left running' until_true 20 no_own_pids
finish
