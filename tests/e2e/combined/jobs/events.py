"""One-time events that write. The outcome that the scheduler reports goes into the ledger."""
import time

import errors
from draft import Draft
from errors import Failed, expect
from job import operation
from schema import TABLES, UNEXPORTED
from sessions import HTTP, TEXT

WITHIN = UNEXPORTED
PAUSE_S = 0.5


def await_outcome(job, name):
    """The round fails if this takes too long."""
    while True:
        time.sleep(0.2)
        try:
            rows = job.connect(HTTP, job.choose_node(HTTP), None).run(
                f"SELECT runs, state, errno, error FROM system.scheduled_events WHERE name = '{name}' "
                "AND state <> 'running'").rows
        except Failed as error:
            job.tolerate(error)
            continue
        for runs, state, number, message in rows:
            expect(int(runs), 1, f"runs of event {name}")
            if state == "lost" or number == "1317":
                raise Failed("node down", message)
            if state != "succeeded":
                raise Failed(int(number), message)
            return


@operation(errors.WRITE, protocol=(TEXT,), table=TABLES)
def run_once(job, table):
    draft, name = Draft(job), f"x{job.fresh()}"
    statement = draft.insert(table)

    def send():
        job.session.run(f"CREATE EVENT {name} ON SCHEDULE AT NOW() ON COMPLETION PRESERVE DO {statement.sql}",
                        statement.parameters)
        await_outcome(job, name)
    job.commit(draft.changes, send)
    job.session.run(f"DROP EVENT {name}")
