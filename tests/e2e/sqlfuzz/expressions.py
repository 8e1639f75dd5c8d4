"""Random expressions.

A rule is SQL in which <x> stands for an expression of a kind (values.py) or for one of WORDS. Further kinds
are p, a predicate; n, any number; x, an exact one; a, anything that converts to a string; and =, one kind
that is the same throughout the rule.
"""
import dataclasses
import re

from tree import Value, expression, listing, literal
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
    'format': ["'%Y-%m-%d'", "'%H:%i'", "'%e %b %y %r'", "'%x-%v %W'", "'%j %f'"],
    'path': ["'$'", "'$.a'", "'$.a'", "'$.b'", "'$[0]'", "'$[1]'", "'$.a.b'"],
}
CHOICES = rules('''IF(<p>, <=>, <=>); COALESCE(<=>, <=>); IFNULL(<=>, <=>); NULLIF(<=>, <=>);
    CASE WHEN <p> THEN <=> END; CASE <i> WHEN <i> THEN <=> ELSE <=> END; GREATEST(<=>, <=>);
    LEAST(<=>, <=>)''')
RULES = {
    'p': rules('''(<=> <op> <=>); (<=> <op> <=>); (<n> <op> <n>); (<n> <op> <n>); (<s> <op> <n>);
        (<=> <not>BETWEEN <=> AND <=>); (<n> BETWEEN <n> AND <n>); (<=> <not>IN (<=>, <=>));
        ((<=>, <i>) <op> (<=>, <i>)); (<a> IS <not>NULL); (<n> IS <not>TRUE); (<p> AND <p>); (<p> AND <p>);
        (<p> OR <p>); (<p> XOR <p>); (NOT <p>); (<s> <not>LIKE <like>); (<s> LIKE <like>);
        (<s> REGEXP <regexp>); (<j> <op> <j>); (<j> <op> <count>); (<j> = <s>); JSON_CONTAINS(<j>, <j>);
        (<i> MEMBER OF (<j>))'''),
    'i': rules('''(<i> <arith> <i>); (<i> <arith> <i>); (<x> DIV <x>); (<i> % <i>); (- <i>); ABS(<i>);
        SIGN(<n>); <p>; (<i> & <i>); (<i> | <i>); (<i> >> <mode>); CAST(<n> AS SIGNED);
        CAST(<i> AS UNSIGNED); CAST(<s> AS SIGNED); FLOOR(<x>); CEIL(<x>); ROUND(<i>, <count>);
        LENGTH(<a>); CHAR_LENGTH(<s>); LOCATE(<s>, <s>); (STRCMP(<s>, <s>) + 0); FIELD(<s>, <s>, <s>);
        FIND_IN_SET(<s>, <s>); ASCII(<s>); CRC32(<a>); <part>(<w>); WEEK(<w>, <mode>); <clock>(<t>);
        EXTRACT(<unit> FROM <w>); DATEDIFF(<w>, <w>); TIMESTAMPDIFF(<unit>, <w>, <w>); TIME_TO_SEC(<t>);
        JSON_LENGTH(<j>)'''),
    'd': rules('''(<d> <arith> <x>); (<x> <arith> <d>); (<x> / <x>); (<x> / <x>); (<d> % <x>); (- <d>);
        ABS(<d>); ROUND(<d>); ROUND(<d>, <count>); TRUNCATE(<d>, <count>); CAST(<n> AS DECIMAL(12,3));
        CAST(<x> AS DECIMAL(30,8)); COALESCE(<x>, <d>); UNIX_TIMESTAMP(<w>); (DATE(<w>) + 0);
        (CAST(<w> AS DATETIME(3)) + 0); (<t> + 0)'''),
    'f': rules('''(<f> <arith> <n>); (<n> / <f>); (<s> + <n>); (0 - <f>); ABS(<f>); ROUND(<f>, <count>);
        FLOOR(<f>); SQRT(<n>); POW(<n>, 2); CAST(<n> AS DOUBLE); COALESCE(<n>, <f>)'''),
    's': rules('''CONCAT(<s>, <a>); CONCAT(<a>); CONCAT_WS('-', <s>, <a>); UPPER(<s>); LOWER(<s>); TRIM(<s>);
        TRIM(LEADING 'a' FROM <s>); LEFT(<a>, <count>); RIGHT(<s>, <count>); SUBSTRING(<s>, <count>);
        SUBSTRING(<s>, <count>, <count>); SUBSTRING_INDEX(<s>, <s>, <count>); REPLACE(<s>, <s>, <s>);
        REVERSE(<s>); REPEAT(<s>, <count>); LPAD(<a>, <count>, <s>); INSERT(<s>, 1, <count>, <s>);
        ELT(<count>, <s>, <s>); HEX(<s>); HEX(<i>); HEX(<b>); MD5(<a>); CAST(<a> AS CHAR);
        FORMAT(<x>, <count>); COALESCE(<a>, <s>); DATE_FORMAT(<w>, <format>); DATE_FORMAT(<t>, '%H:%i');
        TIME_FORMAT(<t>, '%H:%i'); MONTHNAME(<w>); JSON_UNQUOTE(<j>); JSON_TYPE(<j>); JSON_QUOTE(<s>);
        CONCAT(JSON_ARRAY(<w>, CAST(<d> AS DECIMAL(9,2))))'''),
    'y': ['YEAR(<w>)'],
    'b': rules('CONCAT(<b>, <b>); LEFT(<b>, <count>); CAST(<s> AS BINARY); UNHEX(HEX(<b>))'),
    'w': rules('''(<w> <sign> INTERVAL <count> <unit>); DATE(<w>); LAST_DAY(<w>); CAST(<w> AS DATETIME);
        CAST(<w> AS DATETIME(2)); TIMESTAMP(<w>, <t>); CONVERT_TZ(<w>, '+00:00', '+05:30');
        FROM_UNIXTIME(<i>); MAKEDATE(2024, <count>); NOW(); CURDATE()'''),
    't': rules('''TIME(<w>); CAST(<t> AS TIME); TIMEDIFF(<t>, <t>); ADDTIME(<t>, <t>); SEC_TO_TIME(<i>);
        (<t> <sign> INTERVAL <count> <clock>); MAKETIME(<count>, 30, 0)'''),
    'j': rules('''JSON_EXTRACT(<j>, <path>); JSON_EXTRACT(<j>, <path>); JSON_ARRAY(<v>, <j>);
        JSON_OBJECT('b', <p>, 'a', <v>); JSON_SET(<j>, <path>, <v>); JSON_REMOVE(<j>, '$.a'); JSON_KEYS(<j>);
        JSON_MERGE_PATCH(<j>, <j>); COALESCE(<j>, <j>)'''),
}
UNIONS = {'n': 'iiddf', 'x': 'id', 'v': 'ifs', 'a': 'iidfsswt', '=': 'iidfssswwtb'}
HOLE = re.compile(r'<([a-z]+|=)>')


