"""Restores rows into a shared table that has been renamed, retyped and indexed since the backup."""
import contextlib
import sqlite3

import errors
import hostile
import mistakes
import names
from job import operation
from reshape import ensure_reshaped
from schema import EXPORTED, TABLES
from sessions import TEXT

ANYWHERE = True
PAUSE_S = 8
# schema_changes has added a generated column, or one with a computed default.
NEW_RULE = errors.Kind("new rule since the backup", ("exit 8", "only MySQL's dialect can evaluate"))


def keep_only(path, table, rows):
    """Otherwise the restore would bring back what other jobs have deleted. Python lacks the collations and
    functions that the indexes and triggers need. Returns the table's name in the file."""
    with contextlib.closing(sqlite3.connect(path, isolation_level=None)) as file:
        file.execute("PRAGMA synchronous = OFF")
        objects = [each for each in file.execute("SELECT type, name, tbl_name FROM sqlite_schema "
                                                 "WHERE sql NOT NULL") if names.original(each[2]) == table]
        for kind, name, _ in objects:
            if kind != "table":
                file.execute(f"DROP {kind} {hostile.quote(name)}")
        name = objects[0][2]
        file.execute(f"DELETE FROM {name} WHERE id NOT BETWEEN ? AND ?", (rows[0].id, rows[-1].id))
    return name


@operation((*errors.TRANSACTION, errors.STOPPING, mistakes.ALTERED, mistakes.STILL_DIFFERENT, NEW_RULE),
           protocol=[TEXT], table=TABLES)
def shared_table(job, table):
    """Without --run-triggers, it drops and creates them in SQLite's dialect, which would stop the export."""
    runs_triggers = job.database == EXPORTED or job.rng.random() < 0.5
    rows = mistakes.insert_rows(job, table, cancel_out=not runs_triggers)
    path = job.world.directory / f"{job.name}.db"
    job.world.command("backup", path, "-d", job.database, "--yes")
    name = keep_only(path, table, rows)
    mistakes.make(job, table, rows)
    ensure_reshaped(job, table)
    mistakes.repair(job, table, rows, "restore", path, "--into", job.database, "--table", name, "--overwrite",
                    *["--run-triggers"] * runs_triggers)
