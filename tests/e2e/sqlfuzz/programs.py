"""Cases of procedures, functions and triggers. The same few names serve as parameters, variables of nested
blocks, columns, aliases, cursors, conditions, labels and user variables.

Routines read src and t0, and call only those created before them. The writing procedures and the triggers
of t0 change audit and total. A write in a routine changes one row, because MySQL keeps the earlier rows of
one that fails in a trigger with a handler. Each loop counts its rounds in a variable that nothing else sets.
"""
import dataclasses
import random

from tree import Node, Step, clause, listing, optional, render

NAMES = ['a', 'b', 'k']
TYPES = ['INT'] * 5 + ['TINYINT', 'BIGINT', 'DECIMAL(9,1)']
NUMBERS = ['({} + 1)', '({} - {})', '({} + {})', '({} * 40)', '({} % 3)', 'COALESCE({}, {})',
           'NULLIF({}, {})']
TESTS = ['({} = {})', '({} < {})', '({} <> {})', '({} % 2 = 0)', '({} IS NULL)']
CONDITIONS = ['NOT FOUND', 'SQLEXCEPTION', 'SQLEXCEPTION', "SQLSTATE '45000'", "SQLSTATE '23000'", '1062',
              '1172']
EVENTS = [('INSERT', ['NEW.']), ('UPDATE', ['NEW.', 'OLD.']), ('DELETE', ['OLD.'])]
ROWS = '(1, 2, 3, 1), (2, 1, NULL, 1), (3, 5, 2, 2), (4, 3, 3, 4)'
TABLES = 't0 total (SELECT@a,@b)variables'


@dataclasses.dataclass(frozen=True)
class Scope:
    names: tuple = ()    # that can be read
    targets: tuple = ()  # that can be assigned
    jumps: tuple = ()    # LEAVE and ITERATE statements that are valid here
    cursors: tuple = ()
    signals: tuple = ("SIGNAL SQLSTATE '45000'", "SIGNAL SQLSTATE '02000'")
    returns: bool = False
    writes: bool = False
    depth: int = 0

    def plus(self, **more):
        return dataclasses.replace(self, **{key: getattr(self, key) + value for key, value in more.items()})

    def without(self, name):
        return dataclasses.replace(self, names=tuple(other for other in self.names if other != name))

    def declare(self, *names):
        return self.plus(names=names, targets=names)


def columns(*prefixes):
    return tuple(prefix + name for prefix in prefixes for name in NAMES)


