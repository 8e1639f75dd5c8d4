"""The rules of docs/applications/offline-writes.md, written from the manual and without any I/O.

One client makes all transactions, one after the other, so a transaction's number is also its time.
Rows are dictionaries that are replaced and never modified.
"""
from collections import Counter, namedtuple
from copy import copy, deepcopy
from dataclasses import dataclass, field, replace

from schema import ADD, DROPPED, LAST, NO_VALUE, POLICY, REJECT, TABLES, TIME, Schema, convert

Write = namedtuple("Write", "position number")  # its place in the cluster's order, and its transaction
EXISTENCE = "(existence)"  # in place of a column: the row itself


@dataclass
class Change:
    table: str
    key: object  # None until it has been generated
    before: dict
    after: dict
    replaces: bool = False
    columns: list = None  # those that it changes
    assigned: list = ()  # by the SQL of an update

    def __post_init__(self):
        if self.columns is None:
            self.columns = [column for column in TABLES[self.table].columns
                            if not self.updates or self.replaces or self.before[column] != self.after[column]]

    @property
    def updates(self):
        return bool(self.before and self.after)

    def policy(self, column):
        sells = self.updates and "stock" in self.columns
        return LAST if column == "sold" and not sells else POLICY[column]

    @property
    def confirmed(self):
        """The columns that it assigns without changing them, unless it saves the whole row."""
        columns = [column for column in TABLES[self.table].columns if self.policy(column) != TIME]
        saves = set(columns) <= set(self.assigned) and set(columns) & set(self.columns)
        return [column for column in columns if column in self.assigned and column not in self.columns
                and POLICY[column] != ADD and not saves]

    @property
    def row(self):
        return self.table, self.key

    @property
    def parent(self):
        """The row that it makes a reference to."""
        if self.after and "item" in self.columns:
            return TABLES[self.table].parent, self.after["item"]


@dataclass
class Transaction:
    number: int
    changes: list
    retypes: int  # how many of them its schema had
    request: str = None  # with `results`, only if it was sent with an idempotency key
    results: list = None
    forwarded: bool = False


@dataclass
class Conflict:
    loser: str
    reasons: set  # any one of them may be listed
    lost: Transaction  # what RETRY does
    moved_from: int = None  # the key that the cluster had generated; RETRY only gives that back


@dataclass
class Site:
    """What the clients of a node see."""
    rows: dict = field(default_factory=lambda: {table: {} for table in TABLES})
    schema: Schema = field(default_factory=Schema)
    position: int = 0
    queue: list = field(default_factory=list)

    def view(self):
        return Site({table: dict(rows) for table, rows in self.rows.items()}, deepcopy(self.schema),
                    self.position, list(self.queue))

    def get(self, table, key):
        return self.rows[table].get(key)

    def put(self, table, key, row):
        if row:
            self.rows[table][key] = row
        else:
            self.rows[table].pop(key, None)

    def children(self, table, key):
        return [child for child, row in self.rows.get(TABLES[table].child, {}).items() if row["item"] == key]

    def violates(self, changes):
        """Whether the changes, each to another row, would break a constraint."""
        old = [(change.row, self.get(*change.row)) for change in changes]
        if any(row and not change.before for change, (_, row) in zip(changes, old)):
            return True
        for change in changes:
            self.put(*change.row, change.after)
        broken = any(map(self.is_invalid, changes))
        for where, row in old:
            self.put(*where, row)
        return broken

    def is_invalid(self, change):
        row = change.after
        if not row:
            return self.children(*change.row)
        if "code" in change.columns and row["code"] is not None:
            if [other["code"] for other in self.rows[change.table].values()].count(row["code"]) > 1:
                return True
        return row.get("stock", 0) < 0 or change.parent and not self.get(*change.parent)


