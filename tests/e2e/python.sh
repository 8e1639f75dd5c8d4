# Runs the scripts of tests/e2e/clients that are built on cluster.py. Source it after lib.sh.
# shellcheck shell=bash

# Runs a script against the cluster at hand; each of its checks becomes a test.
python_checks() { # SCRIPT [ARGUMENT...]
	local verdict line dir
	dir=$(mktemp -d "$WORK/python.XXXXXX")
	mkdir "$dir/tmp"
	# shellcheck disable=SC2154 # base is set by make_cluster
	TMPDIR=$dir/tmp /usr/bin/python3 -B "$ROOT/tests/e2e/clients/$1" "$DROVER" "$C/cluster.ini" "$base" \
		"$dir" "${@:2}" >"$dir/checks" 2>"$dir/errors"
	code=$?
	while read -r verdict line; do
		if [ "$verdict" = pass ]; then pass "$line"; else fail "${line%%: got *}" "$line"; fi
	done <"$dir/checks"
	is "$code$(cat "$dir/errors")" 0 "$1 runs to its end"
}
