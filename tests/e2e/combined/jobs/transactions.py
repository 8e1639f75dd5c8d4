"""Interactive transactions at every isolation level, with savepoints and statements that fail."""
import errors
import hostile
from draft import Draft, insert_statement
from errors import Failed, expect
from job import operation
from schema import COLUMNS, SUM, TABLES, check_sums, to_row
from sessions import MYSQL, TEXT

THREADS = 2
PAUSE_S = 0.03
LEVELS = ("READ UNCOMMITTED", "READ COMMITTED", "REPEATABLE READ", "SERIALIZABLE")


def write(job, draft, table):
    """A lock timeout undoes only its statement, so the transaction goes on."""
    before = dict(draft.changes)
    try:
        job.execute(draft.any(table))
    except Failed as error:
        if not errors.LOCK_WAIT.matches(error):
            raise
        job.tolerate(error)
        draft.changes = before


def undone_write(job, draft, table):
    name, before = hostile.quote(hostile.name(job.rng, "s")), dict(draft.changes)
    job.session.run(f"SAVEPOINT {name}")
    job.execute(draft.any(table))
    job.session.run(f"ROLLBACK TO {name}")
    draft.changes = before


def failed_write(job, draft, table):
    first = draft.new_row()
    statement = insert_statement(table, [first, draft.new_row(code=first.code)])
    job.must_fail(errors.DUPLICATE, lambda: job.execute(statement))


def read_own_row(job, draft, table):
    if job.session.protocol == TEXT and (rows := draft.rows(table)):
        row, lock = job.rng.choice(rows), job.rng.choice(["", "", " FOR UPDATE", " FOR SHARE"])
        found = job.session.run(f"SELECT {COLUMNS} FROM {table} WHERE id = %s{lock}", [row.id]).rows
        expect(list(map(to_row, found)), [row], "a transaction reads its client's row")


def run_steps(job, draft):
    for step in [write, *job.rng.choices([write, undone_write, failed_write, read_own_row], k=3)]:
        step(job, draft, job.rng.choice(TABLES))


@operation(errors.TRANSACTION, least=2, protocol=MYSQL, level=LEVELS)
def commit(job, level):
    draft = Draft(job)
    with job.transaction(draft, level):
        run_steps(job, draft)


@operation(errors.TRANSACTION, protocol=MYSQL, level=LEVELS)
def roll_back(job, level):
    draft = Draft(job)
    with job.transaction(draft, level, commits=False):
        run_steps(job, draft)


@operation(errors.TRANSACTION, protocol=MYSQL)
def disconnect(job):
    try:
        job.session.run("BEGIN")
        run_steps(job, Draft(job))
    finally:
        job.disconnect(job.session)


@operation(errors.TRANSACTION, protocol=[TEXT], level=LEVELS[2:], table=TABLES)
def read_snapshot(job, level, table):
    """Two queries see the same state, whatever commits between them."""
    with job.transaction(Draft(job), level):
        sums = dict(job.session.run(f"SELECT id, {SUM[table]} FROM accounts").rows)
        rows = job.session.run(f"SELECT {COLUMNS} FROM {table}").rows
        check_sums(table, map(to_row, rows), sums, f"a transaction at {level}")
