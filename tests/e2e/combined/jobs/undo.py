"""Undoes a mistake in a shared table that has since been renamed, retyped and indexed."""
import errors
import mistakes
from job import operation
from reshape import ensure_reshaped
from schema import TABLES
from sessions import TEXT

ANYWHERE = True
PAUSE_S = 8
SEARCHES = 20


@operation((*errors.TRANSACTION, errors.STOPPING, mistakes.ALTERED), protocol=[TEXT], table=TABLES)
def shared_table(job, table):
    rows = mistakes.insert_rows(job, table, cancel_out=True)
    note = mistakes.make(job, table, rows)
    ensure_reshaped(job, table)
    matches = (mistakes.find(job, f"key:note={note}") for _ in range(SEARCHES))
    if not (match := next(filter(None, matches), None)):
        return False
    return mistakes.repair(job, table, rows, "undo", match["position"], "-d", job.database,
                           "--table", match["table"].removeprefix(f"{job.database}."))
