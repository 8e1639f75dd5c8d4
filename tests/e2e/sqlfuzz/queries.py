"""Random queries whose results SQL defines completely.

Sorting ends with the primary key. Groups are identified by their smallest id, because either of two equal
strings may represent a group.
"""
import re

from expressions import Expressions, rules
from tree import Step, clause, listing, optional, render

AGGREGATES = rules('''COUNT(<a>); SUM(<X>); SUM(<X> * <I>); SUM(<f>); AVG(<X>);
    SUM(CAST(<x> AS DECIMAL(50,6))); MIN(<n>); MAX(<n>); MAX(<w>); MIN(<t>); BIT_OR(<i>); SUM(<p>); MIN(<j>);
    AVG(<f>); MAX(<t>); BIT_XOR(<i>); ROUND(STD(<I> % 1000), 6)''')
GROUP_ONLY = rules('''COUNT(DISTINCT <=>); COUNT(DISTINCT <=>, <i>); SUM(DISTINCT <x>); (SUM(<X>) / COUNT(*));
    ROUND(AVG(<X>), 2); (MIN(<s>) = MAX(<s>)); GROUP_CONCAT(<a> ORDER BY a.id);
    GROUP_CONCAT(a.id ORDER BY IFNULL(<s>, ''), IFNULL(<x>, 0), a.id)''')
WINDOW_ONLY = rules('''ROW_NUMBER(); NTILE(3); LAG(<a>); LEAD(<=>, 1, <=>); FIRST_VALUE(<a>); LAST_VALUE(<a>);
    NTH_VALUE(<a>, 2); CUME_DIST()''')
FRAMES = ['', '', ' ROWS 2 PRECEDING', ' ROWS BETWEEN 1 FOLLOWING AND 2 FOLLOWING', ' RANGE 3 PRECEDING']
SELECT = 'SELECT /*+ NO_BNL() */ '  # MySQL's hash join cuts a decimal to the other side's range


