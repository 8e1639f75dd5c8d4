"""What each isolation level allows, given the results so far.

The model decides which rows a statement sees; MariaDB computes the result and the changes from those
rows. A state maps (table, id) to a row, and a set of changes maps it to a row or None. Waits and 1213
have two bounds: where they are required, and where they are allowed.
"""
from collections import namedtuple

from generate import COLUMNS, Row, inserts
from session import require

WAIT, CONFLICT, DUPLICATE = 'error 1205', 'error 1213', 'error 1062'
VIOLATIONS = {DUPLICATE, 'error 1451', 'error 1452'}

# own: the transaction's earlier changes; found: the matching rows; written: old and new versions of rows.
Run = namedtuple('Run', 'statement own result changes found written')


def same(a, b):
    """A statement that violates two constraints may report either."""
    return a == b or {a, b} <= VIOLATIONS


def keys(rows):
    return {row[:2] for row in rows}


class Transaction:
    def __init__(self, level):
        self.level = level
        self.snapshot = self.savepoint = None
        self.changed = set()  # keys that others have committed since the snapshot
        self.overtaken = False  # others have committed since its first statement
        self.keys_moved = False  # and have deleted rows or changed keys
        self.read = set()  # keys that plain reads have shown, and no locking read since
        self.reads, self.history = [], []  # the runs of plain reads, and of other statements
        self.own, self.locks, self.runs = {}, frozenset(), ()  # what a rollback to a savepoint restores

    def protects(self, run):
        """Must the statement still have the same outcome at COMMIT?"""
        locking = run.statement.kind in ('share', 'lock', 'copy') and run.result not in VIOLATIONS
        return self.level == 'SER' or self.level != 'RC' and locking


