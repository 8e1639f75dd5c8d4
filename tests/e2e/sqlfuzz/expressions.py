"""Random expressions.

A rule is SQL in which <x> stands for an expression of a kind (values.py) or for one of WORDS. Further kinds
are p, a predicate; n, any number; x, an exact one; a, anything that converts to a string; and =, one kind
that is the same throughout the rule. A capital letter stands for a column or a literal of the kind.

Where the rules avoid something, the manual lists it as a difference from MySQL.
"""
import dataclasses
import re

from tree import Value, expression, listing, literal, render
from values import LITERALS


def rules(text):
    return [rule.strip() for rule in text.split(';')]


WORDS = {
    'op': ['=', '=', '<>', '<', '<=', '>', '>=', '<=>'],
    'not': ['', '', 'NOT '],
    'arith': ['+', '-', '*'],
    'sign': ['+', '-'],
    'count': ['0', '1', '2', '3', '5', '-1'],
    'mode': list('01234567'),
    'unit': 'MICROSECOND SECOND MINUTE HOUR DAY WEEK MONTH QUARTER YEAR'.split(),
    'clock': ['SECOND', 'MINUTE', 'HOUR'],
    'part': 'YEAR QUARTER MONTH DAY DAYOFWEEK DAYOFYEAR WEEKDAY YEARWEEK TO_DAYS HOUR MICROSECOND'.split(),
    'like': ["'a%'", "'A%'", "'%b'", "'_'", "'a_b'", r"'a\_b'", "'%e%'", "'ren%'", "'s%'", "'a'", "'😀%'"],
    'regexp': ["'^a'", "'b$'", "'[0-9]+'", "'e.'"],
    'replacement': ["''", "'[$0]'", r"'\\$'"],
    'units': 'YEAR QUARTER DAY SECOND YEAR_MONTH HOUR_MINUTE MINUTE_SECOND SECOND_MICROSECOND'.split(),
    'stamp': ["'2024-02-29'", "'2024-02-29 13:05:09'", "'2000-1-1 0:0:1'"],
    'offset': ["'2024-02-29T15:05:09+02:00'", "'2023-12-31 23:00:00.5-03:30'"],
    'day': ["'29/02/2024'", "'30/02/2024'", "'1/2/24'", "'05/2024'", "''"],
    'format': ["'%Y-%m-%d'", "'%H:%i'", "'%e %b %y %r'", "'%x-%v %W'", "'%j %f'"],
    'path': ["'$'", "'$.a'", "'$.a'", "'$.b'", "'$[0]'", "'$[1]'", "'$.a.b'"],
}
CHOICES = rules('''IF(<p>, <=>, <=>); COALESCE(<=>, <=>); IFNULL(<=>, <=>); NULLIF(<=>, <=>);
    CASE WHEN <p> THEN <=> END; CASE <i> % 5 WHEN <i> % 5 THEN <=> ELSE <=> END; GREATEST(<=>, <=>);
    LEAST(<=>, <=>)''')
