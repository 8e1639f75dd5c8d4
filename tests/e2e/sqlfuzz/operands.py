"""Uses the result of each function (calls.py) as an operand, a sort key, a grouping key and the argument of
an aggregate. The table holds ordinary values, and the session has MySQL's default sql_mode.

It avoids only what docs/applications/mysql-differences.md lists, and says so at that place.
"""
import random
import re
from decimal import Decimal

from calls import AGGREGATES, SCALARS, WINDOWS, WORDS
from expressions import HOLE, rules
from tree import Step, clause, expression, listing, literal
from values import DATES, DATETIMES, DECIMALS, DOUBLES, INTEGERS, Type

MODE = ('ONLY_FULL_GROUP_BY,STRICT_TRANS_TABLES,NO_ZERO_IN_DATE,NO_ZERO_DATE,ERROR_FOR_DIVISION_BY_ZERO,'
        'NO_ENGINE_SUBSTITUTION')
STRINGS = ['', 'a', 'A', 'ab', 'Ab', 'a b', 'b', 'rene', 'René', '日本', '12', '9', '1.50', '-3', 'a,b', 'null']
TIMES = ['00:00:00', '09:30:00', '13:05:09', '23:59:59', '-01:30:00', '100:00:00']
TEXTS = ['red wool', 'wool', 'wool wool wool sock', 'blue sock', 'cotton shirt', 'red shirt', 'green hat']
DOCUMENTS = ['{"a": null, "b": true, "c": 3}', '{"a": 10, "b": false, "c": -1}', '{"a": 9, "b": null}',
             '{"a": 2.5, "b": "a"}', '{"a": "Ab", "b": [1, 2], "c": 12}', '{"a": "null", "b": ""}',
             '{"a": "10", "b": {"a": 1}}', '{"a": 0, "b": 1}', '{"a": "é", "c": null}', '{}', '[]',
             '[1, 2, 3]', '["a", "ab"]']
COLUMNS = {
    'i': Type('INT', 'i', INTEGERS, ()),
    'u': Type('BIGINT UNSIGNED', 'i', [0, 1, 2, 9, 10, 250], ()),
    'flag': Type('TINYINT(1)', 'i', [0, 1], ()),
    'd': Type('DECIMAL(10,2)', 'd', DECIMALS + [Decimal('1234.56')], ()),
    'wide': Type('DECIMAL(30,10)', 'd', DECIMALS + [Decimal('98765.4321098765')], ()),
    'f': Type('DOUBLE', 'f', DOUBLES + [1234.5678], ()),
    'single': Type('FLOAT', 'f', DOUBLES, ()),
    's': Type('VARCHAR(40)', 's', STRINGS, ()),
    'note': Type('TEXT', 's', STRINGS, ()),
    'e': Type("ENUM('b','a','ab')", 's', ['a', 'b', 'ab'], ()),
    'b': Type('VARBINARY(16)', 'b', [b'', b'a', b'A', b'12', b'\1\2'], ()),
    'day': Type('DATE', 'w', DATES, ()),
    'dt': Type('DATETIME', 'w', DATETIMES[:4], ()),
    'dt6': Type('DATETIME(6)', 'w', DATETIMES, ()),
    'ts': Type('TIMESTAMP NULL', 'w', DATETIMES[:4], ()),
    't': Type('TIME', 't', TIMES, ()),
    'j': Type('JSON', 'j', DOCUMENTS, ()),
    'g': Type('POINT', 'g', ['POINT(0, 0)', 'POINT(13.4, 52.5)', 'POINT(-74, 40.7)', 'POINT(2.35, 9)'], ()),
    # Only calls that name these use them.
    'title': Type('VARCHAR(40)', '', TEXTS, ()),
    'body': Type('TEXT', '', TEXTS, ()),
    'ip': Type('VARCHAR(45)', '', ['10.0.0.9', '10.0.0.10', '192.168.1.1', '::1', '::ffff:10.0.0.9'], ()),
    'uuid': Type('CHAR(36)', '', [f'{x}ccd780c-baba-1026-9564-5b8c656024db' for x in '16af'], ()),
}
LITERALS = {'i': INTEGERS, 'd': DECIMALS, 'f': DOUBLES, 's': STRINGS, 'b': COLUMNS['b'].values,
            'w': DATES + DATETIMES[:4], 't': TIMES[:4], 'j': DOCUMENTS, 'g': COLUMNS['g'].values}
# v goes into JSON documents, where a date would become a string.
UNIONS = {'n': 'iidf', 'x': 'id', 'v': 'idfs', 'a': 'idfsswt'}
CONDITIONS = ['id > 4', 'flag', 'i IS NULL', "s = 'a'", 'd < 2']

