"""Column types, and values at and around their limits.

Each type has a kind: i integer, d decimal, f floating point, s string, b binary string, w date with or
without a time, t time, y year, j JSON.
"""
import collections
from decimal import Decimal

# `values` fit the type. `misfits` are rounded, converted, truncated or rejected.
Type = collections.namedtuple('Type', 'sql kind values misfits')

COLLATIONS = ['utf8mb4_' + name for name in
              'bin general_ci unicode_ci unicode_520_ci 0900_ai_ci 0900_as_ci 0900_as_cs 0900_bin'.split()]
STRINGS = ['', ' ', 'a', 'A', 'a ', 'ä', 'ab', 'Ab', 'a-b', 'a_b', 'a b', 'b', 'rene', 'René', 'Rene\u0301',
           'ß', 'ss', 'æ', 'ae', 'Ж', 'ж', '日本', '한', '😀', '👍', '12', '1.50', '-3', '5x', "it's", 'a,b',
           '%']
BYTES = [b'', b'a', b'A', b'a ', b'a\0', b'\0', b'\xff\xfe', b'12']
DATES = ['2024-02-29', '2024-01-31', '2023-12-31', '2000-01-01', '1999-12-31', '2021-01-03', '1970-01-02']
DATETIMES = ['2024-02-29 00:00:00', '2024-02-29 13:05:09', '2023-12-31 23:59:59', '2000-01-01 00:00:01',
             '2024-01-31 09:30:00.250', '1999-12-31 23:59:59.999999', '2038-01-18 03:14:07.5']
TIMES = ['00:00:00', '09:30:00', '13:05:09', '23:59:59.5', '-01:30:00', '100:00:00', '00:00:01.250']
DOCUMENTS = ['1', '10', '2.5', '"a"', '"A"', '"10"', 'true', 'false', 'null', '[]', '{}', '[1, 2, 3]',
             '[1,"a",[2]]', '{"b":1,"a":2}', '{"a": 10, "bb": null}', '{"a": "é", "b": [1, 2]}',
             '{"a": {"b": true}}', '{"a": 1.50, "a": 9}', '{"a":"\\u00e9\\n"}']
INTEGERS = [0, 1, 2, 3, 7, 10, 12, 100, -1, -3]
# None lies between -1 and 0: MySQL takes 0 > -0.5 for false in a DECIMAL(10,0).
DECIMALS = [Decimal(text) for text in '0.0 0.1 0.5 1.10 2.20 3.30 1.5 2.5 -1.5 -2.50 19.99 1.075'.split()]
DOUBLES = [0.0, 0.1, 0.5, 1.0, 1.5, 2.5, -2.5, 19.99, 100.0, 1e-3]
LITERALS = {'i': INTEGERS, 'd': DECIMALS, 'f': DOUBLES, 's': STRINGS, 'b': BYTES, 'w': DATES + DATETIMES,
            't': [time for time in TIMES if '.' not in time], 'y': [1999, 2024], 'j': DOCUMENTS}
NOT_NUMBERS = ['12', ' 7', '1.5', '1e1', '5x', '', Decimal('2.5'), 2.5]


def integer(dice, _):
    name, bits = dice.choice([('TINYINT', 8), ('SMALLINT', 16), ('MEDIUMINT', 24), ('INT', 32), ('INT', 32),
                              ('BIGINT', 64), ('BIGINT', 64)])
    low, high = (0, 2**bits - 1) if dice.random() < .3 else (-2**(bits - 1), 2**(bits - 1) - 1)
    values = [v for v in INTEGERS if v >= low] * 2 + [low, high, high - 1]
    return Type(name + ' UNSIGNED' * (low == 0), 'i', values, [low - 1, high + 1] + NOT_NUMBERS)


def exact(dice, _):
    digits, scale = dice.choice([(5, 2), (10, 2), (10, 2), (11, 0), (15, 4), (16, 2), (17, 6), (18, 8),
                                 (19, 4), (20, 0), (30, 10), (32, 18)])
    edges = [Decimal(f'{sign}{text[:digits]}e-{scale}')
             for sign in '+-' for text in ('9' * 65, '1234567890' * 7)] + [Decimal(f'1e-{scale}')]
    return Type(f'DECIMAL({digits},{scale})', 'd', DECIMALS + edges, [10**(digits - scale)] + NOT_NUMBERS)


def floating(dice, _):
    name = dice.choice(['DOUBLE', 'DOUBLE', 'FLOAT', 'FLOAT(8,2)', 'DOUBLE(10,3)'])
    return Type(name, 'f', DECIMALS if '(' in name else DOUBLES + [Decimal('19.99'), 1234.75],
                [1e15, 123456.75] + NOT_NUMBERS)


def string(dice, collation):
    name = dice.choice(['VARCHAR(8)', 'VARCHAR(40)', 'VARCHAR(40)', 'CHAR(6)', 'TEXT'])
    collation = collation if dice.random() < .9 or collation.endswith('_bin') else 'utf8mb4_bin'
    return Type(f'{name} COLLATE {collation}', 's', STRINGS, ['abcdefghij', 'a' + ' ' * 9, 12, DECIMALS[3]])


def date(dice, _):
    name = dice.choice(['DATE', 'DATE', 'DATETIME', 'DATETIME(3)', 'DATETIME(6)', 'TIMESTAMP',
                        'TIMESTAMP(2)'])
    return Type(name, 'w', DATES if name == 'DATE' else DATETIMES,
                ['2024-1-5', 20240229, '2024-02-29T10:00:00', '2023-02-29', '1000-01-01', '0000-00-00', 'x',
                 '2024-02-29 23:30:00-02:00', '1970-01-01 05:00:00', '2038-01-19 05:00:00'])


def other(dice, collation):
    return dice.choice([
        Type('TIME', 't', TIMES, ['9:30', 93000, '839:00:00', '1 02:00:00']),
        Type('TIME(3)', 't', TIMES, ['838:59:59', '00:61:00']),
        Type('JSON', 'j', DOCUMENTS, ['{', '']),
        Type('JSON', 'j', DOCUMENTS, ['a']),
        Type('YEAR', 'y', [1901, 1999, 2024, 2155], [0, 24, '70', 1900]),
        Type('BIT(8)', 'i', [0, 1, 7, 65], [256]),
        Type('BOOLEAN', 'i', [0, 1], [2]),
        Type(f"ENUM('b','a','ab') COLLATE {collation}", 's', ['a', 'b', 'ab'], ['A', 'c', 2, 'a ']),
        Type(f"SET('b','a') COLLATE {collation}", 's', ['', 'a', 'b', 'a,b'], ['A', 'c', 3]),
        Type(dice.choice(['VARBINARY(4)', 'BINARY(2)', 'BLOB']), 'b', BYTES, [b'abcde', 'é']),
    ])


def any_type(dice, collation):
    return dice.choice([integer, integer, exact, exact, floating, string, string, date, other, other])(
        dice, collation)
