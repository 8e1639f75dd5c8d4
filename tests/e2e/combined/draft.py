"""Random statements on a job's own rows, and the changes that they make if they commit together."""
import collections
from decimal import Decimal

import hostile
from schema import ACCOUNTS, COLUMNS, DATA, ENTRIES, Row

Statement = collections.namedtuple("Statement", "sql parameters changed", defaults=(None,))
ROWS_MAX = 12  # of a job in one table


def insert_statement(table, rows, verb="INSERT", tail=""):
    values = ", ".join(["(%s, %s, %s, %s, %s, %s)"] * len(rows))
    return Statement(f"{verb} INTO {table}({COLUMNS}) VALUES {values}{tail}",
                     [value for row in rows for value in row], len(rows))


class Draft:
    def __init__(self, job, stored_as=None):
        """`stored_as` is the name of a per-user table in the ledger."""
        self.job, self.rng, self.stored_as = job, job.rng, stored_as
        self.changes = {}

    def put(self, table, key, row):
        self.changes[self.job.database, self.stored_as or table, key] = row

    def rows(self, table):
        """The job's rows, with the changes so far."""
        wanted = (self.job.database, self.stored_as or table)
        known = {**self.job.owned, **self.changes}
        return [row for place, row in known.items() if row and place[:2] == wanted]

    def amount(self):
        return Decimal(self.rng.randrange(-50000, 50000)) / 100

    def new_row(self, **fields):
        """The id begins `code`: a unique key rejects strings that differ only after a zero byte."""
        key, rng = self.job.fresh(), self.rng
        return Row(key, rng.choice(ACCOUNTS), self.amount(), f"{key} é{hostile.text(rng)}.",
                   hostile.text(rng), hostile.blob(rng))._replace(**fields)

    def revised(self, row):
        return row._replace(amount=self.amount(), note=f"{self.job.fresh()}{hostile.text(self.rng)}",
                            data=hostile.blob(self.rng))

    def insert(self, table, *rows):
        rows = rows or [self.new_row() for _ in range(self.rng.randint(1, 3))]
        for row in rows:
            self.put(table, row.id, row)
        return insert_statement(table, rows)

    def where(self, row):
        return ("id = %s", [row.id]) if self.rng.random() < 0.6 else ("code = %s", [row.code])

    def update(self, table, row):
        new = self.revised(row)._replace(account=self.rng.choice([row.account, self.rng.choice(ACCOUNTS)]))
        condition, parameters = self.where(row)
        self.put(table, row.id, new)
        return Statement(f"UPDATE {table} SET account = %s, amount = %s, note = %s, {DATA} = %s "
                         f"WHERE {condition}", [new.account, new.amount, new.note, new.data, *parameters], 1)

    def upsert(self, table, row):
        new = row._replace(amount=self.amount(), note=str(self.job.fresh()))
        self.put(table, row.id, new)
        if not self.job.session.is_mysql:
            how = {"tail": " ON CONFLICT(id) DO UPDATE SET amount = excluded.amount, note = excluded.note"}
        elif table == ENTRIES and self.rng.random() < 0.5:
            how = {"verb": "REPLACE"}
        else:
            how = {"tail": " ON DUPLICATE KEY UPDATE amount = VALUES(amount), note = VALUES(note)"}
        return insert_statement(table, [new], **how)._replace(changed=None)

    def delete(self, table, row):
        condition, parameters = self.where(row)
        self.put(table, row.id, None)
        return Statement(f"DELETE FROM {table} WHERE {condition}", parameters, 1)

    def any(self, table):
        rows = self.rows(table)
        if len(rows) <= self.rng.randrange(ROWS_MAX // 2):
            return self.insert(table)
        kinds = [self.delete] + [self.update, self.update, self.upsert] * (len(rows) <= ROWS_MAX)
        return self.rng.choice(kinds)(table, self.rng.choice(rows))
