"""Statements and batches outside of interactive transactions, over every protocol."""
import errors
from draft import Draft, insert_statement
from job import operation
from schema import TABLES
from sessions import ALL, HTTP, NATIVE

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
