"""Makes a mistake, writes once more, and undoes the mistake.

It has its own database, because other jobs keep altering the shared tables.
"""
import itertools
import json

import errors
import hostile
from errors import expect
from job import operation
from sessions import TEXT

ANYWHERE = True
PAUSE_S = 1
DATABASE = "mistakes"


def steps(job):
    """Yields steps that are safe to repeat, and None after each undo."""
    def run(sql, parameters=(), database=DATABASE):
        job.database = database
        job.session = job.connect(TEXT, job.choose_node(TEXT), None)
        return job.session.run(sql, parameters).rows

    def find():
        found = job.world.command("search", "wal", f"table:{DATABASE}.t", f"key:note=oops{key}", "limit:1",
                                  "-o", "json", allowed=(0, 3))
        matches[:] = json.loads(found.stdout)["matches"]
        return bool(matches)  # its node may lag, or be cut off

    # A write whose outcome was unknown may still arrive, and must then have no effect.
    def update(assignments, stage):
        run(f"UPDATE t SET {assignments} WHERE id = {key} AND stage = {stage}")

    matches = []
    yield lambda: run(f"CREATE DATABASE IF NOT EXISTS {DATABASE}", database="main")
    yield lambda: run(f"ALTER NAMESPACE {DATABASE} WITH (FEED_ROWS = 'FULL')", database="main")
    yield lambda: run("CREATE TABLE IF NOT EXISTS t(id INT PRIMARY KEY, note TEXT, stage INT)")
    for key in itertools.count(1):
        note = hostile.text(job.rng)
        yield lambda: run("INSERT IGNORE INTO t VALUES(%s, %s, 0)", (key, note))
        yield lambda: update(f"note = 'oops{key}'", 0)
        yield find  # with whole rows, the next write would match too
        yield lambda: update("stage = 1", 0)
        yield lambda: job.world.command("undo", matches[0]["position"], "-d", DATABASE, "--yes")
        yield lambda: expect(list(map(tuple, run(f"SELECT note, stage FROM t WHERE id = {key}"))),
                             [(note, 1)], "the row after an undo")
        yield None


@operation(errors.WRITE)
def mistake(job):
    return job.take_step(steps)