class Expressions:
    def __init__(self, dice, columns):
        """`columns`: the types by name."""
        self.dice, self.columns = dice, columns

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
            return expression(name)
        value = self.dice.choice(LITERALS[kind])
        template = {'w': 'DATE {}' if len(str(value)) == 10 else 'TIMESTAMP {}', 't': 'TIME {}',
                    'j': 'CAST({} AS JSON)'}.get(kind, '{}')
        return expression(template, literal(value))

    def search(self):
        """A condition that an index can serve."""
        name = self.column()
        values = [self.value(self.columns[name], .04 * (self.columns[name].kind != 'w')) for _ in range(3)]
        if self.columns[name].kind == 't':  # MySQL rounds a constant, and misses parameters in a list
            values = ['TIME ' + literal(self.dice.choice(LITERALS['t']).split('.')[0]) for _ in values]
        form = self.dice.random()
        if form < .15:
            return expression(f'({name} BETWEEN {{}} AND {{}})', *values[:2])
        if form < .3 and not self.columns[name].sql.startswith(('TIME(', 'FLOAT(')):  # MySQL misses rows
            return expression(f'({name} {self.dice.choice(WORDS["not"])}IN ({{}}))', listing(values))
        return expression(f'({name} {self.dice.choice(WORDS["op"])} {{}})', values[0])

    def expand(self, rule, depth, same=None):
        same = same or self.dice.choice(UNIONS['='])
        children = [self.dice.choice(WORDS[hole]) if hole in WORDS else
                    self.make(same if hole == '=' else hole, depth) for hole in HOLE.findall(rule)]
        return expression(HOLE.sub('{}', rule), *children)

    def make(self, kind, depth=2):
        kind = self.dice.choice(UNIONS.get(kind, kind))
        return dataclasses.replace(self.of_kind(kind, depth), kind=kind)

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
