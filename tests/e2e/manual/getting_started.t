#!/bin/bash
# Types the commands of docs/getting-started.md, with the default ports, and looks for the output that the
# page shows.
# Needs: curl mariadb
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
unshare_test --net

page=$ROOT/docs/getting-started.md
mkdir "$WORK/bin"
ln -s "$DROVER" "$WORK/bin/drover"
PATH=$WORK/bin:$PATH
cd "$WORK" || exit 1

# Whitespace is ignored, and "..." matches anything.
prints() { # COMMAND EXIT-CODE [LINE...]
	local line
	exits_with "$2" timeout -k 10 $((60 * ${E2E_PATIENCE:-1})) bash -c "$1" || return
	for line in "${@:3}"; do
		line=${line//[[:space:]]/}
		line=${line//[/\\[}
		[[ ${out//[[:space:]]/} = *${line//.../*}* ]] || return
	done
}

check_command() { # COMMAND [LINE...]
	local status=0
	[[ ${2:-} != degraded:* ]] || status=3
	case $1 in
	'cd '*) holds "$1" cd "${1#cd }" ;;
	# These show the state of one node, which may be a moment behind.
	'drover status' | curl* | mariadb*) holds "$1" until_true 60 prints "$1" $status "${@:2}" ;;
	*) holds "$1" prints "$1" $status "${@:2}" ;;
	esac
}

for block in $(seq "$(grep -c '^<!-- run by: ' "$page")"); do
	"$ROOT/scripts/examples" --block "$block" "$page" || give_up "the page has block $block"
done >"$WORK/typed"
mapfile -t lines <"$WORK/typed"
example=()
for line in "${lines[@]}" '$ '; do
	if [[ $line = '$ '* ]]; then
		[ ${#example[@]} = 0 ] || check_command "${example[@]}"
		example=()
	fi
	example+=("${line#\$ }")
done

holds 'the tutorial kills the leader' grep -qx '\$ drover kill leader' "$WORK/typed"
holds 'and leaves no node running' until_true 20 no_own_pids
finish