RULES = {
    'p': rules('''(<=> <op> <=>); (<=> <op> <=>); (<n> <op> <n>); (<n> <op> <n>); (<X> / <I> <op> 0.3333);
        (<S> <op> <n>); (<=> <not>BETWEEN <=> AND <=>); (<n> BETWEEN <n> AND <n>); (<=> <not>IN (<=>, <=>));
        ((<=>, <i>) <op> (<=>, <i>)); (<a> IS <not>NULL); (<n> IS <not>TRUE); (<p> AND <p>); (<p> AND <p>);
        (<p> OR <p>); (<p> XOR <p>); (NOT <p>); (<s> <not>LIKE <like>); (<s> LIKE <like>);
        (<s> REGEXP <regexp>); (<j> <op> <j>); (<j> <op> <count>); (<j> = <s>); JSON_CONTAINS(<j>, <j>);
        (<i> MEMBER OF (<j>)); (<j> IN (1, '10', 2.5)); JSON_OVERLAPS(<j>, <j>); JSON_VALID(CONCAT(<s>));
        JSON_CONTAINS_PATH(<j>, 'one', <path>); (<w> <op> <stamp>);
        (<T> <op> TIMESTAMP '2024-02-29 13:05:09'); (<a> LIKE '%1%'); (<s> LIKE CONCAT(<s>, '%'))'''),
    'i': rules('''(<i> <arith> <i>); (<i> <arith> <i>); (<x> DIV <x>); (<i> % <i>); (- <i>); ABS(<i>);
        SIGN(<n>); <p>; (<i> & <i>); (<i> | <i>); (<i> >> <mode>); CAST(<n> AS SIGNED); CAST(<i> AS UNSIGNED);
        CAST(<S> AS SIGNED); FLOOR(<x>); CEIL(<x>); ROUND(<i>, <count>); LENGTH(<a>); CHAR_LENGTH(<s>);
        LOCATE(<s>, <s>); (STRCMP(<s>, <s>) + 0); FIELD(<s>, 'a', 'rene', 'ss');
        FIND_IN_SET(<s>, CONCAT(<s>)); (ASCII(<s>) + 0); CRC32(<a>); <part>(<w>); WEEK(<w>, <mode>);
        <clock>(<t>); DATEDIFF(<w>, <w>); TIMESTAMPDIFF(<unit>, <w>, <w>); TIME_TO_SEC(<t>); JSON_LENGTH(<j>);
        JSON_DEPTH(<j>); CAST(<J> AS SIGNED); CAST(JSON_EXTRACT(<j>, <path>) AS SIGNED); CAST(<W> AS SIGNED);
        INSTR(<s>, <s>); LOCATE('b', <s>, <count>); BIT_COUNT(<i>); BIT_LENGTH(<s>); ORD(<s>); (<i> ^ <i>);
        (<i> << <mode>); INTERVAL(<x>, 1, 10); REGEXP_INSTR(<s>, <regexp>); TO_SECONDS(<w>); WEEKOFYEAR(<w>);
        EXTRACT(<units> FROM <w>); TRUNCATE(<i>, <count>)'''),
    'd': rules('''(<d> <arith> <x>); (<x> <arith> <d>); (<x> / <x>); (<x> / <x>); (<d> % <x>); (- <d>);
        ABS(<d>); ROUND(<d>); ROUND(<d>, <count>); TRUNCATE(<d>, <count>); CAST(<n> AS DECIMAL(12,3));
        CAST(<x> AS DECIMAL(30,8)); COALESCE(<x>, <d>); UNIX_TIMESTAMP(<w>); (DATE(<w>) + 0);
        (CAST(<w> AS DATETIME(3)) + 0); (<t> + 0)'''),
    'f': rules('''(<f> <arith> <n>); (<n> / <f>); (<S> + <n>); (CONCAT(<s>) * 2); (0 - <f>); ABS(<f>);
        ROUND(<f>, <count>); FLOOR(<f>); SQRT(<n>); POW(<n>, 2); CAST(<n> AS DOUBLE); COALESCE(<n>, <f>);
        (<J> + 0); LN(<n>); LOG10(<n>); (<f> % <n>); TRUNCATE(<f>, <count>); CEIL(<f>); SIN(<I>)'''),
    's': rules('''CONCAT(<s>, <a>); CONCAT(<a>); CONCAT_WS('-', <s>, <a>); UPPER(<s>); LOWER(<s>); TRIM(<s>);
        TRIM(LEADING 'a' FROM <s>); LEFT(<s>, <count>); RIGHT(<s>, <count>); SUBSTRING(<s>, <count>);
        SUBSTRING(<s>, <count>, <count>); SUBSTRING_INDEX(<s>, <s>, <count>); REPLACE(<s>, <s>, <s>);
        REVERSE(<s>); REPEAT(<s>, <count>); LPAD(<s>, <count>, <s>); INSERT(<s>, 1, <count>, <s>);
        ELT(<count>, <s>, <s>); HEX(<s>); HEX(<i>); HEX(<b>); MD5(CONCAT(<a>)); CAST(<a> AS CHAR);
        FORMAT(<x>, <count>); CONCAT('', COALESCE(<a>, 'a')); DATE_FORMAT(<w>, <format>);
        DATE_FORMAT(<t>, '%H:%i'); TIME_FORMAT(<t>, '%H:%i'); MONTHNAME(<w>); JSON_UNQUOTE(<j>);
        JSON_TYPE(<j>); JSON_QUOTE(<s>); CONCAT(JSON_ARRAY(<w>, CAST(<d> AS DECIMAL(9,2))));
        RPAD(<s>, <count>, <s>); LTRIM(<s>); RTRIM(<s>); TRIM(<s> FROM <s>); QUOTE(<s>); SHA1(<A>);
        TO_BASE64(<s>); CONV(<i>, 10, 16); BIN(<i>); SPACE(<count>); MAKE_SET(<count>, <s>, <s>);
        DAYNAME(<w>); JSON_PRETTY(<j>); REGEXP_SUBSTR(<s>, <regexp>);
        REGEXP_REPLACE(<s>, <regexp>, <replacement>); JSON_UNQUOTE(JSON_EXTRACT(<j>, <path>));
        JSON_VALUE(<j>, <path>); INET_NTOA(<i> & 4294967295)'''),
    'y': ['YEAR(<w>)'],
    'b': rules('CONCAT(<b>, <b>); LEFT(<b>, <count>); CAST(<s> AS BINARY); UNHEX(HEX(<b>))'),
    'w': rules('''(<w> <sign> INTERVAL <count> <unit>); DATE(<w>); LAST_DAY(<w>); CAST(<w> AS DATETIME);
        CAST(<w> AS DATETIME(2)); TIMESTAMP(<w>, <t>); CONVERT_TZ(<w>, '+00:00', '+05:30');
        FROM_UNIXTIME(<i>); MAKEDATE(2024, <count>); NOW(); CURDATE(); ADDTIME(<w>, <t>);
        TIMESTAMPADD(<unit>, <count>, <w>); (<w> + INTERVAL '1:30' HOUR_MINUTE); CAST(<stamp> AS DATETIME);
        CAST(<offset> AS DATETIME); STR_TO_DATE(<day>, '%d/%m/%Y');
        STR_TO_DATE(DATE_FORMAT(<w>, '%b %e %Y %r'), '%b %e %Y %r'); CAST(CONCAT(<w>) AS DATE)'''),
    't': rules('''TIME(<w>); CAST(<t> AS TIME); TIMEDIFF(<t>, <t>); ADDTIME(<t>, <t>); SEC_TO_TIME(<i>);
        (<t> <sign> INTERVAL <count> <clock>); MAKETIME(<count>, 30, 0); SUBTIME(<t>, <t>);
        SEC_TO_TIME(ABS(<D>)); TIMEDIFF(<w> + INTERVAL 1 HOUR, <w> + INTERVAL 1 SECOND)'''),
    'j': rules('''JSON_EXTRACT(<j>, <path>); JSON_EXTRACT(<j>, <path>); JSON_ARRAY(<v>, <j>);
        JSON_OBJECT('b', <p>, 'a', <v>); JSON_SET(<j>, <path>, <v>); JSON_REMOVE(<j>, '$.a'); JSON_KEYS(<j>);
        JSON_MERGE_PATCH(<j>, <j>); COALESCE(<j>, <j>); JSON_INSERT(<j>, <path>, <v>);
        JSON_REPLACE(<j>, <path>, <v>); JSON_ARRAY_APPEND(<j>, <path>, <v>); JSON_MERGE_PRESERVE(<j>, <j>);
        JSON_ARRAY_INSERT(<j>, '$[1]', <v>); JSON_SEARCH(<j>, 'all', <like> COLLATE utf8mb4_bin);
        JSON_EXTRACT(<j>, '$.*'); JSON_EXTRACT(<j>, '$[last]', '$[0 to 1]')'''),
}
UNIONS = {'n': 'iiddf', 'x': 'id', 'v': 'iFs', 'a': 'iidFsswt', '=': 'iidfssswwtb'}
MIXES = re.compile(r'BETWEEN|IN \(|IF|CASE|COALESCE|GREATEST|LEAST|LEAD')
HOLE = re.compile(r'<([a-z]+|[A-Z=])>')


