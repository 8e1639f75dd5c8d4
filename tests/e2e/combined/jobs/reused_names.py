"""An undo and a restore after a column has got the name of another.

That would make other jobs write to the wrong column of a shared table, so this job has tables of its own.
"""
import itertools

import errors
import hostile
import mistakes
from errors import expect
from job import operation
from sessions import TEXT

ANYWHERE = True
PAUSE_S = 1
DATABASE = "mistakes"
MIGRATED = errors.Kind("already migrated", (1146, ""))


def steps(job):
    """Yields steps that are safe to repeat, and None after each undo and restore."""
    def run(sql, parameters=(), database=DATABASE):
        job.database = database
        job.session = job.connect(TEXT, job.choose_node(TEXT), None)
        return job.session.run(sql, parameters).rows

    def locate():
        matches[:] = filter(None, [mistakes.find(job, f"table:{DATABASE}.t{key}", "key:note=oops")])
        return bool(matches)

    # A write whose outcome was unknown may still arrive, and must then have no effect.
    def migrate():
        try:
            run(f"ALTER TABLE t{key} CHANGE note text TEXT, CHANGE stage note DECIMAL(30, 2), "
                f"ADD KEY (note), ADD added INT DEFAULT 7 FIRST, RENAME TO u{key}")
        except errors.Failed as error:
            if not MIGRATED.matches(error):
                raise

    def check(what, stage):
        expect(list(map(tuple, run(f"SELECT added, id, text, note + 0e0 FROM u{key}"))),
               [(7, 1, note, stage)], f"the row after {what}")

    matches, backup = [], job.world.directory / "mistakes.db"
    yield lambda: run(f"CREATE DATABASE IF NOT EXISTS {DATABASE}", database="main")
    for key in itertools.count(1):
        note = hostile.text(job.rng)
        yield lambda: run(f"CREATE TABLE IF NOT EXISTS t{key}(id INT PRIMARY KEY, note TEXT, stage INT)")
        yield lambda: run(f"INSERT IGNORE INTO t{key} VALUES(1, %s, 0)", (note,))
        yield lambda: job.world.command("backup", backup, "-d", DATABASE, "--yes")
        yield lambda: run(f"UPDATE t{key} SET note = 'oops' WHERE stage = 0")
        yield locate
        yield lambda: run(f"UPDATE t{key} SET stage = 1")
        yield migrate
        yield lambda: mistakes.run(job, "undo", matches[0]["position"], "-d", DATABASE)
        yield lambda: check("an undo", 1)
        yield lambda: mistakes.run(job, "restore", backup, "--into", DATABASE, "--table", f"t{key}",
                                   "--overwrite")
        yield lambda: check("a restore", 0)
        yield None


@operation((*errors.WRITE, errors.STOPPING))
def migrated_table(job):
    return job.take_step(steps)
