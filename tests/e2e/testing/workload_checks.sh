# Reports the checks of workload_checks.py as tests. Source it after lib.sh.
#
# shellcheck shell=bash

check_workloads() { # TARGET...
	local outcome name why
	/usr/bin/python3 "$ROOT/tests/e2e/testing/workload_checks.py" "$DROVER" "$ROOT" "$@" >"$WORK/checks"
	is $? 0 'all checks have run'
	while IFS=$'\t' read -r outcome name why; do
		if [ "$outcome" = ok ]; then pass "$name"; else fail "$name" "$why"; fi
	done <"$WORK/checks"
}