# The uses of a result. <F> is the call, <G> another of its kind, <L> a value of that kind and <N> a number.
ARITHMETIC = rules('''(<F> <arith> <N>); (<N> <arith> <F>); (<F> <arith> <G>); (<F> * 2 + <G>); (<F> / <N>);
    (<N> / <F>); (- <F>); (<F> + 0.0000000000000000000000); (<F> DIV 2); (<F> % 7); ABS(<F>);
    ROUND(<F>, 2)''')
COMPARISONS = rules('''(<F> <op> <L>); (<F> <op> <L>); (<L> <op> <F>); (<F> <op> <G>); (<F> <op> <N>);
    (<F> <not>BETWEEN <L> AND <L>); (<F> <not>IN (<L>, <L>)); (<F> IS NULL); (NOT <F>); (<F> IS TRUE);
    CASE <F> WHEN <L> THEN 1 WHEN <L> THEN 2 ELSE 0 END; (<F> LIKE '%1%'); (<F> LIKE <like>)''')
CONVERSIONS = rules('CONCAT(<F>); COALESCE(<F>, <L>); COALESCE(<F>, <G>); NULLIF(<F>, <L>)')
TOTALS = rules('''SUM(<F>); AVG(<F>); MIN(<F>); MAX(<F>); COUNT(<F>); COUNT(DISTINCT <F>); SUM(DISTINCT <F>);
    GROUP_CONCAT(IF(<F> IS NULL, NULL, id) ORDER BY <F>, id)''')  # there, MySQL sorts NULL as 0 or ''
# Only for the call itself, because the digits of quotients and doubles and the sign of zero can differ.
TEXTS_OF = rules('GROUP_CONCAT(<F> ORDER BY id); JSON_OBJECTAGG(id, <F>); MAX(CONCAT(JSON_ARRAY(<F>)))')

