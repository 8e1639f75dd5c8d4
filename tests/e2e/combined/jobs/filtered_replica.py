"""Reads at a replica that has only some of the shared tables, while they are renamed, retyped and indexed.

combined.t sets its filters: it has `accounts`, and TABLES under all their names but the unlisted one.
"""
import time

import errors
import names
import oracles
import snapshots
from draft import Draft
from errors import Failed, expect
from job import operation
from reshape import ensure_reshaped, reshape
from schema import COLUMNS, EXPORTED, MERGING, SUM, TABLES, check_sums, to_row
from sessions import Http
from world import FILTERED

ANYWHERE = True
PAUSE_S = 8
REPLICATED = (MERGING, EXPORTED)


def wait_at_replica(job, what, read):
    """Returns the first true result of read(session)."""
    session, result = Http(job.world, FILTERED, job.database, log=job.world.log), None

    def missing():
        nonlocal result
        try:
            session.names = snapshots.names_at(session)
            result = read(session)
        except Failed as error:
            job.tolerate(error, session)
        return [f"{what} at the filtered replica"] * (not result)
    job.world.wait_for_work(missing)
    return result


def check_rows(job, table):
    """A replica that has a new row must have all earlier writes too."""
    draft, began, reader = Draft(job), time.monotonic(), "the filtered replica"
    row = draft.new_row()
    job.write(draft, draft.insert(table, row))

    def read(session):
        return (table in session.names and
                session.run(f"SELECT id FROM {table} WHERE id = {row.id}", level="stale").rows and
                session.run(f"SELECT a.id AS owner, a.{SUM[table]}, t.{COLUMNS} FROM accounts a "
                            f"LEFT JOIN {table} t ON t.account = a.id", level="stale").rows)
    lines = wait_at_replica(job, f"row {row.id} of {table}", read)
    rows = [to_row(line[2:]) for line in lines if line[2] is not None]
    job.world.ledger.check({(job.database, table): {each.id: each for each in rows}}, began,
                           time.monotonic(), reader)
    check_sums(table, rows, {int(line[0]): line[1] for line in lines}, reader)
    draft = Draft(job)
    job.write(draft, draft.delete(table, row))


@operation(errors.WRITE, table=TABLES, within=REPLICATED)
def follow(job, table):
    ensure_reshaped(job, table)
    check_rows(job, table)


@operation(errors.WRITE, within=REPLICATED)
def leave_and_return(job):
    """The table comes back in a snapshot. That would hide an earlier fault, so the rows are checked first."""
    table = job.rng.choice(TABLES)
    check_rows(job, table)
    with job.world.names.lock(job.database, table):
        reshape(job, table, table + names.UNLISTED)
        wait_at_replica(job, f"the end of {table}", lambda session: table not in session.names)
        reshape(job, table)
    check_rows(job, table)


def read_all(world, node, database, level):
    """Returns the definitions of tables and indexes, and the rows, by table."""
    session, contents = Http(world, node, database), {}
    for table, kind, sql in session.run("SELECT tbl_name, type, sql FROM sqlite_schema WHERE type IN "
                                        "('table', 'index') AND sql NOT NULL", level=level).rows:
        contents.setdefault(table, set()).add(sql)
        if kind == "table" and is_listed(table):
            contents[table].update(session.run(f"SELECT * FROM {table}", level=level).rows)
    return contents


def is_listed(table):
    return names.original(table) in ("accounts", *TABLES)


def check_at_rest(world, live):
    for database in REPLICATED:
        def differences():
            ours = oracles.patiently(world, lambda: read_all(world, world.leader, database, "linearizable"))
            theirs = oracles.patiently(world, lambda: read_all(world, FILTERED, database, "stale"))
            expect([table for table in theirs if table in live[database] and not is_listed(table)], [],
                   "unlisted tables at the filtered replica")
            return [f"equality of {database}.{table} at the filtered replica: {list(different)[:2]!r:.1500}"
                    for table in filter(is_listed, {*ours, *theirs})
                    if (different := ours.get(table, set()) ^ theirs.get(table, set()))]
        world.wait_for_work(differences)
