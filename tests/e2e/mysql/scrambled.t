#!/bin/bash
# Behaviour and error numbers do not depend on the wording of messages. The agents here are built with
# DROVER_SCRAMBLE, which replaces every character of drover's own messages (common/err.c).
# Needs: pymysql e2e/droverd-scrambled
DROVERD=$(dirname "${DROVER:-$(dirname "$0")/../../../build/release/drover}")/e2e/droverd-scrambled
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/python.sh
. "$(dirname "$0")/../python.sh"

make_cluster c --nodes 3 --mysql-defaults
must up --mysql-defaults
for node in 1 2 3; do
	wait_for 60 log_has "$node" 'feature level [4-9]'
done
run d sql -e 'CREATE NAMESPACE system'
like "$err" ': ~+$' 'messages are scrambled'
far=$(follower)
python_checks errors.py "$(leader)"
python_checks errors.py "$far"

cases=$ROOT/tests/e2e/clients/results.txt
is "$(/usr/bin/python3 "$ROOT/tests/e2e/clients/recorded.py" $((base + 4 * far - 1)) "$cases" 2>&1 | diff "$cases" -)" '' \
	"through a follower, recorded results and error numbers are MySQL's"
run_is 0 'and so are those of generated writes' /usr/bin/python3 -B "$ROOT/tests/e2e/sqlfuzz" $((base + 4 * far - 1)) \
	--generator effects --statements 4000 --recording "$ROOT/tests/data/mysql/sqlfuzz_effects.json.xz"
finish