# Differences that the manual lists. A statement meets one if it has all its patterns. They are searched in
# the kind of the call, a colon and the statement.
CHOICE = r'\bIF\((?!.* IS NULL, NULL, id)|CASE WHEN|GREATEST|LEAST|COALESCE|IFNULL|NULLIF|LAG|LEAD|ELT'
AS_NUMBER = r'SUM|AVG|ABS|ROUND| [-+*/%] |\(- | DIV '
IN_JSON = r'JSON_(ARRAY|OBJECT|SET|INSERT|REPLACE)'
AS_TEXT = r'CONCAT|JSON_|LIKE'
AS_KEY = r'DISTINCT|ORDER BY [(x]|GROUP BY x'
LISTED = {
    'IF, CASE: the whole expression decides the scale': ('^d:', CHOICE, r':SELECT \w+, |AVG| / |' + AS_TEXT),
    'also beside a double':
        (r'CONCAT\((IF\(|CASE)|(IF\(|CASE).* LIKE ', r'e0|\bf\b', r'\b(d|wide)\b|\d\.\d+\b'),
    'IF, CASE: an ENUM is a string': (r'\bIF\(|NULLIF|ELT', r'\be\b'),
    'IF, CASE: a date or time is converted as the whole expression': ('^[wt]:', CHOICE, AS_NUMBER),
    'IF, CASE: a FLOAT among other types gives a wider type': (CHOICE, 'single|AS FLOAT'),
    'IF, CASE: JSON among numbers is a string in a derived table': (r'j -> \S+, 0\)', ' AS x '),
    'CONVERT or JSON beside a column can take another collation':
        (r"CONVERT\(\w+ USING|LCASE|j -> \S+, 0\)|, '\[\]'\)", r'COALESCE|NULLIF|[<=>] [(A-Za-z]'),
    'MIN and MAX can pick another of equal strings': (r'^s:.*(MIN|MAX)\(x', r'\(s\b'),
    'NULLIF of dates is a date': ('^[wt]:', 'NULLIF'),
    'negative zero is shown as 0': ('^f:', 'TRUNCATE|ROUND|CEIL|MOD', AS_TEXT),
    'the last digits of a quotient can differ': (r'^[wt]:.*( / |AVG)|AVG\(DISTINCT.*e0|e0.*AVG\(DISTINCT',),
    'also in their average': (r'AVG\(', ' / '),
    'also in a total of long ones': (r'(SUM|AVG)\(', ' / ', 'wide'),
    'and wherever a timestamp with a fraction is divided or divides': (r'UNIX_TIMESTAMP\(dt6', 'AVG| / '),
    'and those of a moving sum':
        (r'(SUM|AVG)\((f|single|\S+e0)\) OVER.*PRECEDING', AS_TEXT + '|' + AS_KEY),
    'and so can those of a variance': ('STD|VAR', AS_TEXT + '|' + AS_KEY),
    'in JSON, binary strings become strings': ('^[bg]:', IN_JSON),
    'in JSON, decimals can have more trailing zeros': ('^d:', 'MOD|UNIX_TIMESTAMP|RETURNING', IN_JSON),
    'JSON_VALUE converts like CAST': ('RETURNING DECIMAL', 'CONCAT|LIKE'),
    'JSON in BETWEEN, unless both bounds are integers':
        (r'^j:|j -> \S+, 0\)', r'BETWEEN (?!-?\d+ AND -?\d)'),
    'a double as a string can lack an exponent': (r'POW(ER)?\(single|RADIANS\((f|single)', AS_TEXT),
    'IF, CASE: a YEAR among other types gives a wider type': (r'AVG', r'NULLIF\(YEAR\('),
    'MySQL lets INET6_NTOA overwrite the next argument': (r'COALESCE\(INET6_NTOA',),
    'MySQL garbles the extremes of a part of a date or time': (r'(MIN|MAX)\(', r'SUBSTRING\((DATE|TIME)'),
    'MySQL converts a constant to the type of a column': (r'^j:.*\bu\b|^[wt]:.*WHERE x \S+ -?\d+\.',),
    'MySQL counts a NULL quotient by BENCHMARK, and has negative zero': ('BENCHMARK', ' [*/] ', AS_KEY),
    'MySQL cuts the sort key of REPLACE': (r'\bREPLACE\([^)]*\be\b', 'BY|DISTINCT| x '),
    'MySQL wraps the hours of a TIME in JSON, and takes STRCMP for a boolean': ('^t:|STRCMP', IN_JSON),
    'MySQL takes the text of a double for bytes in JSON': (r'(CASE|UPPER|LOWER)\(\S+e0\)', IN_JSON),
    'MySQL takes ADDTIME and SUBTIME of the same arguments for one expression in a condition':
        (r'WHERE.*\b(ADD|SUB)TIME(\([^()]*\)) <=> (?!\1)(ADD|SUB)TIME\2',),
    'MySQL loses rows in an IN list of TIME': (r'^t:.*(dt6|\.\d|\bd\b|\bf\b|wide|single).* IN \(',),
    'MySQL converts JSON as a string in COALESCE': ('^j:', 'COALESCE|IFNULL', AS_NUMBER + '|WHERE'),
    'MySQL converts a string from date arithmetic by whether it stores a derived table':
        (r"^s:.*(DATE_ADD|ADDTIME)\('.* AS x ", r'(SUM|AVG)\(x|WHERE x'),
    'or caches it as a constant': (r"^s:.*WHERE.*(DATE_ADD|ADDTIME)\('", AS_NUMBER),
    'MySQL converts values otherwise in SUM(DISTINCT) than in SUM':
        (r'^[wtj]:|DATE_ADD|ADDTIME|j -> |PI\(', r'SUM\(DISTINCT'),
}


