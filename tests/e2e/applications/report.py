"""Compares MySQL's and drover's responses, and groups the differences by kind and statement shape.

The kinds are error (its number), results (how many), count, id, transaction (whether one is open), names,
types, rows and order. Messages, warnings and display widths are not compared, nor is what SQL leaves open:

- the order of rows without ORDER BY, and of the items of a GROUP_CONCAT without one;
- the order of ties, and which of them a LIMIT takes, if both servers agree once the ties are broken;
- the values of a query that calls a random function; its number of rows still counts;
- the size of a computed integer or string, which depends on MySQL's plan.

Any other difference is a failure, unless excused.txt lists it.
"""
import re
from collections import Counter
from pathlib import Path

import statements
from protocol import IN_TRANSACTION

RANDOM = re.compile(r"(?i)\b((RAND|UUID|UUID_SHORT|CONNECTION_ID) ?\( ?\)|(SYSDATE|RANDOM_BYTES) ?\()")
UNORDERED_LIST = re.compile(r"(?i)GROUP_CONCAT ?\(((?!ORDER BY)[^()]|\([^()]*\))*\)")
STRINGS = ("CHAR", "VARCHAR", "TEXT")


def type_name(column, exact):
    if column.kind in STRINGS:
        return "binary " * column.binary + (column.kind if exact else "string")
    if column.kind.endswith("INT"):
        return "unsigned " * column.unsigned + column.kind if exact else "integer"
    return f"DECIMAL({column.scale})" if column.kind == "DECIMAL" else column.kind


def with_sorted_lists(result):
    return [tuple(b",".join(sorted(re.split(rb"\W", value))) if isinstance(value, bytes) and not column.table
                  else value for column, value in zip(result.columns, row)) for row in result.rows]


def only_ties_differ(sql, columns, servers):
    if not re.match(r"(?i)[( ]*(SELECT|WITH)\b(?!.*:=)", statements.shape(sql)):
        return False
    mysql, drover = ([server.query(statements.without_ties(sql, columns, direction)).rows
                      for direction in (b"ASC", b"DESC")] for server in servers)
    # An offset can take the middle of the ties, which is the same from both ends.
    skips_ties = statements.has_offset(sql) and not statements.has(sql, rb"ORDER\s+BY")
    return (mysql[0] != mysql[1] or skips_ties) and mysql == drover


def row_differences(sql, mysql, drover, servers):
    shape, left, right = statements.shape(sql), mysql.rows, drover.rows
    if UNORDERED_LIST.search(shape):
        left, right = with_sorted_lists(mysql), with_sorted_lists(drover)
    missing, extra = (list((Counter(a) - Counter(b)).elements()) for a, b in ((left, right), (right, left)))
    if len(left) != len(right):
        yield "rows", f"{len(left)} rows, with {missing[:3]}", f"{len(right)} rows, with {extra[:3]}"
        return
    if left == right or RANDOM.search(shape) or not (missing or statements.has(sql, rb"ORDER\s+BY")):
        return
    if (not missing or statements.has(sql, b"LIMIT")) and only_ties_differ(sql, len(mysql.columns), servers):
        return
    if not missing:
        yield "order", *next((a, b) for a, b in zip(left, right) if a != b)
        return
    # Each column is a difference of its own, so that an excuse for one does not cover the others.
    found = False
    for column, a, b in zip(mysql.columns, map(Counter, zip(*missing)), map(Counter, zip(*extra))):
        if a != b:
            found = True
            yield f"rows of {column.name.decode('latin1')}", list(a - b)[:3], list(b - a)[:3]
    if not found:
        yield "rows", missing[:3], extra[:3]


def differences(sql, mysql, drover, servers):
    """Yields (kind, what MySQL has, what drover has) for one result of each."""
    if mysql.error != drover.error:
        yield "error", *(f"{one.error} {one.message}" if one.error else "none" for one in (mysql, drover))
    if mysql.error or drover.error:
        return
    for kind, a, b in (("count", mysql.count, drover.count), ("id", mysql.id, drover.id),
                       ("transaction", mysql.status & IN_TRANSACTION, drover.status & IN_TRANSACTION),
                       ("names", *([column.name for column in one.columns] for one in (mysql, drover)))):
        if a != b:
            yield kind, a, b
    if len(mysql.columns) != len(drover.columns):
        return
    for a, b in zip(mysql.columns, drover.columns):
        exact = a.table and a.database not in (b"", b"information_schema", b"performance_schema", b"mysql")
        if type_name(a, exact) != type_name(b, exact):
            yield f"types of {a.name.decode('latin1')}", type_name(a, exact), type_name(b, exact)
    if mysql.rows != drover.rows:
        yield from row_differences(sql, mysql, drover, servers)


def excuses(application):
    """The patterns of excused.txt that apply to it."""
    lines = Path(__file__).with_name("excused.txt").read_text().splitlines()
    entries = [line.split(" :: ") for line in lines if line and line[0] != "#"]
    return [entry[1:] for entry in entries if re.fullmatch(entry[0], application)]


class Report:
    def __init__(self, excused=()):
        self.excuses, self.commands, self.excused = excused, 0, 0
        self.counts, self.examples = Counter(), {}  # by (kind, shape)

    def compare(self, sql, responses, servers):
        self.commands += 1
        if len(responses) < 2:
            return
        if len(responses[0]) != len(responses[1]) and responses[0][-1].error == responses[1][-1].error:
            self.add("results", sql, *map(len, responses))
        for mysql, drover in zip(*responses):
            for kind, *values in differences(sql, mysql, drover, servers):
                self.add(kind, sql, *values)

    def add(self, kind, sql, mysql, drover):
        text = " ".join(sql.decode(errors="replace").split())
        if any(re.fullmatch(kinds, kind, re.I) and re.search(statement, text, re.I) and
               all(re.search(pattern, f"{mysql} <> {drover}") for pattern in values)
               for kinds, statement, *values in self.excuses):
            self.excused += 1
            return
        key = kind, statements.shape(sql)
        self.counts[key] += 1
        self.examples.setdefault(key, f"{text:.3000} :: MySQL {mysql!s:.1500} :: drover {drover!s:.1500}")

    def lines(self):
        return [f"{key[0]} ({count}x) :: {self.examples[key]}" for key, count in self.counts.items()]