class Model:
    def __init__(self, shape, rows, scratch, counts, innodb):
        self.shape, self.scratch, self.counts, self.innodb = shape, scratch, counts, innodb
        self.committed = {row[:2]: row for row in rows}
        self.open = {}

    def unique(self, rows):
        return {('unique', r.u) for r in rows if self.shape.unique and r and r.table == 'p' and r.u}

    def parents(self, rows):
        return {('parent', r.u) for r in rows if self.shape.foreign and r and r.table == 'c' and r.u}

    def hidden(self, state, own):
        """The rows of a snapshot whose unique value the transaction has given to another row."""
        taken = self.unique(own.values())
        return {key: None for key, row in state.items() if key not in own and self.unique([row]) & taken}

    def ever_hidden(self, tx):
        """Such a row does not return when its value is free again (known_faults.t)."""
        versions = [*(run.own for run in tx.runs), tx.own]
        return {key: None for own in versions for key in self.hidden(tx.snapshot, own) if key not in tx.own}

    def overlay(self, state, own):
        return {key: row for key, row in (state | self.hidden(state, own) | own).items() if row}

    def evaluate(self, statement, state, own):
        before = after = self.overlay(state, own)
        self.scratch.must('BEGIN', *(f'SET STATEMENT foreign_key_checks = 0 FOR {sql}'
                                     for sql in inserts(before.values())))
        result = self.scratch.run(statement.sql)
        require(result in VIOLATIONS or not result.startswith('error'), f'MariaDB gives {result}')
        if result.startswith('ok'):
            rows = self.scratch.must(f"SELECT 'p', {COLUMNS} FROM p UNION ALL SELECT 'c', {COLUMNS} FROM c")
            after = {row[:2]: Row(*row) for row in rows}
        self.scratch.must('ROLLBACK')
        written = set(before.values()) ^ set(after.values())
        changes = {key: after.get(key) for key in sorted(keys(written))}
        return Run(statement, own, result, changes, set(statement.rows(before)), written)

    def differs(self, run, state):
        again = self.evaluate(run.statement, state, run.own)
        return not same(again.result, run.result) or again.changes != run.changes

    def duplicate(self, run):
        """The row, or else the unique value, that has kept an INSERT from inserting its first row."""
        s = run.statement
        skipped = s.kind == 'ignore' and not run.changes and not (s.table == 'c' and self.shape.foreign)
        if not (skipped or s.kind == 'insert' and run.result == DUPLICATE) or not self.shape.keys[s.table]:
            return set()
        return keys(row for row in run.found if row.id == s.writes[0]) or self.unique(run.found)

    def locks(self, run):
        """The locks that a statement must take, as (name, exclusive)."""
        if run.statement.kind in ('share', 'lock'):
            exclusive = run.statement.kind == 'lock'
            parents = {('children', id) for table, id in keys(run.found) if table == 'p' and exclusive}
            return {(name, exclusive) for name in keys(run.found) | parents}
        new = run.written & set(run.changes.values())
        old = run.written - new
        exclusive = keys(run.written) | (self.unique(old) ^ self.unique(new))
        exclusive |= {('parent', id) for table, id in keys(old) ^ keys(new) if table == 'p'}
        parents = self.parents(new) - self.parents(old)
        shared = parents | {('children', id) for _, id in parents} | self.duplicate(run)
        return {(name, True) for name in exclusive} | {(name, False) for name in shared}

    def must_wait(self, run, holder):
        if run.result == DUPLICATE and run.statement.kind == 'insert':
            if self.evaluate(run.statement, self.committed, holder.own | run.own).result not in VIOLATIONS:
                return True
        if run.statement.kind == 'change' and run.result not in VIOLATIONS and not self.innodb:
            if any(row and run.statement.matches(row) for row in holder.own.values()):
                return True
        return any((name, True) in holder.locks or exclusive and (name, False) in holder.locks
                   for name, exclusive in self.locks(run))

    def may_wait(self, run, level, holder):
        def rejected(r):  # the rows that it tried to write are unknown
            return r.result in VIOLATIONS or r.statement.kind == 'ignore' and not r.changes

        def names(r):
            rows = r.found | r.written
            return keys(rows) | self.unique(r.written) | {('p', id) for _, id in self.parents(r.written)}

        def covers(r, rows):
            return any(r.statement.matches(row) or r.statement.form == 'join' for row in rows)

        def chose(r):  # an upsert that has updated a row depends on the absence of rows with its other key
            return ('DUPLICATE' in r.statement.sql and r.result != 'ok 1'
                    and self.shape.unique and r.statement.table == 'p')

        def caused(held):  # the run uses a row or key that may have caused the rejection
            values = {*held.statement.writes, *(value for row in held.found for value in row[1:3])} - {None}
            return rejected(run) or any(values & {row.id, row.u} for row in run.found | run.written)

        def conflicts(held):
            if holder.level == 'SER' and (rejected(held) or chose(held)) or level == 'SER' and chose(run):
                return True
            if rejected(held) and caused(held):
                return True
            if held.result in VIOLATIONS or run.statement.kind == held.statement.kind == 'share':
                return False
            return (rejected(run) or names(run) & names(held) or covers(run, held.written)
                    or holder.protects(held) and covers(held, run.written))
        return self.innodb or any(map(conflicts, holder.history))

    def must_fail(self, tx, run):
        """Is this a lost update?"""
        relocked = keys(row for r in tx.history if r.statement.kind in ('share', 'lock') for row in r.found)
        lost = (run.changes.keys() & tx.changed & self.committed.keys()) - tx.own.keys() - relocked
        return tx.level == 'RR' and any(lost & (keys(read.found) - read.own.keys())
                                        and self.differs(read, self.committed) for read in tx.reads)

    def may_fail(self, tx, run):
        if tx.level == 'SER':
            return tx.overtaken
        if tx.level != 'RR' or run.statement.kind in ('share', 'lock'):
            return False
        rows = self.committed.values() if run.result in VIOLATIONS else run.written

        def in_doubt(row, read):
            # A lookup saw the row's absence, or a row whose key may have passed to another since.
            if read.statement.form == 'point' and not (read.found and tx.keys_moved):
                return not read.found and read.statement.matches(row)
            return ((row.table == read.statement.table or read.statement.form == 'join')
                    and self.differs(read, self.committed))
        return any(row[:2] in tx.read or any(in_doubt(row, read) for read in tx.reads)
                   for row in rows if row[:2] in tx.changed and row[:2] not in tx.own)

    def plain_read(self, tx, statement, got):
        if got == CONFLICT and tx.level == 'SER' and tx.history and tx.overtaken:
            return
        if tx.snapshot is None or tx.level == 'RC':
            tx.snapshot, tx.changed = self.committed, set()
        run = self.evaluate(statement, tx.snapshot | self.ever_hidden(tx), tx.own)
        require(got == run.result, f'expected {run.result}')
        tx.reads.append(run)
        tx.read |= keys(run.found)
        self.counts['reads of an old snapshot with own writes'] += bool(tx.changed and tx.own)

    def write_or_lock(self, tx, statement, got):
        run = self.evaluate(statement, self.committed, tx.own)
        others = {name: other for name, other in self.open.items() if other is not tx}
        if got == WAIT:
            require(any(self.may_wait(run, tx.level, other) for other in others.values()),
                    'no reason to wait')
        elif got == CONFLICT:
            require(self.may_fail(tx, run), f'no reason for 1213; expected {run.result} or a wait')
        else:
            for name, other in others.items():
                require(not self.must_wait(run, other), f'expected a wait for {name}')
            require(same(got, run.result), f'expected {run.result}')
            require(not self.must_fail(tx, run), 'lost update; expected 1213')
            tx.own, tx.locks, tx.runs = tx.own | run.changes, tx.locks | self.locks(run), (*tx.runs, run)
            tx.history.append(run)
            if statement.kind in ('share', 'lock') and statement.form != 'aggregate':
                tx.read -= keys(run.found)

    def validate(self, tx, got):
        """Checks the result of COMMIT by replaying the protected statements on the latest rows."""
        if got == CONFLICT:
            require(tx.overtaken and any(map(tx.protects, tx.history)), 'no reason for 1213')
            return
        runs = list(filter(tx.protects, [*tx.reads, *tx.runs]))
        self.counts['statements replayed at COMMIT'] += len(runs)
        if tx.level == 'SER' and tx.reads and not tx.own:
            if not any(self.differs(run, tx.snapshot) for run in tx.runs):
                return  # its place in the serial order is that of its snapshot
        for run in runs:
            require(not self.differs(run, self.committed), f'committed, but outdated: {run.statement.sql}')

    def publish(self, tx):
        self.committed = self.overlay(self.committed, tx.own)
        for other in self.open.values():
            other.changed |= tx.own.keys()
            other.overtaken |= bool(tx.own and (other.reads or other.history))
            other.keys_moved |= any(word in run.statement.sql for run in tx.runs if run.changes
                                    for word in ('DELETE', 'REPLACE', 'SET u', 'SET id'))

    def step(self, name, level, statement, got):
        """Raises Failure unless the session may get this result."""
        tx, sql = self.open.get(name) or Transaction(level), statement.sql
        if statement.kind == 'read':
            self.plain_read(tx, statement, got)
        elif statement.kind != 'control':
            self.write_or_lock(tx, statement, got)
        else:
            require(got == 'ok 0' or (sql, got) == ('COMMIT', CONFLICT), 'expected success')
        if sql == 'BEGIN':
            self.open[name] = tx
        elif sql == 'SAVEPOINT s':
            tx.savepoint = tx.own, tx.locks, tx.runs
        elif sql == 'ROLLBACK TO s':
            tx.own, tx.locks, tx.runs = tx.savepoint
        elif sql == 'COMMIT':
            self.validate(self.open.pop(name), got)
        if got == CONFLICT or sql == 'ROLLBACK':
            self.open.pop(name, None)
        elif name not in self.open:
            self.publish(tx)