class Programs:
    def __init__(self, seed):
        self.dice = random.Random(seed)
        self.pick = self.dice.choice
        self.routines = {}  # name: the modes of its parameters. f…: a function; w…: it writes.

    def chance(self, probability):
        return self.dice.random() < probability

    def some(self, least, most):
        return self.dice.sample(NAMES, self.dice.randint(least, most))

    def fill(self, templates, operand):
        template = self.pick(templates)
        return Node(template, tuple(operand() for _ in range(template.count('{}'))), 'expression')

    def leaf(self, s):
        return self.fill(s.names if s.names and self.chance(.75) else '12345', None)

    def number(self, s):
        return self.fill(NUMBERS, lambda: self.leaf(s)) if self.chance(.5) else self.leaf(s)

    def test(self, s):
        return self.fill(TESTS, lambda: self.leaf(s))

    def function(self, s, argument=None):
        names = [name for name in self.routines if name[0] == 'f']
        calls = [f"{name}({', '.join('{}' for _ in self.routines[name])})" for name in names]
        return self.fill(calls or ['{}'], argument or (lambda: self.leaf(s)))

    def query(self, s, width, endings, assigned=None):
        """MySQL may assign a variable before it evaluates the next item, so no item names `assigned`."""
        table = self.pick(NAMES)
        inner = s.plus(names=columns('', table + '.'))
        items = [clause('{} AS {}', self.number(inner.without(assigned)), name)
                 for name in self.some(width, width)]
        order = optional('{}, ', self.pick(NAMES)) if self.chance(.3) else ''
        return clause('SELECT {} FROM {} {}{} ORDER BY {}id{}', listing(items),
                      self.pick(['src', 'src', 't0']), table,
                      optional(' WHERE {}', self.test(inner)), order, self.pick(endings))

    def summary(self, s):
        """A query of one row, with names in its other clauses."""
        inner, name = s.plus(names=columns('', 'src.')), self.pick(NAMES)
        return self.pick([
            clause(f'SELECT COUNT(*) FROM (SELECT 1 FROM src GROUP BY {name}) {name}'),
            clause(f'SELECT SUM({{}}) AS {name} FROM src HAVING {name} > 3', self.leaf(inner)),
            clause(f'SELECT MAX({name} + d.{name}) FROM (SELECT {{}} AS {name} FROM src) d',
                   self.leaf(inner)),
            clause(f'WITH {name}({name}) AS (SELECT {{}}) SELECT {name}.{name} - {name} FROM {name}',
                   self.leaf(s)),
            clause('SELECT COUNT(*) + {} FROM src', self.leaf(s)),
            clause('SELECT COUNT(*) + SUM({}) % 5 FROM t0', self.pick(columns('t0.'))),
            clause(f'SELECT SUM({name}) FROM src JOIN src d USING ({name})'),
            clause('SELECT SUM(w.a) FROM w WHERE a > {}', self.leaf(s)),
            clause(f'SELECT {{}} AS {name} UNION SELECT 3 ORDER BY 1 LIMIT 1', self.leaf(s))])

    def value(self, s):
        if self.chance(.1):
            return Node('({})', (self.summary(s),), 'expression')
        if self.chance(.12):
            return Node('({})', (self.query(s, 1, [' LIMIT 1']),), 'expression')
        return self.function(s) if self.chance(.15) else self.number(s)

    def variable(self, s):
        return self.pick([name for name in s.targets if name in NAMES])

    def assignment(self, s, target):
        # drover's user variables do not keep the scale of a decimal in a trigger.
        return clause('{} = CAST({} AS SIGNED)' if target[0] == '@' else '{} = {}', target, self.value(s))

    def set(self, s):
        return clause('SET {}', listing(self.assignment(s, self.pick(s.targets)) for _ in self.some(1, 2)))

    def into(self, s):
        targets = [self.variable(s) for _ in self.some(1, 2)]
        query = self.query(s, len(targets), [' LIMIT 1'] * 5 + [''], targets[1:] and targets[0])
        return clause('{} INTO {}', query, ', '.join(targets))

    def call(self, s):
        names = [name for name in self.routines if name[0] in 'p' + 'w' * s.writes]
        if not names:
            return self.set(s)
        name = self.pick(names)
        return clause('CALL {}({})', name, listing(self.number(s) if mode == 'IN' else self.pick(s.targets)
                                                   for mode in self.routines[name]))

    def write(self, s):
        row = s.plus(names=columns('', 'total.'))
        key = clause('COALESCE(ROUND({}), 0) % 4', self.leaf(s))
        write = self.pick([
            clause('INSERT INTO audit (a, b) VALUES ({}, {})', self.value(s), self.leaf(s)),
            clause('INSERT INTO audit SET a = {}', self.number(s)),
            clause('INSERT INTO total (id, a) VALUES ({}, {})', key, self.leaf(s)),
            clause('INSERT INTO total (id) VALUES ({}) ON DUPLICATE KEY UPDATE b = {}', key,
                   self.number(row)),
            clause('UPDATE total SET {} = {} WHERE id = {}{}', self.pick(NAMES), self.number(row), key,
                   self.pick(['', ' LIMIT 1'])),
            clause('DELETE FROM total WHERE id = {}', key)])
        count = optional('; INSERT INTO audit (k) VALUES (ROW_COUNT())') if self.chance(.4) else ''
        return clause('{}{}', write, count)

    def escape(self, s):
        choices = [*s.jumps, *s.jumps, self.pick(s.signals)]
        choices += [clause('RETURN {}', self.value(s))] * s.returns
        return clause('IF {} THEN {}; END IF', self.test(s), self.pick(choices))

    def cursor(self, s):
        name = self.pick(s.cursors)
        return self.pick([f'FETCH {name} INTO {self.variable(s)}'] * 6 + [f'CLOSE {name}; OPEN {name}'])

    def branch(self, s):
        if self.chance(.6):
            return clause('IF {} THEN {}{}END IF', self.test(s), self.statements(s),
                          optional('ELSE {}', self.statements(s)))
        return clause('CASE {} WHEN {} THEN {}{}END CASE', self.number(s), self.leaf(s), self.statements(s),
                      optional('ELSE {}', self.statements(s)) if self.chance(.9) else '')

    def label(self, s):
        return self.pick([name for name in NAMES + [f'l{s.depth}'] if f'LEAVE {name}' not in s.jumps])

    def loop(self, s):
        label = self.label(s)
        body = self.statements(s.plus(names=('n',), jumps=(f'LEAVE {label}', f'ITERATE {label}')))
        head, tail = self.pick([('LOOP', 'END LOOP'), (clause('WHILE {} DO', self.test(s)), 'END WHILE'),
                                ('REPEAT', clause('UNTIL {} END REPEAT', self.test(s)))])
        return clause(f'BEGIN DECLARE n INT DEFAULT 0; {label}: {{}} SET n = n + 1; '
                      f'IF n > 3 THEN LEAVE {label}; END IF; {{}}{{}}; END', head, body, tail)

    def handler(self, s, condition):
        inner = dataclasses.replace(s, jumps=(), depth=s.depth + 1)
        first = listing(['GET DIAGNOSTICS CONDITION 1 @b = MYSQL_ERRNO; '] * (s.writes and self.chance(.3)))
        return clause('DECLARE {} HANDLER FOR {} BEGIN {}{}END; ',
                      self.pick(['CONTINUE', 'CONTINUE', 'EXIT']),
                      condition, first, self.statements(inner))

    def block(self, s):
        label = self.label(s)
        s = s.plus(jumps=(f'LEAVE {label}',))
        parts, conditions = [], list(CONDITIONS)
        for name in self.some(1, 2):
            default = optional(' DEFAULT {}', self.leaf(s.without(name))) if self.chance(.8) else ''
            parts.append(clause('DECLARE {} {}{}; ', name, self.pick(TYPES), default))
            s = s.declare(name)
        for name in self.some(1, 1) * self.chance(.15):
            parts.append(f"DECLARE {name} CONDITION FOR SQLSTATE '4500{s.depth + 1}'; ")
            s = s.plus(signals=(f'SIGNAL {name}',) * 2)
            conditions += [name] * 4
        cursors = tuple(self.some(1, 1) * self.chance(.25))
        parts += [clause('DECLARE {} CURSOR FOR {}; ', name, self.query(s, 1, [''])) for name in cursors]
        s = s.plus(cursors=cursors)
        chosen = dict.fromkeys(self.pick(conditions) for _ in range(self.pick([0, 0, 1, 2])))
        parts += [self.handler(s, condition) for condition in chosen]
        parts += [f'OPEN {name}; ' for name in cursors]
        last = clause('{} = {}', self.pick(s.targets[:3]), 'CAST(' + ' + 2 * '.join(
            f'COALESCE({name}, 7)' for name in NAMES if name in s.names) + ' AS SIGNED) % 50')
        return clause('{}: BEGIN {}{}{}END', label, listing(parts, ''), self.statements(s, 4),
                      optional('SET {}; ', last))

    def statements(self, s, most=2):
        kinds = [self.set, self.set, self.into, self.call, self.escape] + [self.write] * 4 * s.writes
        kinds += [self.cursor] * 2 * bool(s.cursors) + [self.branch, self.loop, self.block] * (s.depth < 2)
        return listing((clause('{}; ', self.pick(kinds)(s.plus(depth=1)))
                        for _ in range(self.dice.randint(1, most))), '')

    def routine(self, name):
        """Returns the steps that define it anew, with the parameter modes that its callers expect."""
        kind = 'FUNCTION' if name[0] == 'f' else 'PROCEDURE'
        modes = self.routines.get(name) or ['' if name[0] == 'f' else self.pick(['IN', 'OUT', 'INOUT'])
                                            for _ in self.some(1, 2)]
        known = self.routines | {name: modes}
        self.routines = dict(list(known.items())[:list(known).index(name)])
        names = self.some(len(modes), len(modes))
        parameters = ', '.join(f"{mode} {one} {'INT' if 'OUT' in mode else self.pick(TYPES)}"
                               for mode, one in zip(modes, names))
        s = Scope(returns=name[0] == 'f', writes=name[0] == 'w').declare(*names)
        body = self.block(s.declare('@a', '@b') if s.writes else s.plus(names=('@k',)))
        if s.returns:
            body = clause('RETURNS {} READS SQL DATA BEGIN {}RETURN {}; END', self.pick(TYPES),
                          optional('{}; ', body), self.value(s))
        self.routines = known
        return [Step('define', f'DROP {kind} IF EXISTS {name}'),
                Step('define', clause(f'CREATE {kind} {name}({parameters}) {{}}', body))]

    def trigger(self, number):
        time, (event, rows) = self.pick(['BEFORE', 'AFTER']), self.pick(EVENTS)
        s = Scope(columns(*rows), columns('NEW.') * (time == 'BEFORE' and event != 'DELETE'), writes=True)
        return Step('define', clause(f'CREATE TRIGGER g{number} {time} {event} ON t0 FOR EACH ROW {{}}',
                                     self.block(s.declare('@a', '@b'))))

    def read(self):
        row = Scope(columns(''))
        tree = self.pick([
            clause('SELECT id, {} FROM src WHERE id = {}', self.function(row), self.pick('1234')),
            clause('SELECT id, {} FROM src', self.function(row, lambda: self.function(row))),
            clause('SELECT id FROM src WHERE {} > 2', self.function(row, lambda: self.pick(NAMES))),
            clause('SELECT k, {} FROM src GROUP BY k',
                   self.function(row, lambda: self.pick(['k', 'SUM(a)']))),
            clause('SELECT {}', self.function(Scope())), 'SELECT * FROM v'])
        return Step('query', tree, prepared=self.chance(.2))

    def change(self):
        """A statement that fails assigns no user variables in drover, so each begins anew."""
        row, first = Scope(columns('')), self.dice.randrange(1, 30)
        value = self.function(row, lambda: self.pick(NAMES)) if self.chance(.3) else self.number(row)
        tree = self.pick([
            clause(f'INSERT INTO t0 VALUES ({first}, {{}}, 2, 3)', self.number(Scope())),
            clause(f'INSERT INTO t0 SELECT id + {first}, {{}}, b, k FROM src WHERE id < 3 ORDER BY id',
                   value),
            clause('UPDATE t0 SET {} = {} WHERE id % 4 = {}', self.pick(NAMES), value, self.pick('0123')),
            f'REPLACE INTO t0 VALUES ({first % 6}, 1, {first}, 3)',
            f'INSERT INTO t0 VALUES ({first % 6}, 1, 2, 3) ON DUPLICATE KEY UPDATE a = VALUES(b) + k',
            f'DELETE FROM t0 WHERE id > {first} ORDER BY id LIMIT 1',
            self.call(Scope(writes=True).declare('@a', '@b'))])
        yield Step('setup', f"SET @a = {self.pick('123')}, @b = {self.pick('123')}")
        yield Step('uncounted' if render(tree).startswith(('CALL', 'REPLACE')) else 'write', tree, TABLES)

    def steps(self):
        yield Step('setup', "SET sql_mode = 'STRICT_TRANS_TABLES,ONLY_FULL_GROUP_BY'")
        yield Step('define', 'CREATE TABLE audit (a INT, b INT, k INT)')
        for table in 'src', 't0', 'total':
            yield Step('define', f'CREATE TABLE {table} (id INT PRIMARY KEY, a INT, b INT, k INT)')
        for table in 'src', 't0':
            yield Step('write', f'INSERT INTO {table} VALUES {ROWS}')
        yield Step('define', 'CREATE VIEW w AS SELECT b + k AS a FROM src')
        for name in 'f0', 'p0', 'f1', 'w0', 'w1':
            yield from self.routine(name)
        yield Step('define',
                   clause('CREATE VIEW v AS SELECT id, {} AS a FROM src', self.function(Scope(columns('')))))
        yield from map(self.trigger, range(3))
        for _ in range(3):
            yield Step('setup', self.pick(['BEGIN', 'COMMIT']))
            for _ in range(6):
                yield self.read()
                yield from self.change()
            yield from self.routine(self.pick(list(self.routines)))
