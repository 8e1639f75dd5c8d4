#!/bin/bash
# Kafka, MongoDB and Neo4j as sources of a load test: each takes every type of a schema, other
# programs read what was written, and nothing is lost or there twice after a failure.
# Needs: curl kafka mongodb neo4j e2e/source_test
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/testing/load_others.sh
. "$(dirname "$0")/load_others.sh"

start_neo4j
start_mongodb

# --- Kafka ---

export KEEP=again
start_kafka
# Topics take fewer characters than tables elsewhere.
sed 's/name: all types/name: all_types/; s/name: "it.*here.*"/name: quoted/' "$types" >"$WORK/topics.yaml"
KEEP=fill run source_test kafka "$KAFKA" "$WORK/topics.yaml" 500
is "$code" 0 'Kafka: all types come back as they were written'
run source_test kafka "$KAFKA" "$WORK/topics.yaml" 500
is "$code" 0 'and are not written twice'
run source_test kafka "$KAFKA" "$types"
like "$code $err" "^1 .*table 'all types' cannot be a topic" 'a name that Kafka refuses is told before'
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

start_kafka 150
run source_test kafka "kafka://127.0.0.1:$(free_base),${KAFKA#*//}?compression.type=lz4" "$WORK/users.yaml" 50
is "$code" 0 'Kafka: the second of two brokers is reached from 150 ms away'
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
is "$out" 'Int64 bool int Int64 float Decimal128 bytes datetime datetime UUID dict list list dict' \
	'another client finds the types that MongoDB has for them'

# --- Neo4j ---

wait_neo4j
run source_test neo4j "$NEO4J" "$types" 60 20
is "$code" 0 'Neo4j 3: all types come back as they were written'

# What a new server gets: this one does not run it.
port=$(free_base) || give_up 'no free port'
background /usr/bin/python3 "$ROOT/tests/e2e/testing/neo4j5_mock.py" "$port" >"$WORK/cypher"
wait_for 20 curl -s -o "$WORK/up" "http://127.0.0.1:$port/"
for KEEP in fill again; do
	KEEP=$KEEP source_test neo4j "http://127.0.0.1:$port" "$WORK/users.yaml" 3 >"$WORK/out" 2>&1
done
is "$(grep -E '^(CREATE|UNWIND)' "$WORK/cypher" | sort -u)" \
	'CREATE CONSTRAINT `drover_users` IF NOT EXISTS FOR (n:`users`) REQUIRE n.`id` IS UNIQUE
UNWIND $rows AS r CREATE (n:`users`) SET n = r, n.`created_at` = datetime(r.`created_at`)
UNWIND $rows AS r MERGE (n:`users` {`id`: r.`id`}) ON CREATE SET n = r, n.`created_at` = datetime(r.`created_at`)' \
	'Neo4j 5 gets its own way to write constraints and times'

finish
