"""Online schema changes of the tables that the other jobs write. None changes a value that they know.

The renames are in reshape.py.
"""
import errors
import objects
from draft import Draft
from hostile import IN_NAMES, quote
from job import operation
from schema import CHILD, ENTRIES, EXPORTED, ITEMS, ONLINE_ROWS, TABLES, UNEXPORTED
from sessions import HTTP, NATIVE, TEXT, THREE
from world import VOTERS

PAUSE_S = 0.05


def may_alter(world):
    return not world.steady


def used_drafts(job):
    return sum(job.world.log_of(node).count("used the prepared change") for node in VOTERS)


def online(job, change):
    """A change counts only if a node has prepared it beside the writes."""
    before = used_drafts(job)
    change()
    return used_drafts(job) > before


@operation(errors.TRANSACTION, protocol=THREE, within=UNEXPORTED, when=may_alter)
def index_of_sqlite_table(job):
    """A MySQL client uses the child table: a rename would change its index's name (known_faults.t)."""
    table, draft = CHILD[ITEMS] if job.session.is_mysql else ITEMS, Draft(job)
    if table != ITEMS and not draft.rows(table):
        parent = draft.new_row()
        children = [draft.new_row(code=parent.code) for _ in range(ONLINE_ROWS + 1)]
        job.write(draft, draft.insert(ITEMS, parent), draft.insert(table, *children))
    return replace_index(job, table, ["amount", "note, account", "amount DESC, account"] +
                         ["(account * 2)"] * (not job.session.is_mysql))


@operation(errors.WRITE, protocol=[TEXT], when=may_alter)
def index_of_mysql_table(job):
    return replace_index(job, ENTRIES, ["amount", "note(9), account", "amount DESC, note"] +
                         ["(account * 2)"] * (job.database != EXPORTED))


def replace_index(job, table, choices):
    for name in objects.owned(job, "indexes", table):
        objects.drop(job, "indexes", table, name,
                     f"DROP INDEX {quote(name)}" + f" ON {table}" * job.session.is_mysql)
    name, parts = objects.new_name(job), job.rng.choice(choices)
    return online(job, lambda: objects.add(job, "indexes", table, name,
                                           f"CREATE INDEX {quote(name)} ON {table}({parts})"))


def replace_column(job, table, definitions):
    for name in objects.owned(job, "columns", table):
        objects.drop(job, "columns", table, name, f"ALTER TABLE {table} DROP COLUMN {quote(name)}")
    name = objects.new_name(job, IN_NAMES)
    objects.add(job, "columns", table, name,
                f"ALTER TABLE {table} ADD COLUMN {quote(name)} {job.rng.choice(definitions)}")


@operation(errors.WRITE, protocol=[TEXT], when=may_alter)
def column_of_mysql_table(job):
    return online(job, lambda: replace_column(job, job.rng.choice([ENTRIES, CHILD[ENTRIES]]), [
        "INT NOT NULL DEFAULT 7", "VARCHAR(30) DEFAULT '/*my1 é' AFTER id", "BIGINT AS (account + 1) STORED",
        "DATETIME(3) DEFAULT CURRENT_TIMESTAMP(3)", "DECIMAL(30,5) DEFAULT -1.5 AFTER amount"]))


@operation(errors.WRITE, protocol=(HTTP, NATIVE), within=UNEXPORTED, when=may_alter)
def column_of_sqlite_table(job):
    return online(job, lambda: replace_column(job, ITEMS, ["INT DEFAULT 7", "TEXT DEFAULT 'é'", "REAL"]))


@operation(errors.WRITE, protocol=[TEXT], table=(ENTRIES, "accounts"), when=may_alter)
def retype(job, table):
    column = "note" if table == ENTRIES else "name"
    length = job.rng.randint(200, 250)
    collations = ["bin", "general_ci", "czech_ci"] + ["0900_ai_ci"] * (job.database != EXPORTED)
    collation = job.rng.choice(collations)
    return online(job, lambda: job.session.run(
        f"ALTER TABLE {table} MODIFY {column} VARCHAR({length}) COLLATE utf8mb4_{collation}"))


@operation(errors.WRITE, protocol=[TEXT], table=TABLES)
def rejected(job, table):
    draft = Draft(job)
    if len(draft.rows(table)) < 2:
        job.write(draft, draft.insert(table, draft.new_row(account=3), draft.new_row(account=3)))
    sql = f"CREATE UNIQUE INDEX {quote(objects.new_name(job))} ON {table}(account)"
    job.must_fail(errors.DUPLICATE, lambda: job.session.run(sql))