class Operands:
    def __init__(self, seed):
        self.dice = random.Random(seed)
        self.calls, self.kind = SCALARS, 'i'  # of the current query

    def chance(self, probability):
        return self.dice.random() < probability

    def constant(self, kind, typed):
        value = self.dice.choice(LITERALS[kind])
        if kind == 'g':
            return value
        form = {'w': 'DATE {}' if len(str(value)) == 10 else 'TIMESTAMP {}', 't': 'TIME {}',
                'j': 'CAST({} AS JSON)'}.get(kind) if typed else None
        return (form or '{}').format(literal(value))

    def column(self, kind):
        return self.dice.choice([name for name, column in COLUMNS.items() if column.kind == kind])

    def argument(self, hole):
        if hole in WORDS:
            return self.dice.choice(WORDS[hole])
        if hole == 'p':
            return self.dice.choice(CONDITIONS)
        kind = self.dice.choice(UNIONS.get(hole, hole))
        return self.column(kind) if self.chance(.85) else self.constant(kind, True)

    def call(self):
        return HOLE.sub(lambda hole: self.argument(hole[1]), self.dice.choice(self.calls[self.kind]))

    def operand(self, hole):
        if hole in WORDS:
            return self.dice.choice(WORDS[hole])
        if hole == 'G':
            return self.call()
        kind = self.dice.choice('iidf') if hole == 'N' else self.kind
        if kind == 'j':
            kind = self.dice.choice('isj')
        if kind == 't' and self.chance(.2):
            return "'09:30'"
        if self.calls is not AGGREGATES and self.chance(.25):
            return self.column(kind)
        return self.constant(kind, kind == 'j' or self.chance(.3))

    def use(self, forms, result):
        form = self.dice.choice(forms)
        return expression(HOLE.sub('{}', form), *(result if hole == 'F' else self.operand(hole)
                                                  for hole in HOLE.findall(form)))

    def value(self, call):
        """The call, or something that is computed from it, and whether that has the call's kind."""
        form = self.dice.random()
        if form < .4 or self.kind == 'g':
            return call, True
        if form < .9:
            return self.use(ARITHMETIC if form < .7 else COMPARISONS, call), False
        return self.use(CONVERSIONS, call), True

    def query(self):
        self.calls = self.dice.choice([SCALARS] * 8 + [AGGREGATES, WINDOWS])
        self.kind = self.dice.choice([kind for kind, calls in self.calls.items() for _ in calls])
        call = expression('{}', self.call())
        value, same_kind = self.value(call)
        key, source = ('part', 't0 GROUP BY part') if self.calls is AGGREGATES else ('id', 't0')
        form = self.dice.choice(['select', 'sort', 'test', 'threshold', 'group', 'total'])
        direction = self.dice.choice(['', ' DESC'])
        totals = TOTALS + TEXTS_OF * (value is call)
        # MySQL sorts arrays and objects only by their length, and warns of that.
        scalars = self.kind == 'j' and same_kind
        if form == 'select':
            return 'query', clause(f'SELECT {key}, {{}} FROM {source}', value)
        if form == 'sort' and not scalars:
            return 'sorted', clause(f'SELECT {key} FROM {source} ORDER BY ({{}}){direction}, {key}', value)
        if self.calls is not SCALARS or self.chance(.2):  # with LIMIT, both servers store the rows
            limit = self.dice.choice(['', ' LIMIT 99'])
            source, value = clause(f'(SELECT {key} AS id, {{}} AS x FROM {source}{limit}) q', value), 'x'
        if form == 'sort':
            return 'sorted', clause("SELECT id FROM {} WHERE CONCAT({}) NOT REGEXP '^[\\\\[{{]' "
                                    f'ORDER BY {{}}{direction}, id', source, value, value)
        if form == 'test':
            return 'query', clause('SELECT id FROM {} WHERE {}', source, value)
        if form == 'threshold':
            return 'query', clause('SELECT id FROM {} WHERE {} {} {}', source, value, self.operand('op'),
                                   self.constant(self.dice.choice('id'), False))
        if form == 'group':
            return 'query', clause('SELECT MIN(id), COUNT(*) FROM {} GROUP BY {}', source, value)
        totals = [total for total in totals if not (scalars and 'BY <F>' in total)]
        return 'query', clause('SELECT {} FROM {}', self.use(totals, value), source)

    def is_listed(self, step):
        text = f'{self.kind}:{step}'
        return any(all(re.search(pattern, text) for pattern in patterns) for patterns in LISTED.values())

    def row(self, row_id):
        values = ['NULL' if self.chance(.1) else (str if column.kind == 'g' else literal)(
            self.dice.choice(column.values)) for column in COLUMNS.values()]
        return f'({row_id}, {row_id % 3}, {", ".join(values)})'

    def steps(self):
        collation = 'utf8mb4_' + self.dice.choice(['0900_ai_ci'] * 2 + ['unicode_ci', 'general_ci', 'bin'])
        zone = self.dice.choice(['+00:00', '+00:00', '+09:00'])
        columns = ', '.join(f'{name} {column.sql}' for name, column in COLUMNS.items())
        yield Step('setup', f'SET NAMES utf8mb4 COLLATE {collation}')
        yield Step('setup', f"SET sql_mode = '{MODE}', time_zone = '{zone}'")
        yield Step('define', f'CREATE TABLE t0 (id INT PRIMARY KEY, part INT NOT NULL, {columns}, KEY (i), '
                             f'KEY (d), KEY (s), KEY (dt), FULLTEXT (title), FULLTEXT (body)) '
                             f'COLLATE {collation}')
        yield Step('write', clause('INSERT INTO t0 VALUES {}', listing(map(self.row, range(1, 10)))))
        yield Step('setup', 'ANALYZE TABLE t0')  # InnoDB computes relevance from its estimate of the rows
        for _ in range(1000):
            step = Step(*self.query(), prepared=self.chance(.15))
            if not self.is_listed(step):
                yield step
