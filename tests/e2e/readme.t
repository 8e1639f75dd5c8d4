#!/bin/bash
# Pastes the commands of README.md into one shell, with the default ports: a MySQL client writes through the
# proxy while its node is killed. The lines that run make are left out; install.t tests the installation.
# Needs: mariadb
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/lib.sh"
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
sed 's/^\$ //; /^make /d' blocks >pasted

run_is 0 'every command succeeds' timeout -k 10 $((120 * ${E2E_PATIENCE:-1})) bash -e -o pipefail pasted
killed=$(sed -n 's/: killed, .*//p' <<<"$err")
{
	read -r heading
	read -r old_node old_min old_max old_count
	read -r new_node new_min new_max new_count
} < <(grep -A2 '^node' <<<"$out")
diag "$old_node wrote $old_count rows, and $new_node $new_count"

is "$(xargs <<<"$heading")" "$(grep '^node  ' "$page" | xargs)" 'the result has the columns that the page shows'
is "$old_node" "${killed:-none}" "the killed node was the client's"
is "$old_min $old_count" "1 $old_max" 'it wrote the first rows, each once'
is "$new_min $new_max $new_count" "$((old_max + 1)) 3000 $((3000 - old_max))" 'another node wrote the rest, each once'
holds 'no node or proxy is left running' until_true 20 no_own_pids
finish