class Namespace(Site):
    """The cluster's state."""

    def __init__(self):
        super().__init__()
        self.writes = {}  # by (table, key, column): those that make up its value
        self.journal = Counter()  # the transactions that are in the data
        self.merged = set()
        self.executed = {}  # by number: what a forwarded request did here
        self.cancelled = set()  # those that a lookup has reported as not done
        self.conflicts = {}  # by id
        self.truncated = {}  # by table: the position
        self.restored = -1  # the position of the last restore
        self.sales = {}  # by a time in `sold`: the transaction that has read it from the clock
        self.born = {}  # by row: the write at the cluster that has inserted it since then

    def backup(self):
        saved = Namespace()
        vars(saved).update(vars(self.view()))
        for part in ("journal", "merged", "executed", "conflicts"):
            setattr(saved, part, copy(getattr(self, part)))
        return saved

    def restore(self, saved):
        vars(self).update(vars(saved.backup()), position=self.position + 1, restored=self.position + 1,
                          sales=self.sales)

    def commit(self, number, changes, merges=False):
        self.position += 1
        write = Write(self.position, number)
        for change in changes:
            self.put(*change.row, change.after)
            if not change.before:
                self.born[change.row] = None if merges else write
            if not change.after:
                self.writes[(*change.row, EXISTENCE)] = [write]
            for column in change.columns + ["id"] * (change.replaces or not change.updates):
                cell = (*change.row, column)
                earlier = self.writes.pop(cell, [])
                if change.updates and POLICY.get(column) == ADD:
                    self.writes[cell] = earlier + [write]
                elif change.before or not TABLES[change.table].integer_key:  # else it is another row
                    self.writes[cell] = [write]

    def truncate(self, number, table):
        self.commit(number, [Change(table, key, row, None) for key, row in self.rows[table].items()])
        self.truncated[table] = self.position

    def retype(self, table, column, new_type):
        self.schema.retypes.append((table, column, new_type))
        for key, row in self.rows[table].items():
            value = None if new_type == DROPPED else convert(row[column], new_type)
            self.rows[table][key] = {**row, column: value}
            if new_type == DROPPED:
                self.writes.pop((table, key, column), None)

    def has_dropped(self, transaction, table, column):
        return (table, column, DROPPED) in self.schema.retypes[transaction.retypes:]

    def converted(self, transaction):
        """Its changes in the current types."""
        changes = []
        for change in transaction.changes:
            for table, column, new_type in self.schema.retypes[transaction.retypes:]:
                if table == change.table:
                    before, after = (row and {**row, column: convert(row[column], new_type)}
                                     for row in (change.before, change.after))
                    if before and after and before[column] == NO_VALUE:
                        after[column] = NO_VALUE
                    stays = before and after and before[column] == after[column] != NO_VALUE  # by rounding
                    change = replace(change, before=before, after=after,
                                     columns=[c for c in change.columns if c != column or not stays])
            changes.append(change)
        return changes

    def effect(self, change, columns):
        """The change as made to the current row, or None if there is nothing to change."""
        current = self.get(*change.row)
        if not change.before:
            return change
        if not current or not change.after:
            return current and Change(*change.row, current, None)
        row = dict(current)
        for column in columns:
            row[column] = change.after[column]
            if POLICY[column] == ADD:
                row[column] += current[column] - change.before[column]
        return Change(*change.row, current, row, columns=columns)

    def retry(self, conflict, corrections):
        """The changes that RETRY makes, or None if it must fail. `corrections` are by (table, column)."""
        effects, changes = [], self.converted(conflict.lost)
        if conflict.moved_from:
            table, key = changes[0].row
            if not (row := self.get(table, key)):
                return None
            changes = [Change(table, key, row, None), Change(table, conflict.moved_from, None, row)]
        for change in changes:
            confirmed = change.confirmed
            for (table, column), value in corrections.items():
                if table == change.table and change.after:
                    change = replace(change, after={**change.after, column: value},
                                     columns=list({*change.columns, column}))
            if is_unconvertible(change) or change.updates and not self.get(*change.row):
                return None
            if effect := self.effect(change, list({*change.columns, *confirmed})):
                effects.append(replace(effect, columns=None))
        return None if "executed" in conflict.reasons or self.violates(effects) else effects


def is_unconvertible(change):
    return change.after and any(change.after[column] == NO_VALUE for column in change.columns)


