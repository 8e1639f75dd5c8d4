"""Renames a shared table and its column DATA, retypes two columns and replaces an index.

A job calls it where it wants these changes, such as between a mistake and its undo. To all other jobs they
come at any time. No value that the ledger knows changes.
"""
import contextlib

import errors
import names
import sessions
from errors import Failed
from names import DATA
from schema import is_in_sqlite

# The last is stored as a string, and the others as numbers. No trigger compares an amount, because that
# goes wrong for a string that was written in SQLite's dialect (known_faults.t).
AMOUNTS = ("DECIMAL(12,2)", "DECIMAL(14,3)", "DECIMAL(15,4)", "DECIMAL(30,2)")
BLOBS = ("BLOB", "MEDIUMBLOB", "LONGBLOB")


def rename(job, table, new, protocol, statements):
    """Repeats the request until it has taken effect, so that the names are never left in doubt."""
    registry, may_be_done = job.world.names, False

    def missing():
        nonlocal may_be_done
        session = job.new_session(protocol, job.choose_node(protocol))
        try:
            with contextlib.closing(session):
                session.atomic([(sql, ()) for sql in statements])
        except Failed as error:
            if errors.RENAMED.matches(error):
                if may_be_done:
                    return []
                raise
            job.tolerate(error)
            may_be_done |= errors.leaves_outcome_open(error)
            return [f"the rename of {job.database}.{table} to {new}"]
        return []

    registry.begin_rename(job.database, table, new)
    job.world.wait_for_work(missing)
    registry.end_rename(job.database, table, new)
    job.world.tally.count(("renames",))


def next_name(table, name):
    suffix = name.removeprefix(table)
    following = names.SUFFIXES.index(suffix) + 1 if suffix in names.SUFFIXES else 0
    return table + names.SUFFIXES[following % len(names.SUFFIXES)]


def ensure_reshaped(job, table, since=None):
    """Returns when the table has been reshaped since it had those names, by default the current ones.
    Another job's change serves as well, because they are slow."""
    registry = job.world.names
    since = since or registry.of(job.database, table)

    def is_done():
        return set(since).isdisjoint(registry.of(job.database, table))
    if not is_done():
        with registry.lock(job.database, table):
            if not is_done():
                reshape(job, table)


def reshape(job, table, name=None):
    """`name` is the table's new name; default: the next one."""
    with job.world.names.lock(job.database, table):
        old, rng = job.world.names.of(job.database, table), job.rng
        new = names.Current(name or next_name(table, old.table), f"dätä{job.fresh()}")
        column = names.data_column(new.data)
        if is_in_sqlite(job.database, table):
            return rename(job, table, new, rng.choice((sessions.HTTP, sessions.NATIVE)), [
                f"ALTER TABLE {table} RENAME COLUMN {DATA} TO {column}",
                f"ALTER TABLE {table} RENAME TO `{new.table}`", "DROP INDEX reshaped",
                f"CREATE INDEX reshaped ON `{new.table}`(amount, length({column}))"])
        alter = (f"ALTER TABLE {table} CHANGE {DATA} {column} {rng.choice(BLOBS)}, "
                 f"MODIFY amount {rng.choice(AMOUNTS)} NOT NULL, "
                 f"DROP KEY reshaped, ADD KEY reshaped(amount, {column}({rng.randint(1, 9)}))")
        if rng.random() < 0.5:
            return rename(job, table, new, sessions.TEXT, [f"{alter}, RENAME TO `{new.table}`"])
        rename(job, table, new._replace(table=old.table), sessions.TEXT, [alter])
        return rename(job, table, new, sessions.TEXT, [f"RENAME TABLE {table} TO `{new.table}`"])
