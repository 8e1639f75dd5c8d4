"""Triggers that refuse rows, and triggers that come and go. Those of schema.py fire for every job."""
import errors
import hostile
import objects
from draft import Draft, insert_statement
from job import operation
from schema import ENTRIES, REFUSED_NOTE, TABLES, UNEXPORTED
from sessions import ALL, HTTP, NATIVE, TEXT

PAUSE_S = 0.3


@operation(errors.WRITE, protocol=ALL, table=TABLES)
def refuse(job, table):
    draft = Draft(job)
    statement = insert_statement(table, [draft.new_row(), draft.new_row(note=REFUSED_NOTE)])
    job.must_fail(errors.REFUSED_BY_TRIGGER, lambda: job.execute(statement))


@operation(errors.WRITE, protocol=(TEXT, HTTP, NATIVE), within=UNEXPORTED)
def replace_trigger(job):
    table = ENTRIES if job.session.is_mysql else TABLES[1]
    for name in objects.owned(job, "triggers", table):
        objects.drop(job, "triggers", table, name, f"DROP TRIGGER IF EXISTS {hostile.quote(name)}")
    name, event = objects.new_name(job, hostile.IN_TRIGGER_NAMES), job.rng.choice(["INSERT", "UPDATE"])
    objects.add(job, "triggers", table, name,
                f"CREATE TRIGGER {hostile.quote(name)} AFTER {event} ON {table} FOR EACH ROW BEGIN "
                "UPDATE accounts SET name = NEW.note WHERE id = NEW.account AND NEW.account > 1000; END")
    draft = Draft(job)
    job.write(draft, draft.any(table))
