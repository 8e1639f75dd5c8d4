"""Undoes one transaction of a random history, and compares all rows with a model.

The model never sees the log. Each row has a `uid` that no statement changes or reuses, so comparing the
tables after each statement shows which cells of which rows it has changed. Keys and values come from small
ranges, so that keys are reused and cells return to earlier values.
"""
import collections
import itertools
import json
import random
import sys

from cluster import Cluster, Rejected, attempt, check, tolerate

Table = collections.namedtuple("Table", "columns key unique parent")
TABLES = {
    "parent": Table(("id", "code", "a", "b"), ("id",), ("code",), None),
    "child": Table(("name", "up", "a", "b"), ("name",), (), "parent"),
    "note": Table(("up", "a", "b"), (), (), "parent"),
    "pair": Table(("x", "y", "a", "b"), ("x", "y"), (), None),
    "tree": Table(("id", "up", "a", "b"), ("id",), (), "tree"),
    "audit": Table(("a",), (), (), None),
}
SOURCES = {"log": "", "whole": "WITH (FEED_ROWS = 'FULL')", "backup": "WITH (UNDO = 'OFF')"}
DERIVED = ("total", "stamp")  # of parent
CONSTRAINT = r"^\((1062|1451|1452|1761|3819|4025),"


def schema(mysql):
    rest = "uid BIGINT, a INT, b DOUBLE"
    refers = "FOREIGN KEY(up) REFERENCES {}(id) ON DELETE {} ON UPDATE CASCADE".format
    stamp = "TIMESTAMP(6) NULL ON UPDATE CURRENT_TIMESTAMP(6)" if mysql else "INT"
    counts = "AUTO_INCREMENT" if mysql else ""
    yield (f"CREATE TABLE parent(id INTEGER PRIMARY KEY {counts}, code INT UNIQUE, {rest}, "
           f"total DOUBLE AS (a + b) STORED, stamp {stamp}, CHECK(a + b < 6))")
    yield f"CREATE TABLE child(name VARCHAR(9) PRIMARY KEY, up INT, {rest}, {refers('parent', 'CASCADE')})"
    yield f"CREATE TABLE note(up INT, {rest}, {refers('parent', 'SET NULL')})"
    yield f"CREATE TABLE pair({rest}, x INT, y INT, PRIMARY KEY(x, y)) {'' if mysql else 'WITHOUT ROWID'}"
    yield f"CREATE TABLE tree(id INTEGER PRIMARY KEY, up INT, {rest}, {refers('tree', 'CASCADE')})"
    yield "CREATE TABLE audit(uid BIGINT, a INT)"
    for event in ("INSERT", "UPDATE", "DELETE"):
        yield (f"CREATE TRIGGER after_{event} AFTER {event} ON child FOR EACH ROW BEGIN "
               f"INSERT INTO audit VALUES({'FLOOR(RAND() * 1e15)' if mysql else 'random()'}, 0); END")


# --- the model; a state is {(table, uid): row} ---

def values(row, columns):
    return tuple(row[column] for column in columns) if row else None


def changed(old, new):
    """The columns that differ; all of them if the row was inserted or deleted."""
    return {column for column in old or new or () if not (old and new) or old[column] != new[column]}


def reversals(before, after, later):
    """Returns {name: row or None} for the rows that no later write protects, and the names of the others."""
    touched, taken = collections.defaultdict(set), set()
    for old, new in itertools.pairwise([after, *later]):
        for name in old.keys() | new.keys():
            key, columns = TABLES[name[0]].key, changed(old.get(name), new.get(name))
            touched[name] |= columns
            if name in new and columns & set(key):
                taken.add((name[0], values(new[name], key)))
    # A row that was deleted, and one that was inserted with its key, are undone together or not at all.
    replaced = {old: new for old in before.keys() - after.keys() for new in after.keys() - before.keys()
                if old[0] == new[0] and (key := TABLES[old[0]].key)
                and values(before[old], key) == values(after[new], key)}
    before = {replaced.get(name, name): row for name, row in before.items()}
    taken |= {(name[0], values(after[name], TABLES[name[0]].key)) for name in replaced.values()
              if touched[name]}
    wanted, conflicts = {}, set()
    for name in before.keys() | after.keys():
        table, old, now = TABLES[name[0]], before.get(name), [after, *later][-1].get(name)
        cells = changed(old, None if name in replaced.values() else after.get(name)) - {"total"}
        if old and now and cells != {"stamp"}:
            cells -= touched[name] & {"stamp"}
        if not cells or not (old or now):
            continue
        if (cells & touched[name] or (cells & set(table.key) and (name[0], values(old, table.key)) in taken)
                or ("up" in cells and (table.parent, values(old, ["up"])) in taken)):
            conflicts.add(name)
        else:
            wanted[name] = old and {**(now or old), **{column: old[column] for column in cells}}
            if old and "total" in old:
                wanted[name]["total"] = wanted[name]["a"] + wanted[name]["b"]
    return wanted, conflicts


