"""Moves a database from MariaDB to the cluster and back, again and again.

It has its own tables, because per-user tables and SQLite's triggers cannot be exported.
"""
import itertools

import pymysql

import errors
import hostile
from errors import expect
from job import operation
from sessions import TEXT

ANYWHERE = True
PAUSE_S = 1
READ_ONLY = errors.Kind("read-only", (3989, ""))
SCHEMA = ["CREATE TABLE t(id INT PRIMARY KEY, note TEXT)", "CREATE TABLE log(id INT, note TEXT)",
          "CREATE TRIGGER logged AFTER INSERT ON t FOR EACH ROW INSERT INTO log VALUES(NEW.id, NEW.note)"]
WRITE, READ = "REPLACE INTO t VALUES(%s, %s)", "SELECT id, note FROM t UNION ALL SELECT -id, note FROM log"


def steps(job):
    """Yields steps that are safe to repeat, and None after each round trip."""
    database, port = f"moved{job.world.seed}", job.world.server_port
    server = pymysql.connect(host="127.0.0.1", port=port, user="root", autocommit=True).cursor()

    def on_server(sql, parameters=None):
        server.execute(f"USE {database}")
        server.execute(sql, parameters)
        return server.fetchall()

    def on_cluster(sql, parameters=()):
        job.database = database
        job.session = job.connect(TEXT, job.choose_node(TEXT), None)
        return job.session.run(sql, parameters).rows

    def move(verb, *flags):
        job.world.command(verb, f"mysql://root@127.0.0.1:{port}/{database}", *flags)

    def compare():
        expect(sorted(map(tuple, on_cluster(READ))), sorted(on_server(READ)), "the rows after a cutover")

    server.execute(f"CREATE DATABASE {database}")
    server.execute("SET GLOBAL read_only = ON")
    for sql in SCHEMA:
        on_server(sql)
    for key in itertools.count(1):
        yield lambda: on_server(WRITE, (key, hostile.text(job.rng)))
        yield lambda: move("import")
        yield lambda: job.must_fail(READ_ONLY, lambda: on_cluster("DELETE FROM t"))
        yield lambda: on_server(WRITE, (key, hostile.text(job.rng)))
        yield lambda: move("import", "--cutover", "--quiet-time", 0, "--watch", 0)
        yield compare
        yield lambda: on_cluster(WRITE, (key, hostile.text(job.rng)))
        yield lambda: move("export", "--cutover")
        yield compare
        yield None


@operation(errors.WRITE)
def round_trip(job):
    return job.take_step(steps)
