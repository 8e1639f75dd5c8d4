"""Columns, indexes, triggers and routines that jobs add and drop. The ledger follows them like rows.

`kind` is a key of snapshots.OBJECTS. After an unknown outcome, the job leaves the object alone.
"""
import hostile


def new_name(job, pieces=hostile.IN_NAMES):
    """A known limit: an index or trigger whose name ends with a suffix of drover's is taken for its own."""
    return hostile.name(job.rng, f"x{job.fresh()}", pieces) + "_"


def owned(job, kind, table):
    return [key[1] for *where, key in job.owned if where == [job.database, kind] and key[0] == table]


def add(job, kind, table, name, sql):
    job.commit({(job.database, kind, (table, name)): True}, lambda: job.session.run(sql))


def drop(job, kind, table, name, sql):
    job.commit({(job.database, kind, (table, name)): None}, lambda: job.session.run(sql))
