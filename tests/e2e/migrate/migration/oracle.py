"""Compares both sides through PyMySQL. It shares no code and no query with --verify."""
import collections
import json

from application import DATABASES
from parties import wait_for

DEFINITIONS = [
    "table_name, ordinal_position, column_name, is_nullable FROM information_schema.columns "
    "WHERE table_name <> 'debtors' AND table_schema",
    "table_name, index_name, seq_in_index, column_name, non_unique FROM information_schema.statistics "
    "WHERE table_schema",
    "table_name, referenced_table_name, update_rule = 'CASCADE', delete_rule "
    "FROM information_schema.referential_constraints WHERE constraint_schema",
    "trigger_name, event_object_table, action_timing FROM information_schema.triggers WHERE trigger_schema",
    "routine_name, routine_definition FROM information_schema.routines WHERE routine_schema",
    "event_name, event_definition, event_comment FROM information_schema.events WHERE event_schema"]
EVENT_STATUS = "event_name, status FROM information_schema.events WHERE event_schema"
# These differ until the cutover, because triggers and events must not run in the copy.
AFTER_CUTOVER = ["trigger_name, action_statement FROM information_schema.triggers WHERE trigger_schema",
                 EVENT_STATUS]


def is_bookmark(row):
    return row[0].startswith("_drover_migration")


def read_table(run, table):
    def normal(kind, value):
        if value is not None and kind.startswith(("float", "double")):
            return float(value)
        return json.dumps(json.loads(value), sort_keys=True) if value and kind == "json" else value

    columns = [row[:2] for row in run(f"SHOW COLUMNS FROM {table}")]
    # A FLOAT is shown with only six digits.
    items = ", ".join(f"`{name}`" + " * 1e0" * kind.startswith("float") for name, kind in columns)
    return [tuple((name, normal(kind, value)) for (name, kind), value in zip(columns, row))
            for row in run(f"SELECT {items} FROM {table}")]


def read_event_status(side, database):
    """In Galera, only the node that has last defined an event shows its status."""
    return {row for port in side.ports for row in side.run(f"SELECT {EVENT_STATUS} = '{database}'", port=port)
            if row[1] != "SLAVESIDE_DISABLED"}


def read(side, queries):
    found = {}
    for database in DATABASES:
        with side.session(database) as run:
            for query in queries:
                rows = run(f"SELECT {query} = DATABASE()")
                if query == EVENT_STATUS and len(side.ports) > 1:
                    rows = read_event_status(side, database)
                found[database, query] = [row for row in rows if not is_bookmark(row)]
            for row in run("SHOW TABLES"):
                if not is_bookmark(row):
                    found[database, row[0]] = read_table(run, f"`{row[0].replace('`', '``')}`")
    return found


def describe(row, others):
    """The values in which a row differs from the most similar one."""
    other = max(others, key=lambda each: len(set(each) & set(row)), default=())
    return f"{row[0]}: " + ", ".join(f"{value!r:.200}" for value in row if value not in other)


def compare(source, target, is_cut_over):
    """Prints some differences. Returns the numbers of all rows, and of those that only one side has."""
    queries = DEFINITIONS + AFTER_CUTOVER * is_cut_over
    sides = [wait_for(f"{side.name} is read", lambda: read(side, queries)) for side in (source, target)]
    wrong = 0
    for key in sorted({*sides[0], *sides[1]}):
        wanted, got = (collections.Counter(side.get(key, ())) for side in sides)
        missing, extra = wanted - got, got - wanted
        wrong += missing.total() + extra.total()
        for side, rows, others in ((source, missing, extra), (target, extra, missing)):
            for row in list(rows)[:3]:
                print(f"{'.'.join(key)}: only {side.name} has {describe(row, others):.800}")
    return sum(map(len, sides[0].values())), wrong
