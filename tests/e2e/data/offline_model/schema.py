"""The tables, once as SQLite and once as MySQL defines them, and their changes.

The other modules know tables and columns by their first names. A Schema has the current ones.
"""
from dataclasses import dataclass, field
from decimal import ROUND_HALF_UP, Decimal

LAST, ADD, REJECT, TIME = "LAST_WRITER_WINS", "ADD", "REJECT", "time"
PRICE_TYPES = {"DECIMAL(30,10)": (30, 10), "DECIMAL(15,2)": (15, 2), "DECIMAL(8,1)": (8, 1),
               "VARCHAR(60)": None}

# Each column's policy, and its types in SQLite and MySQL.
COLUMNS = {
    "name": (LAST, "TEXT", "VARCHAR(20)"),
    "note": (LAST, "TEXT", "VARCHAR(20)"),
    "price": (LAST, "TEXT", "DECIMAL(30,10)"),
    "due": (LAST, "TEXT", "TIMESTAMP NULL"),
    "code": (LAST, "INTEGER UNIQUE", "INT UNIQUE"),
    "item": (LAST, "INTEGER", "BIGINT"),
    "state": (REJECT, "TEXT", "VARCHAR(20)"),
    "stock": (ADD, "INTEGER CHECK (stock >= 0)", "INT UNSIGNED"),
    "updated_at": (TIME, "TEXT", "DATETIME(6)"),
    "sold": (TIME, "TEXT", "DATETIME(6)"),  # set to the current time with each addition
}
POLICY = {column: policy for column, (policy, *_) in COLUMNS.items()}


@dataclass
class Table:
    name: str
    mysql: bool
    columns: list
    integer_key: bool = True
    rejects: bool = False
    parent: str = None  # the table that `item` refers to
    child: str = None

    def definition(self):
        key = ("INTEGER", "BIGINT AUTO_INCREMENT") if self.integer_key else ("TEXT", "VARCHAR(20)")
        parts = [f"id {key[self.mysql]} PRIMARY KEY"]
        parts += [f"{column} {COLUMNS[column][1 + self.mysql]}" for column in self.columns]
        if self.parent:
            parts.append(f"FOREIGN KEY (item) REFERENCES {self.parent}(id)")
        if self.mysql and not self.integer_key:  # never compared, but it must not cause conflicts
            parts.append("touched TIMESTAMP(6) DEFAULT NOW(6) ON UPDATE NOW(6)")
        yield f"CREATE TABLE {self.name}({', '.join(parts)})"
        if self.rejects:
            yield f"ALTER TABLE {self.name} SET (CONFLICTS = 'REJECT')"
        for column in self.columns:
            if POLICY[column] in (ADD, REJECT):
                yield f"ALTER TABLE {self.name} ALTER COLUMN {column} SET (CONFLICTS = '{POLICY[column]}')"


TABLES = {table.name: table for prefix, mysql in (("", False), ("my_", True)) for table in (
    Table(prefix + "items", mysql, "name price due code state stock updated_at sold".split(),
          child=prefix + "sales"),
    Table(prefix + "sales", mysql, ["item", "name"], parent=prefix + "items"),
    Table(prefix + "cards", mysql, "name note price stock updated_at".split(), integer_key=False),
    Table(prefix + "rooms", mysql, ["name", "note", "updated_at"], rejects=True))}

NO_VALUE = "(cannot be converted)"
DROPPED = "dropped"  # in place of a type: the column was dropped and added again


def convert(value, new_type):
    """What a client reads after the ALTER. All sessions have one time zone, so times look the same."""
    if value in (None, NO_VALUE):
        return value
    if new_type == DROPPED:
        return NO_VALUE
    if not PRICE_TYPES.get(new_type):
        return value
    digits, scale = PRICE_TYPES[new_type]
    number = Decimal(value).quantize(Decimal(10) ** -scale, ROUND_HALF_UP)
    return f"{number:f}" if abs(number) < 10 ** (digits - scale) else NO_VALUE


@dataclass
class Schema:
    names: dict = field(default_factory=dict)  # by (table, column), or (table, None)
    retypes: list = field(default_factory=list)  # (table, column, type), in order

    def name(self, table, column=None):
        return self.names.get((table, column), column or table)

    def type(self, table, column):
        return next((new for *which, new in reversed(self.retypes) if which == [table, column]),
                    COLUMNS[column][1 + TABLES[table].mysql])
