"""What only the proxy promises. The other modules send some of their MySQL sessions through it too."""
import time

import errors
import hostile
from draft import Draft
from errors import expect
from job import operation
from schema import COLUMNS, TABLES, USERS, to_row
from sessions import MYSQL, TEXT
from world import PROXY

ANYWHERE = True
STATE = ("SELECT @@port, DATABASE(), @mark, @@time_zone, @@collation_connection, LAST_INSERT_ID(), "
         "CONNECTION_ID()")


@operation(errors.READ, protocol=[TEXT], node=[PROXY], user=USERS[:1])
def state_moves(job):
    """Counts only if the session is at another node than the last time."""
    session = job.session
    if not session.remembered:
        session.run("SET NAMES utf8mb4 COLLATE utf8mb4_bin")
        session.run("SET @mark = %s, time_zone = '+05:30'", [hostile.text(job.rng)])
        session.run("SELECT LAST_INSERT_ID(%s)", [job.fresh()])
        session.run("PREPARE state FROM %s", [STATE])
        session.remembered, = session.run(STATE).rows
    before, (session.remembered,) = session.remembered, session.run("EXECUTE state").rows
    expect(session.remembered[1:], before[1:], "the state of a session")
    return session.remembered[0] != before[0]


@operation(errors.WRITE, least=2, protocol=MYSQL, node=[PROXY], table=TABLES)
def read_on_another_connection(job, table):
    reader, draft = job.connect(TEXT, PROXY, USERS[0]), Draft(job)
    reader.run("SET drover_read_consistency = 'session'")
    row = draft.new_row()
    job.write(draft, draft.insert(table, row))
    found = reader.run(f"SELECT {COLUMNS} FROM {table} WHERE id = %s", [row.id]).rows
    expect(list(map(to_row, found)), [row], "a session read through the proxy")


@operation(errors.TRANSACTION, least=2, protocol=[TEXT], node=[PROXY], table=TABLES)
def open_transaction(job, table):
    """It stays open for long, so that faults meet it. A replay must keep its generated values."""
    session, draft = job.session, Draft(job)
    with job.transaction(draft, "REPEATABLE READ"):
        session.run(f"SELECT id FROM {table} WHERE id = %s", [job.fresh()])
        session.run("SET @made = CONCAT(NOW(6), UUID(), RAND())")
        before = session.run("SELECT @made").rows
        time.sleep(0.3)
        job.execute(draft.insert(table, draft.new_row()))
        expect(session.run("SELECT @made").rows, before, "the values that a transaction has generated")


@operation(errors.WRITE, least=2, protocol=[TEXT], node=[PROXY], user=USERS[1:])
def named_lock(job):
    """The session keeps its lock or loses its connection."""
    session = job.session
    session.may_be_closed = True
    if not session.remembered:
        name = f"lock {job.fresh()}"
        expect(session.run("SELECT GET_LOCK(%s, 0)", [name]).rows, [(1,)], "GET_LOCK of a new name")
        session.remembered = name
    expect(session.run("SELECT IS_USED_LOCK(%s) = CONNECTION_ID()", [session.remembered]).rows, [(1,)],
           "a session holds its named lock")
