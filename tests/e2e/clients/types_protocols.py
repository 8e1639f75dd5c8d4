"""The tables of types.txt keep their rules for every protocol, in a restored backup and in a loaded dump."""
import struct
import sys

import pymysql
from cluster import Cluster, attempt, check, check_error, eventually

drover, ini, base_port, _, node = sys.argv[1:]
cluster, node = Cluster(drover, ini, base_port), int(node)
cluster.native("CREATE USER web PASSWORD 'web-pass-1' ROLE admin")
CONTENTS = [f"{verb} {t}" for verb in ("SHOW CREATE TABLE", "SELECT * FROM") for t in ("place", "job")]


def point(srid, x):
    return f"x'{struct.pack('<IBIdd', srid, 1, 1, x, 0).hex()}'"


def http(sql, database):
    return cluster.http(sql, database, "web", "web-pass-1", node)


original = [cluster.mysql("types", node=node)(sql) for sql in CONTENTS]
for db in "restored", "main":
    eventually(lambda: http("SELECT 'a'", db), [("a",)])
    run = cluster.mysql(db, node=node)
    check(f"{db} has the rows and definitions", [run(sql) for sql in CONTENTS], original)
    for key, write in (10, cluster.native), (11, http):
        name = f"{db}, {write.__name__}"
        write(f"INSERT INTO place (id, at) VALUES ({key}, {point(4326, key)})", db)
        check(f"{name}: a point is stored", run(f"SELECT ST_Y(at) FROM place WHERE id = {key}"), [(key,)])
        for change, error in (("place SET parts = 'POINT(1 2)'", "not a geometrycollection"),
                              (f"place SET shape = {point(0, 1)}", "not a polygon"),
                              (f"place SET at = {point(0, 1)}", "SRID differs"),
                              ("""job SET facts = '{"tags": [null]}'""", "by_tag.* cannot hold")):
            check_error(f"{name}: {error}", attempt(write, f"UPDATE {change}", db), error)

cursor = pymysql.connect(host="127.0.0.1", port=int(base_port) + 4 * node - 1, user="root").cursor()
cursor.execute("SELECT at, POINT(1, 2), IFNULL(shape, at), ST_X(at), ST_SRID(at) FROM types.place")
check("the result types are MySQL's", [column[1] for column in cursor.description], [255, 255, 255, 5, 8])

for sql, word in (("CREATE TABLE maria (p POINT REF_SYSTEM_ID=4326 NOT NULL, KEY (p(25)))", "REF_SYSTEM_ID"),
                  ("CREATE SPATIAL INDEX near ON maria (p)", "Spatial"),
                  ("ALTER TABLE maria ADD j JSON, ADD KEY ((CAST(JSON_KEYS(j) AS SIGNED ARRAY)))",
                   "Multi-valued")):
    run(sql)
    check(f"{word} warns", [row[2].split()[0] for row in run("SHOW WARNINGS")], [word])
run("INSERT INTO maria (p) VALUES (GeomFromText('POINT(1 2)'))")
check("MariaDB's names work", run("SELECT AsText(p), X(p) FROM maria"), [("POINT(1 2)", 1)])
for sql, error in (("CREATE UNIQUE INDEX u ON maria ((CAST(j AS SIGNED ARRAY)))", "1235.*plain KEY"),
                   ("ALTER TABLE maria ADD q POINT NOT NULL", "1138"),
                   ("ALTER TABLE job ADD t DATETIME AS (CONVERT_TZ(due, 'UTC', IF(id, 'Asia/Tokyo', '')))",
                    "1235.*convert_tz"),
                   ("SELECT ST_Buffer(p, 1) FROM maria", "1235.*ST_Buffer"),
                   ("SELECT MBRContains(p, p) FROM maria", "1235.*MBRContains"),
                   ("SELECT JSON_ARRAY(p) FROM maria", "1235.*GeoJSON")):
    check_error(f"rejected: {sql}", attempt(run, sql), error)

run("DELETE FROM item WHERE id > 1")
RELEVANCE = "SELECT MATCH (i.s) AGAINST ('shed') FROM types.item i"
check("a query of two databases weighs by the right table", run(f"{RELEVANCE} JOIN item USING (id)"),
      run(f"{RELEVANCE} WHERE id = 1"))
