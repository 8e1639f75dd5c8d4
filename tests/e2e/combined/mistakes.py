"""A mistake in a shared table, for an undo or a restore to repair."""
import contextlib
import json
import re
import time

from draft import Draft, Statement
from errors import RENAMED, Failed, Kind, Wrong, expect
from schema import COLUMNS, DATA, to_row

# A schema change while the command runs. For a restore, it drops a trigger or column that a job had added.
ALTERED = Kind("altered during a repair", ("exit 8", "was altered at .* while the undo was running"),
               ("exit 8", r"table \w+ was dropped or renamed since"),
               ("exit 1", r"(no such trigger:|no such column:|no column named) (\w+\.)?x\d+ "))
# Only right if reshape.py has converted the rows between a restore's write and its last comparison.
STILL_DIFFERENT = Kind("rows converted during a restore", ("exit 1", r"rows? of \w+ still differ"))
# Attempts beside schema changes. Each one of an undo reads a longer log, so it could lose to them forever.
RACES = 2


def insert_rows(job, table, cancel_out):
    """Returns three new rows. If the amounts of the last two cancel out, the sum of their account is the
    same without them, so that they can be put back without triggers."""
    draft = Draft(job)
    rows = [draft.new_row() for _ in range(3)]
    if cancel_out:
        rows[2] = rows[2]._replace(account=rows[1].account, amount=-rows[1].amount)
    job.write(draft, draft.insert(table, *rows))
    return rows


def make(job, table, rows):
    """Changes the first row and deletes the others, in one transaction. Returns the note that it wrote."""
    draft, note = Draft(job), f"oops{job.fresh()}"
    draft.put(table, rows[0].id, rows[0]._replace(note=note, data=b"oops"))
    update = Statement(f"UPDATE {table} SET note = %s, {DATA} = %s WHERE id = %s",
                       [note, b"oops", rows[0].id], 1)
    job.write(draft, update, *(draft.delete(table, row) for row in rows[1:]))
    return note


def find(job, *terms):
    """Returns the newest change that matches. None: its node may lag, or be cut off."""
    found = job.world.command("search", "wal", *terms, "limit:1", "-o", "json", allowed=(0, 3))
    return next(iter(json.loads(found.stdout)["matches"]), None)


def run(job, *command):
    """Of a failure's output, only the last message is the error. The rest quotes hostile names and values."""
    job.world.log(" ".join(map(str, command)))
    try:
        job.world.command(*command, "--yes")
    except Failed as error:
        job.world.log(f"output {error.message!r}")
        messages = re.findall(r"^drover \w+: .*\n", error.message, re.M) or [error.message]
        raise Failed(error.code, messages[-1]) from None


@contextlib.contextmanager
def without_schema_changes(job, table):
    with job.world.names.lock(job.database, table):
        job.world.steady.add(job)
        try:
            yield
        finally:
            job.world.steady.remove(job)


def repair(job, table, rows, *command):
    """Runs the command, which must bring back the rows, and then deletes them."""
    def missing():
        began, column = time.monotonic(), job.world.names.of(job.database, table).data
        try:
            run(job, *command)
        except Failed as error:
            if STILL_DIFFERENT.matches(error):
                if not job.world.names.was_gone(job.database, column, began):
                    raise Wrong(f"{table} was not retyped meanwhile, but {error}") from None
            elif not (ALTERED.matches(error) or RENAMED.matches(error)):
                raise
            job.tolerate(error)
            return [f"{command[0]}, after {error}"]
        return []

    def repeat():
        if all(missing() for _ in range(RACES)):
            with without_schema_changes(job, table):
                job.world.wait_for_work(missing)

    job.commit({(job.database, table, row.id): row for row in rows}, repeat, is_open=lambda error: True)
    where = f"FROM {table} WHERE id BETWEEN {rows[0].id} AND {rows[-1].id}"
    found = job.session.run(f"SELECT {COLUMNS} {where} ORDER BY id").rows
    expect(list(map(to_row, found)), rows, f"the rows after {command[0]}")
    draft = Draft(job)
    for row in rows:
        draft.put(table, row.id, None)
    job.write(draft, Statement(f"DELETE {where}", [], len(rows)))
