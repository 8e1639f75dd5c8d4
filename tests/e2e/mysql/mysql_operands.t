#!/bin/bash
# With mysql_compat, the result of every function behaves as in MySQL 8.4 when it is an operand, a sort key, a
# grouping key or the argument of an aggregate. clients/functions.txt has a statement for each fault that was found,
# and the JSON expressions of ORMs. `RECORD=1 make test TESTS=mysql_operands_live` records MySQL's results again.
# Needs: python3 pymysql
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

run_is 0 'the generator calls or excludes every function that the planner knows' /usr/bin/python3 -B \
	"$ROOT/tests/e2e/sqlfuzz/calls.py"
like "$out" '^[3-9][0-9]{2} names' 'and finds their names in its source'

make_cluster c --nodes 1 --mysql-compat 8.4
must up --mysql-compat 8.4
wait_for 60 log_has 1 'feature level [5-9]'
cases=$ROOT/tests/e2e/clients/functions.txt
is "$(/usr/bin/python3 "$ROOT/tests/e2e/clients/recorded.py" $((base + 3)) "$cases" functions 2>&1 | diff "$cases" -)" '' \
	"the results are MySQL's"
is "$(PYTHONPATH=$ROOT/tests/e2e/sqlfuzz /usr/bin/python3 -B -c "
from client import Client
client = Client($((base + 3)))
for sql in 'USE functions', 'SET NAMES latin1', 'DELETE FROM file':
    client.run(sql)
for value in 'é', 'é'.encode():
    client.run('INSERT INTO file VALUES (?)', [value])
print(*(row[0] for row in client.run('SELECT HEX(b) FROM file').rows))")" 'C3A9 C3A9' \
	'a BLOB gets the bytes that a latin1 client sent, whether it bound a string or a blob'
run_is 0 'no result of a generated statement is wrong' /usr/bin/python3 -B "$ROOT/tests/e2e/sqlfuzz" $((base + 3)) \
	--generator operands --recording "$ROOT/tests/data/mysql/sqlfuzz_operands.json.xz"
like "$out" '^3[0-9]{3} same' 'most of them have a result to compare'
finish
