"""Statements that no cache has seen, so that every layer analyses them while the schema changes."""
import errors
import hostile
from draft import Draft, Statement
from errors import expect
from job import operation
from schema import TABLES
from sessions import MYSQL, THREE

THREADS = 2
PAUSE_S = 0.02


def new_alias(job):
    return hostile.quote(hostile.name(job.rng, f"a{job.fresh()}"))


def new_update(job, draft, table):
    if len(rows := draft.rows(table)) < 3:
        return draft.insert(table)
    row, alias, amount = job.rng.choice(rows), new_alias(job), draft.amount()
    draft.put(table, row.id, row._replace(amount=amount, note=f"{job.fresh()}{hostile.text(job.rng)}"))
    extra = job.rng.choices(["account > 0", "code IS NOT NULL", "account < 1000", f"{alias}.id <> account",
                             f"EXISTS (SELECT 1 FROM accounts WHERE accounts.id = {alias}.account)"], k=2)
    return Statement(f"UPDATE {table} AS {alias} SET amount = %s, note = %s WHERE {alias}.id = %s AND " +
                     " AND ".join(extra[:job.rng.randint(1, 2)]),
                     [amount, draft.changes[job.database, table, row.id].note, row.id], 1)


@operation(errors.TRANSACTION, least=20, protocol=MYSQL, table=TABLES)
def in_transaction(job, table):
    draft = Draft(job)
    with job.transaction(draft, commits=job.rng.random() < 0.5):
        job.execute(new_update(job, draft, table))


@operation(errors.WRITE, protocol=THREE, table=TABLES)
def alone(job, table):
    draft = Draft(job)
    job.write(draft, new_update(job, draft, table))


@operation(errors.READ, protocol=THREE, table=TABLES)
def query(job, table):
    """The first item has no name but its own text."""
    if not (rows := Draft(job).rows(table)):
        return False
    row, text = job.rng.choice(rows), hostile.text(job.rng)
    found = job.session.run(f"SELECT %s, note AS {new_alias(job)} FROM {table} {new_alias(job)} "
                            "WHERE code = %s", [text, row.code]).rows
    expect(found, [(text, row.note)], "a query of the client's row")
