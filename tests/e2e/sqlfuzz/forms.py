"""Cases that put the values of web forms into conditions and assignments, on columns of every type.

Such values are strings, or numbers if the form came as JSON. Each write is rolled back, except for the last
ones of a case. The generator avoids only what docs/applications/mysql-differences.md lists as a silent
difference or under "Where MySQL is inconsistent", and each such place names the row.
"""
import collections
import random
import re

from tree import Step, Value, clause, listing, literal, optional

ANY = ['', '', ' ', '   ', 'null', 'NULL', 'undefined', 'NaN', 'Infinity', 'None', 'true', 'false', 'on',
       '[object Object]', '0', '1', '-1', 'x' * 300, None, 0, 1]
NUMBERS = ['2', '5', ' 5', '5 ', '+5', '007', '5.0', '1.5', '2.5', '.5', '5.', '-0', '1,5', '1,000.50',
           '1 000', '1e3', '1E-2', '1e', '0x10', '5px', '$5', '5%', '-', '19.99', '19.999', '24', '2024',
           '300', '70000', '2147483648', '-2147483649', '9223372036854775808', '9' * 30, '1e30', 5, -1, 300,
           2024, 2**31, 1.5]
DATES = ['2024-02-29', '2024-2-9', '2024/02/29', '2024.02.29', '20240229', '24-02-29', ' 2024-02-29 ',
         '02/29/2024', '29/02/2024', '29.02.2024', '2/9/24', 'Feb 29, 2024', '2024-02', '2024', '2024-W09',
         'Thu, 29 Feb 2024 09:30:00 GMT', 'Invalid Date', 'NaN-NaN-NaN', '2024-02-29 09:30',
         '2024-02-29T09:30', '2024-02-29 09:30:00', '2024-02-29T09:30:00', '2024-02-29T09:30:00Z',
         '2024-02-29T09:30:00.000Z', '2024-02-29T09:30:00.250', '2024-02-29T10:30:00+01:00',
         '2024-02-29T10:30:00+0100', '2024-02-29 10:30:00 +0100',
         '2024-02-29 09:30:00 UTC', '2024-02-29 9:30 PM', '2024-02-29 23:59:59',
         '2024-02-29 24:00:00', '2023-02-29', '2024-04-31', '2024-13-01', '2024-00-00', '0000-00-00',
         '0000-00-00 00:00:00', '0001-01-01', '1969-12-31', '9999-12-31', '10000-01-01', '1709199000',
         1709199000, 1709199000000, 20240229]
CLEAN_DATES = [None, '1999-12-31', '2024-02-09', '2024-02-29', '2024-2-9', '2024/02/29', '20240229',
               '2031-01-01', '2024-02-29 09:30', '2024-02-29 09:30:00', '2024-02-29T09:30:00',
               '2024-02-29T09:30:00.250']
TIMES = ['09:30', '9:30', '09:30:00', '09:30:00.250', '0930', '9', '9.30', '9:30 PM', '9pm', '09:30:00Z',
         '24:00', '25:61', '09.30.00', '9,30', '-01:00', '999:00:00', '--:--', '2024-02-29T09:30:00', 930]
STRINGS = ['red', 'RED', 'red ', ' red', 'rouge', 'red,green', 'green,red', 'red, green', 'red,', '2', '7',
           "O'Neil", 'a\\b', '50%', 'é', '😀', 'a\r\nb', 'abcdefgh', 'abcdefghi', 'abcdefgh   ', 2, 1.5]
DOCUMENTS = ['{}', '[]', '{"a": 1}', '{a: 1}', "{'a': 1}", '[1, 2,]', '"red"', 'red', '1.5']

