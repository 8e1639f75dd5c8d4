"""The shared tables and their column DATA are renamed while all jobs use them.

Jobs and the ledger use the original names. A job's sessions replace these with the current ones in each
statement. A request may fail for lack of a name only if a rename has begun to take that name away.

Any thread may call the methods.
"""
import collections
import math
import re
import threading
import time

import hostile

SUFFIXES = ("", "_1", "_2", "_3", "_4", "_5")  # a table gets them in turn; combined.t lists them in a filter
UNLISTED = "_0"  # the filtered replica lacks a table with this suffix
DATA_PREFIX = r"dätä\d*"

Current = collections.namedtuple("Current", "table data")  # the second is the beginning of the column's name


def data_column(prefix):
    return hostile.quote(f"{prefix} #1213/40001 {hostile.FORGED}")


DATA = data_column("dätä")


def original(table):
    return re.sub(r"_\d$", "", table)


def in_definition(table, sql):
    return Current(table, re.search(DATA_PREFIX, sql)[0])


def translate(sql, current):
    """`current` is by original name. A table in backticks is left alone. DATA belongs to the last table
    before it, or else to the first one."""
    tables = list(re.finditer(r"\b(?:INTO TABLE|INTO|UPDATE|FROM|JOIN|TABLE) (?!accounts)(\w+)", sql))

    def replace(found):
        if found[0] != DATA:
            return current[found[0]].table if found[0] in current else found[0]
        owner = ([each for each in tables if each.start() < found.start()] or tables[:1])[-1][1]
        return data_column(current[owner].data) if owner in current else DATA
    return re.sub(rf"{re.escape(DATA)}|(?<!`)\b[a-z]+\b", replace, sql)


class Names:
    def __init__(self):
        self.current = collections.defaultdict(dict)  # database: {original name: Current}
        self.locks = {}
        self.gone_until = {}  # (database, name): time

    def of(self, database, table):
        return self.current[database].get(table, Current(table, "dätä"))

    def lock(self, database, table):
        """A thread holds it while it renames the table."""
        return self.locks.setdefault((database, table), threading.RLock())

    def begin_rename(self, database, table, new):
        for name in set(self.of(database, table)) - set(new):
            self.gone_until[database, name] = math.inf

    def end_rename(self, database, table, new):
        for name in set(new) - set(self.of(database, table)):
            self.gone_until[database, name] = time.monotonic()
        self.current[database][table] = new

    def was_gone(self, database, name, since):
        return self.gone_until.get((database, name), -math.inf) >= since