class Query:
    """Makes one query on two tables, which it calls a and b."""

    def __init__(self, dice, tables):
        self.dice = dice
        names = [dice.choice(list(tables)) for _ in 'ab']
        self.first, self.second = f'{names[0]} a', f'{names[1]} b'
        a, b = ({f'{alias}.{column}': t for column, t in tables[name].items()}
                for alias, name in zip('ab', names))
        self.a, self.b, self.both = (Expressions(dice, columns) for columns in (a, b, a | b))

    def where(self, scope):
        return optional(' WHERE {}', scope.make('p', 1)) if self.dice.random() < .4 else ''

    def pair(self):
        """Comparable expressions on a and on b."""
        kind = self.a.columns[self.a.column()].kind
        kind = 'n' if kind in 'idf' and self.dice.random() < .3 else kind
        return (scope.make(kind, self.dice.choice([0, 0, 1])) for scope in (self.a, self.b))

    def key(self):
        if self.dice.random() < .6:
            return self.a.column()
        # A constant would be taken for the position of a column.
        return clause('IF(a.id > 0, {}, NULL)', self.a.make('=', 1))

    def project(self):
        return 'query', clause('SELECT a.id, {} FROM {}', self.a.any(self.dice.choice([1, 2, 3])), self.first)

    def filter(self):
        predicate = self.a.make('p', self.dice.choice([0, 1, 2]))
        return 'partition', clause('SELECT a.id FROM {} WHERE {}', self.first, predicate)

    def sort(self):
        return 'sorted', clause('SELECT a.id FROM {}{} ORDER BY {}{}, a.id{}', self.first, self.where(self.a),
                                self.key(), self.dice.choice(['', ' DESC']),
                                optional(self.dice.choice(['', ' LIMIT 3', ' LIMIT 2, 4'])))

    def group(self):
        aggregate = self.a.expand(self.dice.choice(AGGREGATES + GROUP_ONLY), self.dice.choice([0, 1]))
        keys = optional(' GROUP BY {}', self.key()) if self.dice.random() < .6 else ''
        return 'query', clause('SELECT MIN(a.id), COUNT(*){} FROM {}{}{}',
                               optional(', ' + aggregate.template, *aggregate.children), self.first,
                               self.where(self.a), keys)

    def join(self):
        left, right = self.pair()
        while ' / ' in render(left) + render(right):  # whether MySQL rounds a quotient depends on its plan
            left, right = self.pair()
        return 'partition', clause(SELECT + 'a.id, b.id FROM {} {} {} ON {} {} {} WHERE {}', self.first,
                                   self.dice.choice(['JOIN', 'LEFT JOIN', 'RIGHT JOIN']), self.second, left,
                                   self.dice.choice('===<'), right, self.both.make('p', 1))

    def subquery(self):
        left, right = self.pair()
        test = self.dice.choice(rules('''{} IN (SELECT {} FROM {}{}); {} NOT IN (SELECT {} FROM {}{});
            {} > ANY (SELECT {} FROM {}{}); {} <= ALL (SELECT {} FROM {}{});
            {} = (SELECT MAX({}) FROM {}{}); {} >= (SELECT {} FROM {}{} ORDER BY b.id LIMIT 1)'''))
        return 'partition', clause(SELECT + 'a.id FROM {} WHERE {}', self.first,
                                   clause(test, left, right, self.second, self.where(self.both)))

    def compound(self):
        self.a.mixed = self.b.mixed = True
        left, right = self.pair()
        if self.dice.random() < .5:
            return 'sorted', clause('SELECT a.id, {} FROM {} UNION ALL SELECT -b.id, {} FROM {} '
                                    'ORDER BY 2, 1', left, self.first, right, self.second)
        if self.dice.random() < .5:
            return 'query', clause('SELECT COUNT(*) FROM (SELECT {} v FROM {} UNION SELECT {} FROM {}) d',
                                   left, self.first, right, self.second)
        # Both sides have one type, since MySQL would truncate the right one to the type of the left.
        return 'query', clause('SELECT COUNT(*) FROM (SELECT {0} FROM {1} {2} SELECT {0} FROM {1}{3}) d',
                               self.a.column('idfbwty'), self.first,
                               self.dice.choice(['INTERSECT', 'EXCEPT']), self.where(self.a))

    def derived(self):
        column = self.a.columns[self.a.column()]
        outer = Expressions(self.dice, {'d.v': column})
        return 'query', clause('WITH d AS (SELECT a.id, {} v FROM {}{}) SELECT d.id, {} FROM d',
                               self.a.make(column.kind, 1), self.first,
                               optional(self.dice.choice(['', ' LIMIT 99'])),
                               outer.make(self.dice.choice([column.kind, 'p']), 1))

    def window(self):
        if self.dice.random() < .3:
            return 'query', clause('SELECT a.id, RANK() OVER (ORDER BY {}) FROM {}', self.key(), self.first)
        call = self.a.expand(self.dice.choice(AGGREGATES + WINDOW_ONLY), 0)
        return 'query', clause('SELECT a.id, {} OVER ({}ORDER BY a.id{}) FROM {}', call,
                               listing([clause('PARTITION BY {} ', self.key())] * self.dice.randrange(2)),
                               optional(self.dice.choice(FRAMES)), self.first)

    def nested(self):
        """A subquery, or a condition on groups, in another place than WHERE."""
        form = self.dice.choice(rules('''
            SELECT a.id, (SELECT {aggregate} FROM {b} WHERE {both}) FROM {a};
            SELECT a.id, EXISTS (SELECT 1 FROM {b} WHERE {both}) FROM {a};
            SELECT a.id, d.v FROM {a}, LATERAL (SELECT {aggregate} v FROM {b} WHERE {both}) d;
            SELECT a.id, d.v FROM {a} LEFT JOIN (SELECT b.id, {value} v FROM {b}) d ON d.id = a.id + 3;
            SELECT a.id, {aggregate} FROM {a} LEFT JOIN {b} ON {both} GROUP BY a.id HAVING COUNT(b.id) < 5;
            SELECT COUNT(*) FROM (SELECT DISTINCT {value}, b.id % 2 FROM {b}) d'''))
        self.b.mixed = True
        parts = {'a': self.first, 'b': self.second, 'both': self.both.make('p', 1), 'value': self.b.any(1),
                 'aggregate': self.b.expand(self.dice.choice(AGGREGATES), 0)}
        return 'query', clause(re.sub(r'{\w+}', '{}', form), *map(parts.get, re.findall(r'{(\w+)}', form)))

    def names(self):
        """An alias that is also the name of a column, or is used in another clause."""
        column = self.a.column('id')[2:]
        column = 'id' if self.a.columns[f'a.{column}'].sql.startswith('BIT') else column
        text = self.dice.choice(rules('''
            SELECT a.id, -{c} AS {n} FROM {a} ORDER BY {n}, a.id;
            SELECT a.id, -{c} AS {n} FROM {a} ORDER BY {n} + 0, a.id;
            SELECT MIN(a.id), COUNT(*) AS {n} FROM {a} GROUP BY a.{c} ORDER BY MAX({c}), 1;
            SELECT MIN(a.id), COUNT(*) AS {n} FROM {a} GROUP BY a.{c} HAVING {n} > 1 ORDER BY 1;
            SELECT a.id AS {n}, (SELECT COUNT(*) FROM {b} WHERE b.id <= {n}) FROM {a} ORDER BY 1;
            SELECT a.id, -{c} AS {n}, RANK() OVER (ORDER BY {n}) FROM {a} ORDER BY 1;
            SELECT MIN(a.id), (SELECT b.id FROM {b} WHERE b.id = MAX(a.id)) FROM {a} GROUP BY {c} ORDER BY 1;
            SELECT {c}, SUM(a.id) AS v FROM {a} GROUP BY {c} WITH ROLLUP ORDER BY v, 1'''))
        return 'sorted', text.format(c=column, n=self.dice.choice([column, 'v']), a=self.first, b=self.second)

    def step(self):
        forms = [self.project] * 6 + [self.filter] * 3 + [self.group] * 2 + [
            self.sort, self.join, self.subquery, self.compound, self.derived, self.window, self.nested,
            self.names]
        return Step(*self.dice.choice(forms)(), prepared=self.dice.random() < .2)