# `stored` are the values of the rows, and `sent` what a form may deliver for the column.
Kind = collections.namedtuple('Kind', 'name types stored sent')
KINDS = [
    Kind('whole', ['BOOL', 'TINYINT UNSIGNED', 'SMALLINT', 'INT', 'INT UNSIGNED', 'BIGINT',
                   'BIGINT UNSIGNED'], [0, 1, 2, 5, 24], NUMBERS),
    Kind('exact', ['DECIMAL(8,2)', 'DECIMAL(19,4)', 'DECIMAL(30,10)'], ['0', '1', '1.5', '-5', '19.99'],
         NUMBERS),
    Kind('inexact', ['DOUBLE', 'FLOAT'], [0, 1, 1.5, -5, 1000], NUMBERS),
    Kind('bits', ['BIT(1)', 'BIT(8)'], [0, 1], NUMBERS),
    Kind('years', ['YEAR'], [1999, 2000, 2001, 2005, 2024], NUMBERS),
    Kind('days', ['DATE'], ['1999-12-31', '2024-02-09', '2024-02-29', '2024-04-30', '2031-01-01'], DATES),
    Kind('instants', ['DATETIME', 'DATETIME(3)', 'DATETIME(6)', 'TIMESTAMP', 'TIMESTAMP(6)'],
         ['1999-12-31', '2024-02-29', '2024-02-29 09:30:00', '2024-04-30 12:00:00', '2031-01-01'], DATES),
    Kind('times', ['TIME', 'TIME(3)'], ['00:00:00', '00:09:30', '09:30:00', '21:30:00', '24:00:00'], TIMES),
    Kind('strings', ['CHAR(8)', 'VARCHAR(8)', 'VARCHAR(255)', 'TINYTEXT', 'TEXT'],
         ['', 'red', 'null', '1', '1.5'], STRINGS),
    Kind('bytes', ['VARBINARY(8)', 'BINARY(8)', 'BLOB'], ['', 'red', 'null', '1', '1.5'], STRINGS),
    Kind('choice', ["ENUM('red', 'green', 'true')"], ['red', 'green', 'true'], STRINGS),
    Kind('choices', ["SET('red', 'green', 'true')"], ['', 'red', 'red,green', 'true'], STRINGS),
    Kind('document', ['JSON'], ['null', 'true', '1', '"red"', '{"a": 1}'], DOCUMENTS),
]
WEIGHTS = [4, 3, 2, 1, 1, 3, 4, 2, 3, 1, 1, 1, 1]
STRICT = 'STRICT_TRANS_TABLES,NO_ZERO_IN_DATE,NO_ZERO_DATE,ERROR_FOR_DIVISION_BY_ZERO'
MODES = [STRICT, STRICT, 'STRICT_TRANS_TABLES', '']
SIGNS = ['=', '=', '<>', '<', '<=', '>', '>=', '<=>']
CALLS = ["DATE '2024-03-01' - INTERVAL {} DAY", 'FROM_UNIXTIME({})', 'DATE({})', 'CAST({} AS DATETIME)']
# These pass a value on, or calculate with it. They get parameters, whose type the planner may not know.
PASSERS = ["NULLIF({}, '')", 'COALESCE({}, NULL)', 'IF(id > 0, {}, NULL)', '(SELECT {})']
CALCULATIONS = ['ABS({})', 'FLOOR({})', '-{}', 'IF({}, 1, 0)']
# A form that came as JSON has numbers, which drivers bind as integers or doubles. # is a column.
PRICES = ['# * {}', 'ROUND(# * {}, 2)', 'FLOOR(# * 100 * {})', '# - {}', 'ROUND({}) + #',
          'COALESCE({}, 1) * #', '-{} * #']
FACTORS = [0.25, 0.29, 0.0125, 1.19, 1.1, 2.5, 3.0]
FILTERS = [0, 5, 0.0, 1.5, '', '0', 'all', None]
NO_DATES = [1709199000, 1709199000000, 2024, 20241315, '09:30', '09:30:00']
ROWS = 6


