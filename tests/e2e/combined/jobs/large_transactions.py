"""Transactions with more changes than a log entry holds, which is 2 MiB here. Their rows end up small."""
import errors
from draft import Draft, Statement, insert_statement
from job import operation
from schema import ACCOUNTS, DATA, ENTRIES, MERGING
from sessions import TEXT

PAUSE_S = 5
ROWS, VALUE_BYTES = 8, 60000


@operation(errors.TRANSACTION, protocol=[TEXT])
def rewrite(job):
    """The rows have one account, so that the transaction does not lock all others."""
    draft, account = Draft(job), job.rng.choice(ACCOUNTS[2:])
    rows = [draft.new_row(account=account, data=b"z") for _ in range(ROWS)]

    def update(letter, length):
        job.execute(Statement(f"UPDATE {ENTRIES} SET {DATA} = REPEAT(%s, %s) WHERE id BETWEEN %s AND %s",
                              [letter, length, rows[0].id, rows[-1].id], ROWS))

    def replace(letter, length):
        job.execute(Statement(f"DELETE FROM {ENTRIES} WHERE id BETWEEN %s AND %s",
                              [rows[0].id, rows[-1].id], ROWS))
        job.execute(insert_statement(ENTRIES, [row._replace(data=letter.encode() * length) for row in rows]))

    # A large UPDATE counts as changing all rows, and would conflict with other jobs' offline writes.
    fill = replace if job.database == MERGING else update
    with job.transaction(draft):
        job.execute(draft.insert(ENTRIES, *rows))
        for letter in "abcde":
            fill(letter, VALUE_BYTES)
        fill("z", 1)
        job.session.run("SAVEPOINT small")
        for letter in "fg":
            fill(letter, VALUE_BYTES)
        job.session.run("ROLLBACK TO small")