def breaks_row(name, cells, state):
    table, row = TABLES[name[0]], state.get(name)
    others = [other for each, other in state.items() if each[0] == name[0] and each != name]
    return row and (row.get("total", 0) >= 6 or any(
        cells & set(key) and None not in values(row, key) and values(row, key) == values(other, key)
        for key in (table.key, table.unique) for other in others))


def breaks_reference(name, cells, old, state):
    ids = {(each[0], row.get("id")) for each, row in state.items()}
    orphans = {each: (TABLES[each[0]].parent, row["up"]) for each, row in state.items()
               if row.get("up") is not None and (TABLES[each[0]].parent, row["up"]) not in ids}
    return ("up" in cells and name in orphans
            or "id" in cells and old and (name[0], old["id"]) in orphans.values())


def apply(now, wanted):
    """Returns the state with as many of the changes as the constraints allow, and the names of the others."""
    blocked = set()
    while True:
        tried = {name: row for name, row in wanted.items() if name not in blocked}
        cells = {name: changed(now.get(name), row) for name, row in tried.items()}
        state = {name: row for name, row in {**now, **tried}.items() if row}
        more = ({name for name in tried if breaks_row(name, cells[name], state)}
                or {name for name in tried if breaks_reference(name, cells[name], now.get(name), state)})
        if not more:
            return {(name[0], row["uid"]): row for name, row in state.items()}, blocked
        blocked |= more


def passes_keys(before, after):
    owners = {(name[0], row["id"]): name for name, row in before.items() if "id" in row}
    return any((owner := owners.get((name[0], row.get("id")), name)) != name
               and (name in before or owner in after) for name, row in after.items())


# --- the histories ---