class Forms:
    def __init__(self, seed):
        self.dice = random.Random(seed)
        self.columns = {kind.name: (kind, self.dice.choice(kind.types))
                        for kind in self.dice.choices(KINDS, WEIGHTS, k=4)}
        self.mode = self.dice.choice(MODES)
        self.indexed = [name for name in self.columns if name != 'document' and self.chance(.5)]
        self.required = [name for name in self.columns if self.chance(.3)]
        self.prepared = self.writes = self.ignores = False  # of the current statement

    def chance(self, probability):
        return self.dice.random() < probability

    def column(self):
        return self.dice.choice(list(self.columns))

    def create(self):
        parts, rows = [], [[i + 1] for i in range(ROWS)]
        for name, (kind, sql) in self.columns.items():
            required = name in self.required
            parts.append(f'{name} {sql}' + ' NOT NULL' * required)
            if name in self.indexed:
                parts.append(f'KEY ({name}{"(8)" * sql.endswith(("TEXT", "BLOB"))})')
            values = (kind.stored * ROWS)[:ROWS - 1] + [kind.stored[0] if required else None]
            for row, value in zip(rows, self.dice.sample(values, ROWS)):
                row.append(value)
        yield Step('define', clause('CREATE TABLE t0 (id INT PRIMARY KEY, n INT, {}) '
                                    'COLLATE utf8mb4_0900_ai_ci', listing(parts)))
        yield Step('write', clause(f'INSERT INTO t0 (id, {", ".join(self.columns)}) VALUES {{}}',
                                   listing(f'({", ".join(map(literal, row))})' for row in rows)), 't0')
        yield Step('define', 'CREATE TABLE plain_t0 AS SELECT * FROM t0')

    def sent(self, name):
        kind = self.columns[name][0]
        return self.dice.choice(self.dice.choices([ANY, kind.sent, kind.stored], [3, 6, 1])[0])

    def compared(self, name, form):
        value = self.sent(name)
        while self.avoids_comparing(name, value, form):
            value = self.sent(name)
        return Value(value)

    def pair(self, name, form):
        while True:
            a, b = self.compared(name, form), self.compared(name, form)
            if not self.avoids_pair(name, a.value, b.value, form):
                return a, b

    def avoids_pair(self, name, a, b, form):
        kind = self.columns[name][0]
        # "Comparisons": MySQL takes equal bounds for an equality, and misjudges a TIME if one is NULL
        if form == 'BETWEEN' and (a == b or None in (a, b) and name == 'times'):
            return True
        # "A number among the values of BETWEEN or IN", and for YEAR "Constants"
        if ((kind.sent in (DATES, TIMES) or name in ('bytes', 'years')) and a != b and
                any(isinstance(value, (int, float)) for value in (a, b))):
            return True
        # "A non-numeric string in a numeric condition of a strict write": NULL or the first bound may decide
        if kind.sent is NUMBERS and form == 'IN' and self.writes and self.mode and None in (a, b):
            return any(isinstance(value, str) and not re.fullmatch(r'-?[\d.]+', value) for value in (a, b))
        return (kind.sent is NUMBERS and form == 'BETWEEN' and self.writes and bool(self.mode) and
                isinstance(b, str) and not re.fullmatch(r'-?[\d.]+', b) and str(a) not in ('0', '1', '-1'))

    def avoids_comparing(self, name, value, form):
        listed = form in ('BETWEEN', 'IN', 'DATE')
        # "A malformed date bound to BETWEEN, IN or a comparison with DATE()"
        if self.columns[name][0].sent is DATES and listed and self.prepared and value not in CLEAN_DATES:
            return True
        # "A bound outside the column's range"
        if (name == 'exact' and listed and value in ('9' * 30, '1e30') or
                name == 'instants' and self.prepared and value == '2024-00-00'):
            return True
        # "Comparisons": MySQL confuses signed with unsigned
        if name == 'whole' and listed and value == '9223372036854775808':
            return True
        # "Constants": MySQL loses offsets, fractions, and rows in IN lists
        if listed and value in ('2024-02-29T10:30:00+01:00', '2024-02-29T09:30:00.250'):
            return True
        if name in self.indexed and form in ('=', '<=>') and value == '2024-02-29T09:30:00.250':
            return not self.columns[name][1].endswith(')')
        if name == 'times' and (value == '09:30:00.250' or form == 'IN'):
            return value is not None
        if name == 'years' and not re.fullmatch(r'[1-9]\d{0,3}|None|[a-zA-Z ]*', str(value)):
            return True
        if name == 'years' and len(str(value)) < 3 and (
                form == 'IN' or name in self.indexed and self.prepared):
            return True
        if name == 'instants' and form == 'IN' and self.columns[name][1].startswith('TIMESTAMP'):
            return value not in CLEAN_DATES
        # "Indexes": MySQL looks an impossible day up as NULL
        if name in self.indexed and self.prepared and form == '=' and value in ('2023-02-29', '2024-04-31'):
            return True
        # "Indexes": MySQL looks a string up as bytes, and compares it as a number
        if name == 'bits' and not isinstance(value, int) and (name in self.indexed or self.prepared):
            return value is not None
        return self.is_lenient(name, value)

    def is_lenient(self, name, value):
        # "A value that MySQL rejects or cuts"
        return (name, value) in [('times', '2024-02-29T09:30:00'), ('years', '5 '), ('years', 1.5),
                                 ('years', '0x10'), ('bits', 1.5), ('bits', '-1'),
                                 ('bits', '-2147483649')]

    def assigned(self, name):
        value = self.sent(name)
        while self.avoids_assigning(name, value):
            value = self.sent(name)
        return Value(value)

    def avoids_assigning(self, name, value):
        # "Negative zero"
        if name == 'inexact' and value == '-0':
            return True
        # "Writes": MySQL counts it as a change if NULL becomes the null that the column has
        if name == 'document' and value is None and name in self.required:
            return True
        # "JSON types": columns accept SQL numbers
        return name == 'document' and isinstance(value, int) or self.is_lenient(name, value)

    def calculated(self, name):
        return clause(self.dice.choice(PRICES).replace('#', name), Value(self.dice.choice(FACTORS)))

    def condition(self):
        name, form = self.column(), self.dice.random()
        negated = 'NOT ' * self.chance(.25)
        if form < .12:
            return clause(f'{name} {negated}BETWEEN {{}} AND {{}}', *self.pair(name, 'BETWEEN'))
        if form < .24:
            return clause(f'{name} {negated}IN ({{}}, {{}})', *self.pair(name, 'IN'))
        sign = self.dice.choice(SIGNS)
        if form < .3:
            return clause(f'{{}} {sign} {name}', self.compared(name, sign))
        if form < .36 and self.columns[name][0].sent is DATES:
            return clause(f'DATE({name}) {sign} {{}}', self.compared(name, 'DATE'))
        if form < .46 and self.columns[name][0].sent is DATES:
            value = self.dice.choice([value for value in ANY if not re.search(r'\d', str(value))])
            return clause(f'{name} {sign} {self.dice.choice(CALLS)}', Value(value))
        if form < .5 and self.columns[name][0].sent is DATES:
            return clause(f'{name} {sign} {self.dice.choice(CALLS[2:])}', Value(self.dice.choice(NO_DATES)))
        if form < .4 and name in ('whole', 'exact'):
            return clause(f'{{}} {sign} 2', self.calculated(name))
        if form > .95 and self.prepared:
            return clause(f"({{}} = '' OR id {sign} {{}})", Value(self.dice.choice(FILTERS)), Value(3))
        value = self.compared(name, sign)
        if form < .6 and self.is_checked(name, value):
            return clause(f'{name} {sign} {self.dice.choice(PASSERS)}', value)
        return clause(f'{name} {sign} {{}}', value)

    def is_checked(self, name, value):
        # "Dates": MySQL can drop the offset or time of a computed string
        if value.value == '2024-02-29T10:30:00+01:00' or name == 'days' and ':' in str(value.value):
            return False
        # "Constants": MySQL converts a parameter to the column's type, and fails if it is out of range
        if name == 'exact' and value.value in ('9' * 30, '1e30'):
            return False
        # "Constants": MySQL loses the fraction when it looks a value up in an index
        if name == 'whole' and name in self.indexed and '.' in str(value.value):
            return False
        # "A date compared with a computed string that is none"
        return (name in ('whole', 'exact', 'days', 'instants') and isinstance(value.value, str) and
                self.prepared and self.writes and not self.ignores and self.mode == STRICT)

    def insert(self, name):
        verb = self.dice.choice(['INSERT', 'INSERT', 'INSERT', 'INSERT IGNORE', 'REPLACE'])
        self.ignores = 'IGNORE' in verb
        others = [other for other in self.columns if other != name]
        head = f'{verb} INTO t0 ({", ".join(["id", *others, name])})'
        rest = ''.join(literal(self.columns[other][0].stored[1]) + ', ' for other in others)
        form = self.dice.random()
        if form < .4:
            ids = range(ROWS + 1, ROWS + self.dice.choice([2, 2, 3]))
            return clause(f'{head} VALUES {{}}',
                          listing(clause(f'({i}, {rest}{{}})', self.assigned(name)) for i in ids))
        if form < .6:
            return clause(f'{head} SELECT id + 10, {rest}{{}} FROM t0 WHERE id < 3', self.assigned(name))
        if form < .75:
            return clause(f'{head} SELECT id + 10, {rest}{name} FROM t0 WHERE {{}}', self.condition())
        head = head.replace('REPLACE', 'INSERT')
        if form < .9:
            return clause(f'{head} VALUES (1, {rest}{{}}) ON DUPLICATE KEY UPDATE {name} = VALUES({name})',
                          self.assigned(name))
        return clause(f'{head} VALUES (1, {rest}{{}}) ON DUPLICATE KEY UPDATE {name} = {{}}',
                      literal(self.columns[name][0].stored[1]), self.assigned(name))

    def write(self):
        name, form = self.column(), self.dice.random()
        self.ignores = self.chance(.05)
        ignore = 'IGNORE ' * self.ignores
        if form < .25:
            return clause(f'DELETE {ignore}FROM t0 WHERE {{}}', self.condition())
        if form < .45:
            return clause(f'UPDATE {ignore}t0 SET n = 1 WHERE {{}}', self.condition())
        if form < .5 and self.prepared and self.mode:
            value = Value(self.dice.choice([value for value in ANY + NUMBERS if isinstance(value, str)]))
            return clause(f'UPDATE t0 SET n = {self.dice.choice(CALCULATIONS)}', value)
        if form < .55 and name in ('whole', 'exact'):
            return clause(f'UPDATE t0 SET {self.dice.choice(["n", name])} = {{}}', self.calculated(name))
        if form < .65:
            return clause(f'UPDATE {ignore}t0 SET {name} = {{}}{{}}', self.assigned(name),
                          optional(' WHERE id < 3'))
        return self.insert(name)

    def statement(self, kind):
        self.prepared, self.writes = self.chance(.5), kind != 'query'
        if kind == 'query':
            return Step(kind, clause('SELECT id FROM t0 WHERE {}', self.condition()), '', self.prepared)
        return Step(kind, self.write(), 't0', self.prepared)

    def steps(self):
        yield Step('setup', 'SET NAMES utf8mb4 COLLATE utf8mb4_0900_ai_ci')
        yield Step('setup', f"SET sql_mode = '{self.mode}', "
                            f"time_zone = '{self.dice.choice(['+00:00', '+00:00', '+09:00'])}'")
        yield from self.create()
        yield from (self.statement('query' if self.chance(.3) else 'trial') for _ in range(240))
        for number, step in enumerate(self.statement('write') for _ in range(5)):
            # "Writes": MySQL counts an identical REPLACE once
            if number and str(step).startswith('REPLACE'):
                break
            yield step
            # "A non-numeric string in a numeric condition": no row may be left to evaluate it for
            if str(step).startswith('DELETE'):
                break
