"""Makes a mistake in a shared table, and undoes it while other jobs alter and write that table.

The shared tables keep their names, because all jobs use them. So a table of its own is renamed, retyped and
indexed between a mistake and its undo, and between a backup and a restore.
"""
import itertools
import json

import errors
import hostile
from draft import Draft, Statement
from errors import expect
from job import operation
from schema import TABLES
from sessions import TEXT

ANYWHERE = True
PAUSE_S = 1
DATABASE = "mistakes"
SEARCHES = 20
ALTERED = errors.Kind("altered during an undo", ("exit 8", "was altered at .* while the undo was running"))
MIGRATED = errors.Kind("already migrated", (1146, ""))


def find(job, table, note):
    """None: its node may lag, or be cut off."""
    found = job.world.command("search", "wal", f"table:{table}", f"key:note={note}", "limit:1", "-o", "json",
                              allowed=(0, 3))
    return next((match["position"] for match in json.loads(found.stdout)["matches"]), None)


@operation((*errors.WRITE, ALTERED), protocol=[TEXT], table=TABLES)
def shared_table(job, table):
    """The mistake changes no amount, so the rows that the triggers have written are left alone."""
    draft = Draft(job)
    row = draft.new_row()
    job.write(draft, draft.insert(table, row))
    draft, note = Draft(job), f"oops{job.fresh()}"
    draft.put(table, row.id, row._replace(note=note))
    job.write(draft, Statement(f"UPDATE {table} SET note = %s WHERE id = %s", [note, row.id], 1))
    positions = (find(job, f"{job.database}.{table}", note) for _ in range(SEARCHES))
    if not (position := next(filter(None, positions), None)):
        return False
    job.commit({(job.database, table, row.id): row},
               lambda: job.world.command("undo", position, "-d", job.database, "--table", table, "--yes"),
               is_open=lambda error: True)
    draft = Draft(job)
    return job.write(draft, draft.delete(table, row))


def steps(job):
    """Yields steps that are safe to repeat, and None after each undo and restore."""
    def run(sql, parameters=(), database=DATABASE):
        job.database = database
        job.session = job.connect(TEXT, job.choose_node(TEXT), None)
        return job.session.run(sql, parameters).rows

    def locate():
        positions[:] = filter(None, [find(job, f"{DATABASE}.t{key}", "oops")])
        return bool(positions)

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

    positions, backup = [], job.world.directory / "mistakes.db"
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
        yield lambda: job.world.command("undo", positions[0], "-d", DATABASE, "--yes")
        yield lambda: check("an undo", 1)
        yield lambda: job.world.command("restore", backup, "--into", DATABASE, "--table", f"t{key}",
                                        "--overwrite", "--yes")
        yield lambda: check("a restore", 0)
        yield None


@operation(errors.WRITE)
def migrated_table(job):
    return job.take_step(steps)