class Merge:
    """The merge of one replica's queue."""

    def __init__(self, namespace, replica, listed_sales):
        self.namespace, self.base = namespace, replica.position
        self.listed_sales = listed_sales  # the times that the product says have overwritten a value
        self.queue = [each for each in replica.queue if each.number not in namespace.merged]
        self.own = {transaction.number for transaction in self.queue}
        self.lost = set()  # (table, key, column)
        self.inserted = set()  # (table, key)

    def next(self, transaction, listed):
        """Merges a transaction, and returns its conflicts.

        `listed` is the reason for which the product has not applied it. It only counts where the manual
        leaves the choice to the product.
        """
        namespace = self.namespace
        namespace.merged.add(transaction.number)
        if listed == "unknown" and transaction.forwarded and namespace.restored > self.base:
            return self.lose(transaction, {listed})
        if transaction.number in namespace.cancelled:
            return self.lose(transaction, {"cancelled"})
        if transaction.number in namespace.executed:
            return self.reconcile(transaction, namespace.converted(transaction))
        return self.decide(transaction, namespace.converted(transaction))

    def lose(self, transaction, reasons):
        self.lost.update((*change.row, column) for change in self.namespace.converted(transaction)
                         for column in (change.columns if change.updates else [EXISTENCE])
                         if not self.namespace.has_dropped(transaction, change.table, column))
        return [Conflict("offline", reasons, transaction)]

    def overwrite(self, number, changes):
        retypes = len(self.namespace.schema.retypes)
        return [Conflict("cluster", {"overwritten"}, Transaction(number, [one], retypes)) for one in changes]

    def concurrent(self, row, column):
        """The time of the latest write that the replica did not have, or 0."""
        return max((write.number for write in self.namespace.writes.get((*row, column), ())
                    if write.position > self.base and write.number not in self.own), default=0)

    def is_deleted(self, row):
        table, _ = row
        is_another = TABLES[table].integer_key and (self.concurrent(row, EXISTENCE)
                                                    or self.namespace.truncated.get(table, 0) > self.base)
        return not self.namespace.get(*row) or is_another and row not in self.inserted

    def is_orphan(self, change):
        born = self.namespace.restored > self.base and self.namespace.born.get(change.parent)
        return self.is_deleted(change.parent) or born and born.number not in self.own

    def commit(self, number, changes):
        self.namespace.commit(number, changes, merges=True)
        self.inserted.update(change.row for change in changes if not change.before)

    def depends(self, change):
        free = (ADD, TIME) if change.updates else (TIME,)
        columns = [column for column in change.columns + change.confirmed
                   if change.before and POLICY[column] not in free]
        return (any((*change.row, column) in self.lost for column in columns + [EXISTENCE])
                or change.parent and (*change.parent, EXISTENCE) in self.lost)

    def decide(self, transaction, changes):
        namespace, number = self.namespace, transaction.number
        reasons = {"schema"} if any(map(is_unconvertible, changes)) else set()
        effects, overwritten = [], []
        for change in changes:
            if self.depends(change):
                reasons.add("dependent")
                continue
            if change.parent and self.is_orphan(change):
                reasons.add("deleted")
            if change.before and self.is_deleted(change.row):
                if change.after or TABLES[change.table].rejects:
                    reasons.add("deleted")
                continue
            written, beaten = self.compare(change, transaction, reasons) if change.before else ([], [])
            if effect := namespace.effect(change, written):
                effects.append(effect)
            if beaten:
                differing = effect.after and [c for c in beaten if effect.before[c] != effect.after[c]]
                overwritten.append(Change(*change.row, effect.after, effect.before, columns=differing))
        if namespace.violates(effects):
            reasons.add("constraint")
        if reasons:
            return self.lose(transaction, reasons)
        self.commit(number, effects)
        namespace.journal[number] += 1
        return self.overwrite(number, overwritten)

    def compare(self, change, transaction, reasons):
        """Adds the reasons why an update or delete loses.

        Returns the columns that it writes, and those in which it beats another write.
        """
        table, current = TABLES[change.table], self.namespace.get(*change.row)
        time, written, beaten = transaction.number, [], []
        for column in table.columns:
            other, policy = self.concurrent(change.row, column), change.policy(column)
            adds = policy == ADD and change.updates
            confirms = column in change.confirmed and other < time
            writes = column in change.columns or confirms and change.after[column] != current[column]
            if writes and (adds or other < time) or confirms and policy == LAST and not table.rejects:
                written.append(column)
            if column == "sold" and policy == TIME and column in written and self.replaces_date(change):
                beaten.append(column)
            if adds or policy == TIME:
                continue
            if not other:
                is_ignored = (change.after and change.before[column] == NO_VALUE
                              or self.namespace.has_dropped(transaction, change.table, column))
                differs = change.before[column] != current[column] and not is_ignored
                cell = (*change.row, column)
                history = self.namespace.writes.get(cell)
                if differs and policy == ADD and history and history[-1].number in self.own:
                    beaten.append(column)  # the latest addition is its own, and gives the sum a time
                elif differs and cell not in self.lost:
                    reasons.add("changed")
            elif not writes and not table.rejects:
                continue
            elif policy == REJECT or table.rejects:
                reasons.add("changed")
            elif other < time or change.after and change.after[column] == current[column]:
                beaten.append(column)
            else:
                reasons.add("overwritten")
        if not change.after and self.concurrent(change.row, "id"):
            beaten.append("id")
        return written, beaten

    def replaces_date(self, change):
        """Whether the time of a sale replaces a value that is not the time of another write."""
        namespace = self.namespace
        value, other = namespace.get(*change.row)["sold"], self.concurrent(change.row, "sold")
        if not other and value == change.before["sold"]:
            return False
        if other and (value is None or namespace.sales[value] == other):
            return value is None
        return change.after["sold"] in self.listed_sales  # it depends on clocks, which the model lacks

    def reconcile(self, transaction, told):
        """The cluster has executed it, but the client got the replica's response."""
        namespace = self.namespace
        done = namespace.executed[transaction.number]
        moved = [(a, b) for a, b in zip(done, told) if a.key != b.key]
        moves = [Change(*a.row, a.after, None) for a, _ in moved] + [b for _, b in moved]
        changed = any(self.concurrent(a.row, column) for a, _ in moved for column in a.columns)
        deleted = any(self.concurrent(a.row, EXISTENCE) > transaction.number for a, _ in moved)
        if len(done) != len(told) or changed or deleted or namespace.violates(moves):
            return self.lose(transaction, {"executed"})
        self.commit(transaction.number, moves)
        for _, change in moved:  # a copy of the replica finds the whole row written by another
            for column in change.columns + ["id"]:
                namespace.writes[(*change.row, column)] = [Write(namespace.position, transaction.number)]
        return [replace(conflict, moved_from=a.key)
                for a, b in moved for conflict in self.overwrite(transaction.number, [b])]
