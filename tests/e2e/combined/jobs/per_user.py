"""Several users write the per-user table `notes`, and each reads back only its own rows."""
import time

import errors
from draft import Draft
from job import operation
from schema import COLUMNS, ENTRIES, UNEXPORTED, USERS, to_row
from sessions import HTTP, NATIVE, TEXT

WITHIN = UNEXPORTED
PAUSE_S = 0.15


def write_and_read(job, user):
    draft = Draft(job, f"notes@{user}")
    job.write(draft, draft.any("notes"))
    began = time.monotonic()
    rows = map(to_row, job.session.run(f"SELECT {COLUMNS} FROM notes").rows)
    job.world.ledger.check({(job.database, f"notes@{user}"): {row.id: row for row in rows}}, began,
                           time.monotonic(), f"the query of {user}")


@operation(errors.WRITE, least=2, protocol=[TEXT], user=USERS)
def over_mysql(job):
    write_and_read(job, job.session.user)


@operation(errors.WRITE, least=2, protocol=[HTTP], user=USERS)
def over_http(job):
    write_and_read(job, job.session.user)


@operation(errors.WRITE, least=2, protocol=[NATIVE])
def over_native(job):
    write_and_read(job, "admin")


@operation(errors.TRANSACTION, protocol=[TEXT], user=USERS)
def with_a_shared_table(job):
    own, shared = Draft(job, f"notes@{job.session.user}"), Draft(job)
    statements = own.any("notes"), shared.any(ENTRIES)
    own.changes.update(shared.changes)
    job.session.run("SELECT 1 FROM notes LIMIT 1")  # creates it, which a transaction cannot
    job.write(own, *statements)


@operation(errors.TRANSACTION, protocol=[NATIVE])
def in_a_native_transaction(job):
    own, shared = Draft(job, "notes@admin"), Draft(job)
    statements = own.any("notes"), shared.any(ENTRIES)
    own.changes.update(shared.changes)
    job.write(own, *statements)
