"""LOAD DATA LOCAL of more rows than drover sends to the leader at once, also with a bad row near the end."""
import re

import errors
from draft import Draft, Statement
from job import operation
from schema import ACCOUNTS, DATA, REFUSED_NOTE, TABLES
from sessions import TEXT

PAUSE_S = 2
BATCH_ROWS = 500
ESCAPES = str.maketrans({"\\": "\\\\", "\t": "\\t", "\n": "\\n", "\0": "\\0"})


def new_rows(job, count):
    """They have one account, so that the load does not lock all others."""
    draft, account = Draft(job), job.rng.choice(ACCOUNTS[2:])
    return [draft.new_row(account=account, data=job.rng.randbytes(4)) for _ in range(count)]


def load_statement(job, table, rows):
    path = job.world.directory / f"{job.name}.tsv"
    lines = ([str(value).translate(ESCAPES) for value in (*row[:5], row.data.hex())] for row in rows)
    path.write_bytes("".join("\t".join(line) + "\n" for line in lines).encode())
    return Statement(f"LOAD DATA LOCAL INFILE %s INTO TABLE {table} CHARACTER SET utf8mb4 "
                     f"(id, account, amount, code, note, @data) SET {DATA} = UNHEX(@data)",
                     [str(path)], len(rows))


def draft_of(job, table, rows):
    draft = Draft(job)
    for row in rows:
        draft.put(table, row.id, row)
    return draft


def clear(job, table):
    draft = Draft(job)
    if keys := [row.id for row in draft.rows(table)]:
        for key in keys:
            draft.put(table, key, None)
        job.write(draft, Statement(f"DELETE FROM {table} WHERE id IN ({str(keys)[1:-1]})", [], len(keys)))


@operation(errors.WRITE, protocol=[TEXT], table=TABLES)
def alone(job, table):
    """A small file is loaded atomically."""
    clear(job, table)
    rows = new_rows(job, job.rng.randint(20, 60))
    job.write(draft_of(job, table, rows), load_statement(job, table, rows))


@operation(errors.TRANSACTION, protocol=[TEXT])
def in_transaction(job):
    table, rows = job.rng.choice(TABLES), new_rows(job, BATCH_ROWS + job.rng.randint(1, 20))
    with job.transaction(draft_of(job, table, rows)):
        job.execute(load_statement(job, table, rows))
    clear(job, table)


@operation(errors.TRANSACTION, protocol=[TEXT])
def fails_alone(job):
    """The error says how many rows have stayed."""
    table, rows = job.rng.choice(TABLES), new_rows(job, BATCH_ROWS + job.rng.randint(2, 20))
    rows[-1] = rows[-1]._replace(note=REFUSED_NOTE)
    writes = [job.world.ledger.send({(job.database, table, row.id): row}, f"{job.name} fails_alone")
              for row in rows]
    statement = load_statement(job, table, rows)
    try:
        error = job.must_fail(errors.REFUSED_BY_TRIGGER, lambda: job.execute(statement))
    except errors.Failed as other:
        error = other
    kept = re.search(r"LOAD DATA kept (\d+) row", error.message)
    for i, write in enumerate(writes):
        job.settle(write, "acknowledged" if kept and i < int(kept[1]) else
                   "unknown" if errors.leaves_outcome_open(error) else "failed")
    if not errors.REFUSED_BY_TRIGGER.matches(error):
        raise error
    errors.expect(bool(kept), True, f"the error says how many rows were kept ({error})")
    clear(job, table)


@operation(errors.TRANSACTION, protocol=[TEXT], table=TABLES)
def fails_in_transaction(job, table):
    """The transaction then commits its other statement, and no row of the file."""
    draft, rows = Draft(job), new_rows(job, BATCH_ROWS + job.rng.randint(2, 20))
    rows[-1] = rows[-1]._replace(note=REFUSED_NOTE)
    with job.transaction(draft):
        job.execute(draft.insert(table, draft.new_row(account=rows[0].account)))
        job.must_fail(errors.REFUSED_BY_TRIGGER, lambda: job.execute(load_statement(job, table, rows)))
    found = job.session.run(f"SELECT COUNT(*) FROM {table} WHERE id BETWEEN {rows[0].id} AND {rows[-1].id}")
    errors.expect(found.rows, [(0,)], "rows of a failed LOAD DATA after COMMIT")
