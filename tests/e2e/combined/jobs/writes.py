"""Statements and batches outside of interactive transactions, over every protocol."""
import errors
from draft import Draft, Statement, insert_statement
from job import operation
from schema import ACCOUNTS, TABLES
from sessions import ALL, HTTP, NATIVE, TEXT

PAUSE_S = 0.05


@operation(errors.WRITE, least=3, protocol=ALL, table=TABLES)
def statement(job, table):
    draft = Draft(job)
    job.write(draft, draft.any(table))


@operation(errors.WRITE, least=2, protocol=(HTTP, NATIVE))
def batch(job):
    draft = Draft(job)
    job.write(draft, *(draft.any(job.rng.choice(TABLES)) for _ in range(job.rng.randint(2, 4))))


@operation(errors.WRITE, protocol=ALL, table=TABLES)
def duplicate(job, table):
    """The error quotes a hostile value, and the row before the duplicate must not stay."""
    draft = Draft(job)
    first = draft.new_row()
    rows = [first, draft.new_row(code=job.rng.choice([first, *draft.rows(table)]).code)]
    job.must_fail(errors.DUPLICATE, lambda: job.execute(insert_statement(table, rows)))


@operation(errors.WRITE, protocol=[TEXT], table=TABLES)
def many_rows(job, table):
    """They have more literals than a cached plan can have, so they are packed."""
    draft, account = Draft(job), job.rng.choice(ACCOUNTS[2:])
    rows = [draft.new_row(account=account, data=job.rng.randbytes(4)) for _ in range(60)]
    job.write(draft, draft.insert(table, *rows))
    draft, keys = Draft(job), [row.id for row in rows]
    for key in keys:
        draft.put(table, key, None)
    job.write(draft, Statement(f"DELETE FROM {table} WHERE id IN ({str(keys)[1:-1]})", [], len(keys)))
