"""Random transactions that succeed at the node that they are made for, and their SQL."""
from collections import deque
from datetime import datetime, timedelta, timezone

from model import Change
from schema import ADD, NO_VALUE, POLICY, TABLES, TIME, convert


def now():
    time = datetime.now(timezone.utc)
    return str(time.replace(tzinfo=None, microsecond=time.microsecond or 1))


def literal(value):
    return "NULL" if value is None else repr(value)


def statement(schema, change):
    def name(column):
        return schema.name(change.table, column)

    table, where = name(None), f"WHERE id = {literal(change.key)}"
    if not change.after:
        return f"DELETE FROM {table} {where}"
    if not change.before or change.replaces:
        row = {"id": change.key, **change.after}
        return (f"{'REPLACE' if change.replaces else 'INSERT'} INTO {table}({', '.join(map(name, row))}) "
                f"VALUES({', '.join(map(literal, row.values()))})")
    values = {column: f"{name(column)} + {change.after[column] - change.before[column]}"
              if POLICY[column] == ADD else literal(change.after[column])
              for column in change.assigned}
    return f"UPDATE {table} SET {', '.join(f'{name(c)} = {value}' for c, value in values.items())} {where}"


class Generator:
    def __init__(self, random, size):
        self.random, self.size = random, size  # the number of rows that a table tends to
        self.recent = {table: deque(maxlen=4) for table in TABLES}  # keys, for all nodes to meet at
        self.clock = datetime(2020, 1, 1, microsecond=1)

    def value(self, site, table, column):
        """There are few values, so that they are often changed back, or written by both sides."""
        random = self.random
        if column == "price":
            price = "123456789.25" if random.random() < 0.03 else random.choice(("-12.34", "0.25", "7.46"))
            price = convert(price, site.schema.type(table, column))
            return None if price == NO_VALUE else price
        if column == "updated_at":
            self.clock += timedelta(seconds=1)
            return str(self.clock)
        if column == "item":
            return self.existing(site, TABLES[table].parent)
        return random.choice({"due": ("2025-01-01 12:00:00", "2025-07-01 02:30:00", None), "sold": (None,),
                              "code": (None, random.randrange(2 * self.size)), "stock": (2, 5, 50),
                              "note": ("x", "y")}.get(column, ("a", "b", "c")))

    def existing(self, site, table):
        recent = [key for key in self.recent[table] if site.get(table, key)]
        keys = recent if recent and self.random.random() < 0.5 else list(site.rows[table])
        return self.random.choice(keys or [0])

    def new_row(self, site, table):
        return {column: self.value(site, table, column) for column in TABLES[table].columns}

    def insert(self, site, table):
        number = self.random.randrange(1, 2 * self.size)
        keys = [number, None] if TABLES[table].integer_key else [f"k{number}"]
        keys += [key for key in self.recent[table] if not site.get(table, key) and len(str(key)) < 10]
        return [Change(table, self.random.choice(keys), None, self.new_row(site, table))]

    def update(self, site, table, key, values=None):
        row = site.get(table, key)
        if values is None:
            columns = [column for column in row if POLICY[column] not in (ADD, TIME)]
            values = {column: self.value(site, table, column)
                      for column in self.random.sample(columns, self.random.choice((1, 1, 2)))}
        if "updated_at" in row and self.random.random() < 0.7:
            values["updated_at"] = self.value(site, table, "updated_at")
        return [Change(table, key, row, {**row, **values})]

    def sell(self, site, table, key):
        row, child = site.get(table, key), TABLES[table].child
        values = {"stock": row["stock"] + self.random.choice((-3, -2, -1, 4))}
        if "sold" in row:
            values["sold"] = now()
        sale = [Change(child, None, None, {"item": key, "name": "a"})] if child else []
        return sale + self.update(site, table, key, values)

    def delete(self, site, table, key):
        rows = [(TABLES[table].child, child) for child in site.children(table, key)] + [(table, key)]
        return [Change(*row, site.get(*row), None) for row in rows]

    def operation(self, site, table, offline):
        key, dice = self.existing(site, table), self.random.random()
        row = site.get(table, key)
        if not row or dice < 0.25:
            grows = not row or self.random.uniform(0.5, 1.5) * self.size > len(site.rows[table])
            return self.insert(site, table) if grows else self.delete(site, table, key)
        if dice < 0.3 and not offline and not TABLES[table].child:
            return [Change(table, key, row, self.new_row(site, table), replaces=True)]
        return (self.sell if dice > 0.65 and "stock" in row else self.update)(site, table, key)

    def changes(self, site, offline, prefixes=("", "my_")):
        while True:
            prefix = self.random.choice(prefixes)
            tables = [self.random.choice(("items", "items", "sales")), "cards", "rooms"]
            chosen = self.random.choices(tables, (5, 3, 1), k=self.random.choice((1, 1, 1, 2)))
            changes = [change for table in dict.fromkeys(chosen)
                       for change in self.operation(site, prefix + table, offline)]
            if (offline or all(change.columns for change in changes)) and not site.violates(changes):
                return changes
