#!/bin/bash
# Files, Kafka, MongoDB and Neo4j as sources of a load test: each takes every type of a schema, other
# programs read what was written, and nothing is lost or there twice after a failure.
# Needs: curl jq sqlite3 kafka mongodb neo4j protoc e2e/source_test
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/e2e/load_others.sh
. "$(dirname "$0")/load_others.sh"

source_test() { # KIND ADDRESS SCHEMA [ROWS [BATCH [BREAK]]]
	timeout 100 "$(dirname "$DROVER")/e2e/source_test" "$@"
}
# The same, killed after so many seconds; the shell's word about that is not wanted.
killed_source_test() { # SECONDS KIND ADDRESS SCHEMA ROWS BATCH
	(timeout -s KILL "$1" "$(dirname "$DROVER")/e2e/source_test" "${@:2}") >"$WORK/out" 2>&1
} 2>/dev/null
types=$ROOT/tests/data/load_types.yaml
cat >"$WORK/users.yaml" <<'YAML'
tables:
  - name: users
    columns:
      - {name: id, data_type: integer, primary_key: true}
      - {name: name, data_type: name, nulls: 0.1}
      - {name: created_at, data_type: timestamp}
YAML
start_neo4j
start_mongodb

# --- files ---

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

# --- Kafka ---

start_kafka
# Topics take fewer characters than tables elsewhere.
sed 's/name: all types/name: all_types/; s/name: "it.*here.*"/name: quoted/' "$types" >"$WORK/topics.yaml"
KEEP=fill run source_test kafka "$KAFKA" "$WORK/topics.yaml" 500
is "$code" 0 'Kafka: all types come back as they were written'
run source_test kafka "$KAFKA" "$WORK/topics.yaml" 500
is "$code" 0 'and are not written twice'
run source_test kafka "$KAFKA" "$types"
like "$err" "table 'all types' cannot be a topic" 'a name that Kafka refuses is told before'
run source_test kafka "$KAFKA?format=json" "$WORK/users.yaml" 5000
is "$code" 0 'Kafka: messages can be JSON'
cat >"$WORK/consume.py" <<'PYTHON'
import json, sys
from kafka import KafkaConsumer
consumer = KafkaConsumer("users", bootstrap_servers=sys.argv[1].removeprefix("kafka://"),
                         auto_offset_reset="earliest", consumer_timeout_ms=5000)
for i, message in enumerate(consumer, 1):
    assert int(message.key) == json.loads(message.value)["id"]
    print(message.value.decode())
    if i == 5000:
        break
PYTHON
run source_test jsonl "$WORK/same" "$WORK/users.yaml" 5000
run timeout 60 /usr/bin/python3 "$WORK/consume.py" "$KAFKA"
is "$(sort <<<"$out" | md5sum)" "$(sort "$WORK/same/users.jsonl" | md5sum)" \
	'another client consumes the same rows as the JSONL file has'

start_kafka # an empty one
for seconds in 0.1 0.2 0.3; do
	killed_source_test $seconds kafka "$KAFKA" "$WORK/users.yaml" 100000 200
done
run source_test kafka "$KAFKA" "$WORK/users.yaml" 100000 200
is "$code" 0 'Kafka: a writer that was killed continues, and no row is missing or there twice'
unset KEEP

# --- MongoDB ---

run source_test mongodb "$MONGODB/types" "$types" 150 50
is "$code" 0 'MongoDB: all types come back as they were written'
cat >"$WORK/lose.py" <<'PYTHON'
import sys, pymongo
pymongo.MongoClient(sys.argv[1]).lost.command({"loseConnection": 1270})
PYTHON
run /usr/bin/python3 "$WORK/lose.py" "$MONGODB"
run source_test mongodb "$MONGODB/lost" "$WORK/users.yaml" 3000 100 true
is "$code" 0 'MongoDB: a connection that is lost within a batch costs no row'
like "$out" '1 connections lost' 'and one was lost'
KEEP=fill run source_test mongodb "$MONGODB/kept" "$types" 20
cat >"$WORK/found_types.py" <<'PYTHON'
import sys, pymongo
from bson.codec_options import CodecOptions
from bson.binary import UuidRepresentation
options = CodecOptions(uuid_representation=UuidRepresentation.STANDARD)
row = pymongo.MongoClient(sys.argv[1]).kept.get_collection("all types", options).find_one({"_id": 1})
print(*(type(row[key]).__name__ for key in sys.argv[2:]))
PYTHON
run /usr/bin/python3 "$WORK/found_types.py" "$MONGODB" _id a_bool a_small a_big a_double a_decimal a_blob \
	a_date a_date_time a_uuid a_jsonb an_array a_set a_line
is "$out" 'Int64 bool int Int64 float str bytes str datetime UUID dict list list dict' \
	'another client finds the types that MongoDB has for them'

# --- Neo4j ---

wait_neo4j
run source_test neo4j "$NEO4J" "$types" 60 20
is "$code" 0 'Neo4j 3: all types come back as they were written'

# What a new server gets: this one does not run it.
port=$(free_base) || give_up 'no free port'
background /usr/bin/python3 "$ROOT/tests/e2e/neo4j5_mock.py" "$port" >"$WORK/cypher"
until_true 20 curl -s -o "$WORK/up" "http://127.0.0.1:$port/"
for KEEP in fill again; do
	KEEP=$KEEP source_test neo4j "http://127.0.0.1:$port" "$WORK/users.yaml" 3 >"$WORK/out" 2>&1
done
is "$(grep -E '^(CREATE|UNWIND)' "$WORK/cypher" | sort -u)" \
	'CREATE CONSTRAINT `drover_users` IF NOT EXISTS FOR (n:`users`) REQUIRE n.`id` IS UNIQUE
UNWIND $rows AS r CREATE (n:`users`) SET n = r, n.`created_at` = datetime(r.`created_at`)
UNWIND $rows AS r MERGE (n:`users` {`id`: r.`id`}) ON CREATE SET n = r, n.`created_at` = datetime(r.`created_at`)' \
	'Neo4j 5 gets its own way to write constraints and times'

finish
