"""Clients read a counter and write back what they computed. A lost update breaks the invariant."""
import errors
from draft import Draft
from job import operation
from schema import RESERVATION, TABLES
from sessions import MYSQL

THREADS = 2
PAUSE_S = 0.2
# The ways in which the manual says that this is safe: a level, and the query's locking clause.
METHODS = {"lock": ("READ COMMITTED", " FOR UPDATE"), "snapshot": ("REPEATABLE READ", ""),
           "serializable": ("SERIALIZABLE", "")}


@operation(errors.TRANSACTION, least=2, protocol=MYSQL, method=METHODS)
def reserve_or_release(job, method):
    (level, clause), draft, table = METHODS[method], Draft(job), job.rng.choice(TABLES)
    held = draft.rows(table)
    releases = len(held) > job.rng.randrange(4)
    row = held[0] if releases else draft.new_row(account=job.rng.randint(1, 2), note=RESERVATION)
    job.session.run("SET innodb_snapshot_isolation = " + ("ON" if method == "snapshot" else "OFF"))
    with job.transaction(draft, level):
        query = f"SELECT reserved FROM accounts WHERE id = %s{clause}"
        (count,), = job.session.run(query, [row.account]).rows
        job.session.run("UPDATE accounts SET reserved = %s WHERE id = %s",
                        [int(count) + (-1 if releases else 1), row.account])
        job.execute(draft.delete(table, row) if releases else draft.insert(table, row))
