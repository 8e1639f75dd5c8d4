#!/bin/bash
# Prometheus accepts the configurations that the manual shows. manual.t runs all other examples.
# Needs: prometheus
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

while IFS= read -r -d '' kind && IFS= read -r -d '' command && IFS= read -r -d '' text; do
	[[ $kind = 'given to' && $command = promtool* ]] || continue
	printf %s "${text//\/usr\/local\/share\/drover/$ROOT/ini}" >"$WORK/text"
	run_is 0 "$command" bash -c "$command <'$WORK/text'"
done < <("$ROOT/scripts/examples" "$ROOT"/docs/*.md "$ROOT"/docs/*/*.md "$ROOT"/man/*.[158])

holds 'the manual has such an example' test "$tests" -gt 0
finish