class Database:
    def __init__(self, cluster, rng, mysql, source):
        self.cluster, self.rng, self.source = cluster, rng, source
        self.name = f"{'mysql' if mysql else 'sqlite'}_{source}"
        self.truncates = not mysql or source == "backup"
        self.uids, self.script = itertools.count(1), []
        cluster.native(f"CREATE NAMESPACE {self.name} {SOURCES[source]}")
        if not mysql:
            cluster.native(";".join(schema(mysql)), self.name)
        self.sql = cluster.mysql(self.name)
        for statement in schema(mysql) if mysql else ():
            self.sql(statement)

    def value(self, column):
        rng = self.rng
        if column in ("up", "code") and rng.random() < 0.15:
            return "NULL"
        if column == "name":
            return f"'n{rng.randrange(12)}'"
        return str(rng.randrange(4) if column in "abxy" else rng.randint(1, 10))

    def insert(self, table, verb="INSERT"):
        columns = TABLES[table].columns
        return (f"{verb} INTO {table}(uid, {', '.join(columns)}) "
                f"VALUES({next(self.uids)}, {', '.join(map(self.value, columns))})")

    def statements(self, table):
        rng = self.rng
        column = rng.choice([each for each in TABLES[table].columns if each not in "xy"])
        other = rng.choice(TABLES[table].columns)
        where = f"WHERE {other} {rng.choice('==<>')} {self.value(other)}" if rng.random() < 0.8 else ""
        one, two = rng.sample(range(1, 11), 2)
        return rng.choice([
            [self.insert(table)], [self.insert(table)], [self.insert(table, "REPLACE")],
            [f"DELETE FROM {table} {where}"],
            [f"UPDATE {table} SET {column} = {self.value(column)} {where}"],
            [f"UPDATE {table} SET {column} = {self.value(column)} WHERE {column} = {self.value(column)}"],
            [f"UPDATE {table} SET {column} = 3 - {column} {where}"] * rng.randint(1, 2) if column in "ab" else
            [f"UPDATE parent SET code = {new} WHERE code = {old}"
             for old, new in ((one, 0), (two, one), (0, two))],
        ])

    def run(self, statement):
        if tolerate(CONSTRAINT, self.sql, statement):
            self.script.append(statement)

    def state(self):
        state = {}
        for name, table in TABLES.items():
            columns = table.columns + (DERIVED if name == "parent" else ())
            for uid, *row in self.sql(f"SELECT uid, {', '.join(columns)} FROM {name}"):
                assert (name, uid) not in state, f"row {uid} of {name} is there twice"
                state[name, uid] = dict(zip(columns, row), uid=uid)
        return state

    def position(self):
        self.sql("START TRANSACTION WITH CONSISTENT SNAPSHOT")
        [(seq,)] = self.sql(f"SELECT DROVER_SNAPSHOT_INDEX('{self.name}')")
        self.sql("COMMIT")
        return seq

    def accident(self, tables):
        """Returns the states before and after a transaction that has changed something."""
        while True:
            self.run("DELETE FROM audit")
            for table in tables * 6:
                self.run(self.insert(table))
            before, self.script = self.state(), []
            if self.truncates and tables[-1] in ("child", "note", "pair") and self.rng.random() < 0.1:
                self.run(f"TRUNCATE {tables[-1]}")
            else:
                self.run("BEGIN")
                for _ in range(self.rng.randint(1, 5)):
                    for statement in self.statements(self.rng.choice(tables)):
                        self.run(statement)
                self.run("COMMIT")
            if (after := self.state()) != before:
                return before, after

    def undo(self, seq, status, *more):
        return json.loads(self.cluster.run("undo", seq, "-d", self.name, "-o", "json", "--yes", *more,
                                           allowed=(status,)))

    def round(self, totals):
        tables = self.rng.choice([["parent"], ["parent", "child"], ["parent", "note"], ["tree"],
                                  ["parent", "child", "note", "pair"]])
        before, after = self.accident(tables)
        seq, later = self.position(), []
        for _ in range(self.rng.randrange(8)):
            for statement in self.statements(self.rng.choice(tables)):
                self.run(statement)
                later.append(self.state())
        now = self.state()
        wanted, conflicts = reversals(before, after, later)
        expected, blocked = apply(now, wanted)
        left, undone = len(conflicts | blocked), len(wanted) - len(blocked)
        result = attempt(self.undo, seq, 3 if left else 0)
        if isinstance(result, Rejected) and "passed keys" in str(result) and passes_keys(before, after):
            assert self.state() == now, "a refused undo has changed rows"
            totals["refused"] += 1
            return
        got = self.state()
        wrong = {name: [state.get(name) for state in (before, after, now, expected, got)]
                 for name in got.keys() | expected.keys() if got.get(name) != expected.get(name)}
        story = (f"{self.name}: {'; '.join(self.script)}\nresult {result}\nconflicts {conflicts}, blocked "
                 f"{blocked}\nbefore, after, now, expected, got: {wrong}")
        assert not wrong and not isinstance(result, Rejected), story
        assert (result["undone"], result["left"], len(result["rows"])) == (undone, left, left), story
        assert result["source"] in ("log", self.source), story
        if self.rng.random() < 0.3:
            again = self.undo(seq, 3 if left else 0)
            assert (again["undone"], again["left"], self.state()) == (0, left, got), f"{story}\n{again}"
        totals.update(histories=1, undone=undone, conflicts=len(conflicts), blocked=len(blocked))

    def chain(self, totals):
        """From the newest back, each undo that reports success gives the state before its transaction."""
        def state():
            return {name: {**row, "stamp": None} for name, row in self.state().items()}

        tables, history = self.rng.choice([["parent", "child", "note"], ["tree"], ["note", "pair"]]), []
        self.accident(tables)
        while len(history) < 4:
            before = state()
            self.run(self.statements(self.rng.choice(tables))[0])
            if state() != before:
                history.append((self.position(), before))
        for seq, before in reversed(history):
            if isinstance(result := attempt(self.undo, seq, 0), Rejected):
                assert "exit code 3" in str(result) or "passed keys" in str(result), result
                totals["broken chains"] += 1
                return
            assert state() == before, f"{self.name}: {'; '.join(self.script)}\n{result}"
            totals["chained"] += 1

    def moved_row(self):
        """Few random histories give the changed row's key to another row."""
        self.sql("DELETE FROM tree")
        self.sql(f"INSERT INTO tree(uid, id, a) VALUES({next(self.uids)}, 1, 0), ({next(self.uids)}, 2, 3)")
        self.sql("UPDATE tree SET a = 3 WHERE id = 1")
        seq = self.position()
        self.sql("UPDATE tree SET id = 5 WHERE id = 1")
        self.sql("UPDATE tree SET id = 1 WHERE id = 2")
        self.undo(seq, 0)
        check(f"{self.name}: an undo follows a row whose key has changed",
              self.sql("SELECT id, a FROM tree ORDER BY id"), [(1, 3), (5, 0)])


def main(drover, ini, port, _, seed, rounds):
    cluster, totals = Cluster(drover, ini, port), collections.Counter()
    for source, mysql in itertools.product(SOURCES, (True, False)):
        database = Database(cluster, random.Random(f"{seed} {source} {mysql}"), mysql, source)
        for _ in range(int(rounds) // (5 if source == "backup" else 1)):
            database.round(totals)
        for _ in range(int(rounds) // (50 if source == "backup" else 10)):
            database.chain(totals)
        database.moved_row()
    check(f"SEED={seed} agrees with the model in {dict(totals)}",
          [kind for kind in ("undone", "conflicts", "blocked", "chained") if not totals[kind]], [])


main(*sys.argv[1:])
