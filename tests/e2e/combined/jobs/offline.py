"""Writes at the replica, which forwards them or, while it is cut off, queues them."""
import errors
import snapshots
from draft import Draft
from job import operation
from reshape import ensure_reshaped
from schema import COLUMNS, MERGING, TABLES, to_row
from sessions import HTTP, THREE, Http
from world import REPLICA

ANYWHERE = True
MERGE_PAUSE_S = 3
AT_REPLICA = {"node": [REPLICA], "database": [MERGING], "protocol": THREE}


def is_cut_off(world):
    return REPLICA in world.cut_off and REPLICA in world.pids


def is_connected(world):
    return REPLICA not in world.cut_off and REPLICA in world.pids


class ReplicaDraft(Draft):
    """Uses only names and rows that the replica has received. It may lack its own last writes."""

    def __init__(self, job):
        super().__init__(job)
        session = Http(job.world, REPLICA, MERGING, log=job.world.log)
        job.session.names = session.names = snapshots.names_at(session)
        self.received = set()
        for table in TABLES:
            if keys := ", ".join(str(row.id) for row in super().rows(table)):
                found = session.run(f"SELECT {COLUMNS} FROM {table} WHERE id IN ({keys})", level="stale").rows
                self.received.update(map(to_row, found))

    def rows(self, table):
        return [row for row in super().rows(table) if row in self.received]


@operation(errors.WRITE, least=2, when=is_cut_off, table=TABLES, **AT_REPLICA)
def queue(job, table):
    draft = ReplicaDraft(job)
    return job.write(draft, draft.any(table)).queued


@operation(errors.WRITE, when=is_cut_off, table=TABLES, **{**AT_REPLICA, "protocol": [HTTP]})
def queue_before_rename(job, table):
    """Counts only if the cluster's table has changed before the write can be merged."""
    draft = ReplicaDraft(job)
    if not job.write(draft, draft.any(table), draft.insert(table)).queued:
        return False
    ensure_reshaped(job, table, job.session.names[table])
    return is_cut_off(job.world)


@operation(errors.TRANSACTION, when=is_cut_off, **AT_REPLICA)
def queue_transaction(job):
    draft = ReplicaDraft(job)
    before = len(job.world.ledger.queued)
    job.write(draft, *(draft.any(table) for table in TABLES))
    return len(job.world.ledger.queued) > before


@operation(errors.WRITE, least=2, when=is_connected, table=TABLES, **AT_REPLICA)
def forward(job, table):
    """The write is queued too while older ones are. Retrying at once could keep the queue from emptying."""
    draft = ReplicaDraft(job)
    if queued := job.write(draft, draft.any(table)).queued:
        job.world.resting.wait(MERGE_PAUSE_S)
    return not queued