class Expressions:
    def __init__(self, dice, columns, writes=False):
        """`columns`: the types by name. In `writes`, the query plan would decide whether a condition
        with a value of the wrong type fails."""
        self.dice, self.columns, self.writes = dice, columns, writes
        self.mixed = False  # will the expression get one type together with others?

    def value(self, column_type, misfits=.04):
        if self.dice.random() < .08:
            return Value(None)
        fits = self.dice.random() >= misfits
        return Value(self.dice.choice(column_type.values if fits else column_type.misfits))

    def column(self, kinds='idfsbwty'):
        names = [name for name, t in self.columns.items() if t.kind in kinds]
        return self.dice.choice(names) if names else None

    def leaf(self, kind):
        name = self.column(kind)
        if name and self.dice.random() < .75:
            sql = self.columns[name].sql
            if sql.startswith(('BIT', 'YEAR') if self.mixed else 'BIT'):
                return expression(f'({name} + 0)')
            if sql.startswith(('FLOAT(', 'DOUBLE(')) or self.mixed and sql == 'FLOAT':
                return expression(f'({name} + 0e0)')
            return expression(name)
        value = self.dice.choice(LITERALS[kind])
        template = {'w': 'DATE {}' if len(str(value)) == 10 else 'TIMESTAMP {}', 't': 'TIME {}',
                    'j': 'CAST({} AS JSON)'}.get(kind, '{}')
        return expression(template, literal(value))

    def search(self):
        """A condition that an index can serve."""
        name = self.column()
        misfits = .04 * (self.columns[name].kind != 'w' and not self.writes)
        values = [self.value(self.columns[name], misfits) for _ in range(3)]
        if self.columns[name].kind == 't':  # MySQL rounds a constant, and misses parameters in a list
            values = ['TIME ' + literal(self.dice.choice(LITERALS['t'])) for _ in values]
        if self.columns[name].kind == 'w':  # MySQL rounds a parameter to the column's type
            values = [literal(v.value) if '.' in str(v.value) else v for v in values]
        form = self.dice.random()
        if self.columns[name].sql.startswith('FLOAT('):  # otherwise MySQL's query plan decides
            return expression(f'({name} = {{}})', literal(self.dice.choice(LITERALS['d'][:-1])))
        if self.columns[name].sql.startswith(('TIME(', 'YEAR')):  # MySQL misses rows in lists
            form = 1
        if form < .15:
            return expression(f'({name} BETWEEN {{}} AND {{}})', *values[:2])
        if form < .3:
            return expression(f'({name} {self.dice.choice(WORDS["not"])}IN ({{}}))', listing(values))
        operator = self.dice.choice(WORDS['op'])
        if operator == '<=>':  # with a parameter, MySQL finds at most one NULL in a unique key
            return expression(f'({name} <=> {{}})', render(values[0]))
        return expression(f'({name} {operator} {{}})', values[0])

    def expand(self, rule, depth, same=None):
        same = same or self.dice.choice(UNIONS['='])
        same = 'w' if same == 't' and 'IN (' in rule else same  # MySQL misses times in lists
        outer, self.mixed = self.mixed, self.mixed or bool(MIXES.search(rule))
        children = [self.dice.choice(WORDS[hole]) if hole in WORDS else
                    self.make(same if hole == '=' else hole, depth) for hole in HOLE.findall(rule)]
        self.mixed = outer
        return expression(HOLE.sub('{}', rule), *children)

    def make(self, kind, depth=2):
        depth *= not kind.isupper()
        kind = self.dice.choice(UNIONS.get(kind.lower(), kind))
        return dataclasses.replace(self.of_kind(kind.lower(), depth * kind.islower()), kind=kind.lower())

    def of_kind(self, kind, depth):
        if depth <= 0 or self.dice.random() < .25:
            return self.search() if kind == 'p' else self.leaf(kind)
        if kind not in 'pjy' and self.dice.random() < .15:
            rule = self.dice.choice(CHOICES)
            if kind == 'd':  # MySQL would show the digits of the chosen operand
                rule = f'CAST({rule} AS DECIMAL(40,18))'
            elif kind in 'wt':  # MySQL's NULLIF returns these as strings
                rule = rule.replace('NULLIF', 'IFNULL')
            return self.expand(rule, depth - 1, kind)
        return self.expand(self.dice.choice(RULES[kind]), depth - 1)

    def any(self, depth=2):
        return self.make(self.dice.choice('ppiiddfsswwtjb'), depth)
