#!/bin/bash
# CSV and JSONL files as sources of a load test: they take every type of a schema, other programs read
# what was written, and nothing is lost or duplicated after a writer is killed.
# Needs: jq pymysql sqlite3 e2e/source_test
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/testing/load_others.sh
. "$(dirname "$0")/load_others.sh"

run source_test csv "$WORK/csv" "$types"
is "$code" 0 'CSV: all types come back as they were written'
run source_test jsonl "$WORK/jsonl" "$types"
is "$code" 0 'JSONL: so they do'

export KEEP=fill
for kind in csv jsonl; do
	source_test $kind "$WORK/$kind" "$types" >"$WORK/out" || fail "$kind files are written"
done
# Two independent parsers find the same. CSV has no types, and an array is JSON in it.
cat >"$WORK/compare.py" <<'PYTHON'
import csv, json, sys
def text(value):
    if isinstance(value, (bool, list, dict)):
        return json.dumps(value)
    return "" if value is None else str(value)
for name in "all types", "it's \"quoted\" `here` \\ é", "order":
    with open(f"{sys.argv[1]}/csv/{name}.csv", newline="", encoding="utf-8") as f:
        rows = list(csv.DictReader(f))
    with open(f"{sys.argv[1]}/jsonl/{name}.jsonl", encoding="utf-8") as f:
        objects = [json.loads(line) for line in f]
    assert len(rows) == len(objects) == 1000, (len(rows), len(objects))
    for row, item in zip(rows, objects):
        assert list(row) == list(item), (row, item)
        for key, value in item.items():
            got = row[key]
            if isinstance(value, list) and key == "a_set":
                got, value = got, ",".join(value)
            elif isinstance(value, (bool, list, dict)):
                got = json.dumps(json.loads(got))
            elif isinstance(value, float):
                got, value = float(got), float(value)
            elif isinstance(value, str) and value.startswith(tuple("=+-@\t\r")) and "decimal" not in key:
                value = "'" + value
            assert got == (value if isinstance(value, float) else text(value)), (key, got, value)
print("same")
PYTHON
run /usr/bin/python3 "$WORK/compare.py" "$WORK"
is "$out" same "Python's csv and json read both, and find the same"
run sqlite3 "$WORK/imported.db" ".import --csv '$WORK/csv/order.csv' t" \
	"SELECT count(*), count(DISTINCT id), min(id) FROM t"
is "$out" "1000|1000|Order '0'" 'sqlite3 imports the CSV file'
run jq -s 'map(select(.id | startswith("Order"))) | length' "$WORK/jsonl/order.jsonl"
is "$out" 1000 'jq reads the JSONL file'

export KEEP=again
for kind in csv jsonl; do
	for seconds in 0.03 0.06 0.1; do
		killed_source_test $seconds $kind "$WORK/killed" "$WORK/users.yaml" 100000 1000
	done
	run source_test $kind "$WORK/killed" "$WORK/users.yaml" 100000 1000
	is "$code" 0 "$kind: a writer that was killed continues, and no row is missing or there twice"
done

finish
