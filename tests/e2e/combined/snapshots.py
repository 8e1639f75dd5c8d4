"""Reads everything that a cluster holds, in the ledger's terms, and checks the invariants."""
import contextlib
import hashlib
import re
import shutil

import hostile
import names
import schema
from errors import expect
from sessions import Text

# Jobs begin the names of the objects that they add with x and a number.
ADDED = re.compile(r"x\d+\b")
OBJECTS = {
    "columns": "SELECT table_name, column_name FROM information_schema.columns WHERE table_schema = %s",
    "indexes": "SELECT table_name, index_name FROM information_schema.statistics WHERE table_schema = %s",
    "triggers": "SELECT event_object_table, trigger_name FROM information_schema.triggers "
                "WHERE trigger_schema = %s",
    "routines": "SELECT routine_type, routine_name FROM information_schema.routines "
                "WHERE routine_schema = %s",
}
FILES = (schema.VOLUME, "files")


def names_at(session, level="stale"):
    """The names that the node of an HTTP session has for the shared tables."""
    found = session.run("SELECT name, sql FROM sqlite_schema WHERE type = 'table'", level=level).rows
    return {names.original(table): names.in_definition(table, sql) for table, sql in found
            if names.original(table) in schema.TABLES}


def read_database(site, node, database, reader, stored_as=None):
    """Returns the snapshot for the ledger, and all rows with all their columns by table."""
    with contextlib.closing(Text(site, node, stored_as or database)) as session:
        return read_in(session, database, reader)


def read_in(session, database, reader):
    session.run("START TRANSACTION WITH CONSISTENT SNAPSHOT")
    snapshot, whole = {}, {}
    for name, in session.run("SHOW TABLES").rows:
        if name.startswith("_drover_migration"):
            continue
        table, quoted = names.original(name), hostile.quote(name)
        whole[name] = session.run(f"SELECT * FROM {quoted} ORDER BY id").rows
        if table not in ("accounts", "places"):
            data = names.in_definition(name, str(session.run(f"SHOW COLUMNS FROM {quoted}").rows)).data
            columns = schema.COLUMNS.replace(names.DATA, names.data_column(data))
            rows = session.run(f"SELECT {columns} FROM {quoted}").rows
            snapshot[database, table] = {row[0]: schema.to_row(row) for row in rows}
            expect(len(snapshot[database, table]), len(rows), f"{reader}: distinct keys in {table}")
    for table, column in schema.SUM.items():
        sums = dict(session.run(f"SELECT id, {column} FROM accounts").rows)
        schema.check_sums(table, snapshot[database, table].values(), sums, f"{reader}, {database}")
    reservations = [row.account for table in schema.TABLES for row in snapshot[database, table].values()
                    if row.note == schema.RESERVATION]
    expect(session.run("SELECT id, reserved FROM accounts ORDER BY id").rows,
           [(i, reservations.count(i)) for i in schema.ACCOUNTS], f"{reader}: reservations in {database}")
    for kind, sql in OBJECTS.items():
        found = session.run(sql, [session.database]).rows
        snapshot[database, kind] = {(names.original(owner), name): True for owner, name in found
                                    if ADDED.match(name)}
    return snapshot, whole


def digest(content):
    return hashlib.sha256(content).hexdigest()


def read_files(site):
    copy = site.directory / "files"
    site.command("fs", "get", "-r", f"{schema.VOLUME}:/", copy)
    files = {path.name: digest(path.read_bytes()) for path in copy.iterdir()}
    shutil.rmtree(copy)
    return {FILES: files}
