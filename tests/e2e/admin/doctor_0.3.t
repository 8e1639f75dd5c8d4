#!/bin/bash
# doctor does not vouch for what agents of release 0.3.0 do not report.
# Needs: long 0.3.0
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/admin/doctor.sh
. "$(dirname "$0")/doctor.sh"

old=$("$ROOT/scripts/released" 0.3.0) || give_up 'release 0.3.0 is built'
DROVER=$old/drover DROVER_AGENT=$old/droverd start_cluster c --nodes 3 --tls
finds 'health=ok voters=ok clocks=ok placement=not_checked tls=not_checked accounts=not_checked
	versions=not_checked alerts=not_checked backup=failed' 'old agents are checked as far as possible'
is "$(findings tls detail)" 'drover 0.3.0 does not report this' 'with the reason'
follow tls
finds 'placement=failed tls=ok accounts=ok versions=ok alerts=failed' 'and completely after the upgrade'
finish
