"""A call of every function that drover supports, with ordinary arguments, for operands.py.

Calls are listed by the kind of their result (values.py; g is a geometry). <x> stands for a column or literal
of that kind, or for one of WORDS. As a program, this prints the functions that the planner's source names and
that are neither called here nor excluded, and fails if there is one.
"""
import pathlib
import re
import sys

from expressions import WORDS as COMMON_WORDS, rules

WORDS = COMMON_WORDS | {
    'small': ['1', '2', '3'],
    'search': ["'wool'", "'red wool'", "'sock'"],
    'boolean': ["'+wool'", "'wool -red'", "'soc*'", "'\"red wool\"'", "'red sock'"],
    'wkt': ["'POINT(1 2)'", "'POINT(-3.5 10)'"],
    'key': ["'$.a'", "'$.a'", "'$.b'", "'$.c'", "'$.\"a\"'", "'$[0]'"],
    'document': ["'1'", "'\"a\"'", "'null'", "'true'", "'[1, 2]'", "'{\"a\": 1}'", "'2.5'"],
    'period': ['202401', '199912'],
    'over': ['OVER (ORDER BY id)', 'OVER (PARTITION BY part ORDER BY id)',
             'OVER (ORDER BY id ROWS BETWEEN 1 PRECEDING AND 1 FOLLOWING)'],
    'ranked': ['OVER (ORDER BY i)', 'OVER (PARTITION BY part ORDER BY d DESC)', 'OVER (ORDER BY s)'],
}
SCALARS = {  # DAYNAME is in CONCAT, because MySQL would convert it to the weekday's number
    'i': rules('''SIGN(<n>); ABS(<i>); CEIL(<x>); CEILING(<d>); FLOOR(<x>); ROUND(<i>, <count>);
        TRUNCATE(<i>, <count>); MOD(<i>, <small>); BIT_COUNT(<i>); CRC32(<s>); INTERVAL(<x>, 1, 10);
        ISNULL(<a>); LENGTH(<a>); OCTET_LENGTH(<s>); BIT_LENGTH(<s>); CHAR_LENGTH(<s>); CHARACTER_LENGTH(<a>);
        LOCATE('b', <s>); LOCATE('b', <s>, <small>); POSITION('b' IN <s>); INSTR(<s>, 'b'); ASCII(<s>);
        ORD(<s>); STRCMP(<s>, <s>); FIELD(<s>, 'a', 'rene', 'ab'); FIELD(<i>, 3, 1, 2); FIND_IN_SET(<s>, <s>);
        FIND_IN_SET(<i>, '1,2,10'); REGEXP_INSTR(<s>, <regexp>); REGEXP_LIKE(<s>, <regexp>);
        REGEXP_LIKE(<s>, <regexp>, 'c'); UNCOMPRESSED_LENGTH(COMPRESS(<s>)); INET_ATON(ip); IS_IPV4(ip);
        IS_IPV6(ip); IS_IPV4_COMPAT(INET6_ATON(ip)); IS_IPV4_MAPPED(INET6_ATON(ip)); IS_UUID(uuid);
        YEAR(<w>); QUARTER(<w>); MONTH(<w>); DAY(<w>); DAYOFMONTH(<w>); DAYOFYEAR(<w>); DAYOFWEEK(<w>);
        WEEKDAY(<w>); WEEKOFYEAR(<w>); WEEK(<w>); WEEK(<w>, <mode>); YEARWEEK(<w>, <mode>); HOUR(<w>);
        HOUR(<t>); MINUTE(<w>); SECOND(<t>); MICROSECOND(<w>); TO_DAYS(<w>); TO_SECONDS(<w>);
        TIME_TO_SEC(<t>); PERIOD_ADD(<period>, <small>); PERIOD_DIFF(<period>, <period>); DATEDIFF(<w>, <w>);
        TIMESTAMPDIFF(<unit>, <w>, <w>); EXTRACT(<units> FROM <w>); UNIX_TIMESTAMP(); JSON_DEPTH(<j>);
        JSON_LENGTH(<j>); JSON_LENGTH(<j>, <key>); JSON_VALID(note); JSON_CONTAINS(<j>, <document>);
        JSON_CONTAINS(<j>, <document>, <key>); JSON_OVERLAPS(<j>, <document>);
        JSON_CONTAINS_PATH(<j>, 'one', <key>); (<i> MEMBER OF (<j>)); ST_SRID(<g>); CAST(<n> AS SIGNED);
        CAST(<s> AS SIGNED); CAST(ABS(<i>) AS UNSIGNED); CAST(JSON_EXTRACT(<j>, <key>) AS SIGNED);
        JSON_VALUE(<j>, '$.c' RETURNING SIGNED); COERCIBILITY(s); BENCHMARK(1, <i>); IF(<p>, <i>, <i>);
        IFNULL(<i>, 0); NULLIF(<i>, <i>); COALESCE(<i>, <i>); GREATEST(<i>, <i>); LEAST(<i>, <i>);
        ANY_VALUE(<i>); NAME_CONST('n', 7); CASE <s> WHEN 'a' THEN 1 WHEN 'ab' THEN 2 ELSE 3 END;
        CASE JSON_EXTRACT(<j>, <key>) WHEN 'null' THEN NULL WHEN true THEN true ELSE false END'''),
    'd': rules('''ABS(<d>); ROUND(<d>); ROUND(<d>, <count>); TRUNCATE(<d>, <count>); MOD(<d>, <small>);
        UNIX_TIMESTAMP(<w>); CAST(<n> AS DECIMAL(12,3)); CONVERT(<s>, DECIMAL(10,2));
        CAST(JSON_EXTRACT(<j>, <key>) AS DECIMAL(10,2)); JSON_VALUE(<j>, '$.c' RETURNING DECIMAL(8,2));
        IF(<p>, <x>, <d>); IFNULL(<d>, 0); COALESCE(<d>, <x>); NULLIF(<d>, <x>); GREATEST(<d>, <x>);
        LEAST(<x>, <d>); CASE WHEN <p> THEN <d> ELSE 0 END'''),
    'f': rules('''SQRT(<n>); EXP(<small>); EXP(<n> / 1000); SIN(<n>); COS(<n>); TAN(<n>); COT(id); ASIN(<n>);
        ACOS(<n>); ATAN(<n>); ATAN2(<n>, id); DEGREES(<n>); RADIANS(<n>); LN(<n>); LOG(<n>); LOG(2, <n>);
        LOG2(<n>); LOG10(<n>); POW(<n>, 2); POWER(2, id); PI(); ABS(<f>); ROUND(<f>, <count>); ROUND(<s>);
        TRUNCATE(<f>, <count>); CEIL(<f>); FLOOR(<f>); MOD(<f>, <small>); RAND(id); CAST(<n> AS DOUBLE);
        CAST(<n> AS FLOAT); IFNULL(<f>, 0); COALESCE(<f>, <n>); IF(<p>, <f>, <n>); GREATEST(<f>, <n>);
        NULLIF(<f>, 0); ST_X(<g>); ST_Y(<g>); ST_LATITUDE(ST_SRID(<g>, 4326));
        ST_LONGITUDE(ST_SRID(<g>, 4326)); ST_DISTANCE_SPHERE(<g>, <g>); MATCH(body) AGAINST(<search>);
        MATCH(title) AGAINST(<search>); MATCH(body) AGAINST(<boolean> IN BOOLEAN MODE);
        JSON_VALUE(<j>, '$.c' RETURNING DOUBLE)'''),
    's': rules('''CONV(<i>, 10, 16); BIN(<i>); OCT(<i>); HEX(<i>); HEX(<s>); CONCAT(<a>, <a>); CONCAT(<n>);
        CONCAT_WS('-', <a>, <a>); LEFT(<a>, <count>); RIGHT(<a>, <count>); SUBSTRING(<a>, <count>);
        SUBSTR(<s>, <small>, <count>); MID(<s>, <small>, <small>); SUBSTRING_INDEX(<s>, ',', <count>);
        SUBSTRING_INDEX(ip, '.', <count>); LTRIM(<s>); RTRIM(<s>); TRIM(<a>); TRIM(LEADING '1' FROM <a>);
        REPLACE(<a>, '1', '2'); REPLACE(<s>, 'a', <s>); INSERT(<s>, 1, <small>, <s>); REPEAT(<s>, <count>);
        SPACE(<count>); LPAD(<a>, 5, '0'); RPAD(<s>, <small>, <s>); UPPER(<s>); UCASE(<a>); LOWER(<s>);
        LCASE(<j>); REVERSE(<s>); SOUNDEX(title); QUOTE(<s>); ELT(<count>, <s>, <s>); ELT(part, <n>, <n>);
        MAKE_SET(id, <s>, 'x'); EXPORT_SET(id, '1', '0', '', 4); REGEXP_SUBSTR(<s>, <regexp>);
        REGEXP_REPLACE(<s>, <regexp>, '[$0]'); REGEXP_REPLACE(<s>, <regexp>, '', 1, 0, 'i'); MD5(<a>);
        SHA(<s>); SHA1(<a>); SHA2(<s>, 256); TO_BASE64(<s>); INET_NTOA(ABS(<i>)); INET6_NTOA(INET6_ATON(ip));
        BIN_TO_UUID(UUID_TO_BIN(uuid)); CONCAT(DAYNAME(<w>)); MONTHNAME(<w>); DATE_FORMAT(<w>, <format>);
        DATE_FORMAT(<w>, '%Y%m'); TIME_FORMAT(<t>, '%H:%i'); FROM_UNIXTIME(ABS(<i>), <format>);
        GET_FORMAT(DATE, 'ISO'); FORMAT(<n>, <small>); CHAR(64 + id USING utf8mb4); CHARSET(<s>);
        COLLATION(s); CONVERT(<s> USING utf8mb4); CAST(<a> AS CHAR); CAST(<j> AS CHAR); JSON_QUOTE(<s>);
        JSON_UNQUOTE(<j>); JSON_UNQUOTE(JSON_EXTRACT(<j>, <key>)); (j ->> <key>); JSON_VALUE(<j>, <key>);
        JSON_TYPE(<j>); JSON_TYPE(JSON_EXTRACT(<j>, <key>)); JSON_PRETTY(<j>); ST_ASTEXT(<g>); ST_ASWKT(<g>);
        IF(<p>, <s>, <n>); IFNULL(<a>, ''); COALESCE(<s>, <s>); NULLIF(<s>, ''); GREATEST(<s>, <s>);
        LEAST(<s>, <s>); COALESCE(<j>, '[]'); IFNULL(JSON_EXTRACT(<j>, <key>), 0);
        DATE_ADD(<stamp>, INTERVAL id DAY); ADDTIME('2024-02-29 13:05:09', <t>);
        IF(<p>, j -> <key>, 0);
        CASE JSON_EXTRACT(<j>, <key>) WHEN 'null' THEN NULL ELSE JSON_UNQUOTE(j -> '$.a') END'''),
    'b': rules('''UNHEX(HEX(<s>)); AES_ENCRYPT(<s>, 'key'); AES_DECRYPT(AES_ENCRYPT(<s>, 'key'), 'key');
        UNCOMPRESS(COMPRESS(<s>)); FROM_BASE64(TO_BASE64(<s>)); INET6_ATON(ip); UUID_TO_BIN(uuid);
        UUID_TO_BIN(uuid, 1); CHAR(48 + id); CAST(<s> AS BINARY); CONCAT(<b>, <b>); LEFT(<b>, <small>);
        ST_ASBINARY(<g>); ST_ASWKB(<g>); COALESCE(<b>, <b>)'''),
    'w': rules('''DATE(<w>); TIMESTAMP(<w>); TIMESTAMP(<w>, <t>); LAST_DAY(<w>); FROM_DAYS(739000 + <i>);
        MAKEDATE(2024, id); STR_TO_DATE(DATE_FORMAT(<w>, '%d/%m/%Y'), '%d/%m/%Y');
        STR_TO_DATE(<stamp>, '%Y-%m-%d %H:%i:%s'); ADDTIME(<w>, <t>); SUBTIME(<w>, <t>);
        CONVERT_TZ(<w>, '+00:00', '+05:30'); DATE_ADD(<w>, INTERVAL <count> <unit>);
        DATE_SUB(<w>, INTERVAL id <unit>); ADDDATE(<w>, <i>); SUBDATE(<w>, <count>);
        TIMESTAMPADD(<unit>, <count>, <w>); FROM_UNIXTIME(1700000000 + <x>); NOW(); NOW(3);
        CURRENT_TIMESTAMP(); LOCALTIME(); LOCALTIMESTAMP(); UTC_TIMESTAMP(); CURDATE(); CURRENT_DATE();
        UTC_DATE(); CAST(<w> AS DATE); CAST(<w> AS DATETIME); CAST(<stamp> AS DATETIME(6));
        COALESCE(<w>, <w>); IF(<p>, <w>, <w>); GREATEST(<w>, <w>); LEAST(<w>, <w>)'''),
    't': rules('''TIME(<w>); MAKETIME(id, 30, 0); SEC_TO_TIME(<x>); TIMEDIFF(<t>, <t>); TIMEDIFF(dt, dt6);
        ADDTIME(<t>, <t>); SUBTIME(<t>, <t>); CURTIME(); CURRENT_TIME(); UTC_TIME(); CAST(<w> AS TIME);
        COALESCE(<t>, <t>); GREATEST(<t>, <t>)'''),
    'j': rules('''JSON_ARRAY(<v>, <j>); JSON_OBJECT('a', <v>, 'b', <p>); JSON_EXTRACT(<j>, <key>);
        JSON_EXTRACT(<j>, <key>); (j -> <key>); JSON_EXTRACT(<document>, '$'); JSON_KEYS(<j>);
        JSON_SEARCH(<j>, 'one', <like>); JSON_SET(<j>, <key>, <v>); JSON_INSERT(<j>, <key>, <v>);
        JSON_REPLACE(<j>, <key>, <v>); JSON_REMOVE(<j>, <key>); JSON_ARRAY_APPEND(<j>, '$', <v>);
        JSON_ARRAY_INSERT(<j>, '$[0]', <v>); JSON_MERGE(<j>, <j>); JSON_MERGE_PRESERVE(<j>, <document>);
        JSON_MERGE_PATCH(<j>, <j>); CAST(<document> AS JSON); CAST(<x> AS JSON); COALESCE(<j>, <j>);
        IF(<p>, <j>, <j>); NULLIF(JSON_EXTRACT(<j>, <key>), CAST('null' AS JSON))'''),
    'g': rules('''POINT(id, <small>); ST_GEOMFROMTEXT(<wkt>); ST_POINTFROMTEXT(<wkt>);
        ST_GEOMFROMWKB(ST_ASBINARY(<g>)); ST_X(<g>, id)'''),
}
AGGREGATES = {
    'i': rules('''COUNT(*); COUNT(<a>); COUNT(DISTINCT <a>); MIN(<i>); MAX(<i>); BIT_AND(id); BIT_OR(u);
        BIT_XOR(id)'''),
    'd': rules('SUM(<x>); SUM(DISTINCT <x>); AVG(<x>); AVG(DISTINCT <x>); MIN(<d>); MAX(<d>); SUM(<p>)'),
    'f': rules('''SUM(<f>); AVG(<f>); MIN(<f>); MAX(<f>); STD(<n>); STDDEV(<n>); STDDEV_POP(<n>);
        STDDEV_SAMP(<n>); VARIANCE(<n>); VAR_POP(<n>); VAR_SAMP(<n>)'''),
    's': rules('''GROUP_CONCAT(<a> ORDER BY id); GROUP_CONCAT(DISTINCT i ORDER BY i SEPARATOR ''); MIN(title);
        MAX(ip)'''),
    'w': rules('MIN(<w>); MAX(<w>)'),
    't': rules('MIN(<t>); MAX(<t>)'),
    'j': rules('JSON_ARRAYAGG(part); JSON_OBJECTAGG(id, <v>)'),  # the order of an array is undefined
}
WINDOWS = {
    'i': rules('''ROW_NUMBER() <over>; RANK() <ranked>; DENSE_RANK() <ranked>; NTILE(<small>) <over>;
        COUNT(<a>) <over>; LAG(<i>) <over>; LEAD(<i>, 1, 0) <over>; MAX(<i>) <over>; BIT_OR(id) <over>'''),
    'd': rules('''SUM(<x>) <over>; AVG(<x>) <over>; LAG(<d>, 1, 0) <over>; FIRST_VALUE(<d>) <over>;
        MIN(<d>) <over>'''),
    'f': rules('''PERCENT_RANK() <ranked>; CUME_DIST() <ranked>; SUM(<f>) <over>; AVG(<f>) <over>;
        LEAD(<f>) <over>; LAST_VALUE(<f>) <over>; MAX(<f>) <over>; STDDEV(<n>) <over>'''),
    's': rules('LAG(<s>) <over>; NTH_VALUE(<s>, 2) <over>; MAX(title) <over>'),
    'w': rules('LAG(<w>) <over>; FIRST_VALUE(<w>) <over>; MAX(<w>) <over>'),
    't': rules('LEAD(<t>) <over>; MIN(<t>) <over>'),
    'j': rules('LAG(<j>) <over>'),
}
EXCLUDED = {
    'it is random or reads the real clock': 'UUID UUID_SHORT RANDOM_BYTES SYSDATE',
    'it describes the server or the session': '''VERSION CONNECTION_ID USER CURRENT_USER SESSION_USER
        SYSTEM_USER CURRENT_ROLE LAST_INSERT_ID ROW_COUNT FOUND_ROWS LOAD_FILE DATABASE SCHEMA''',
    'MySQL 8.4 lacks it': '''ADD_MONTHS CHR CRC32C DECODE_ORACLE JSON_COMPACT JSON_DETAILED JSON_EQUALS
        JSON_EXISTS JSON_LOOSE JSON_NORMALIZE JSON_QUERY LENGTHB MEDIAN NATURAL_SORT_KEY NVL NVL2 OLD_PASSWORD
        PASSWORD PERCENTILE_CONT PERCENTILE_DISC SFORMAT SYS_GUID TO_CHAR''',
    'it needs ROLLUP, which structures.py generates': 'GROUPING',
    'it is a keyword or a part of a name': '''CURRENT ROW DATETIME FROM JSON_ ST_ MBR SELECT UNBOUNDED GEOM
        LINE POLY MPOINT MLINE MPOLY GEOMCOLL NULL HY000''',
}


def planner_names():
    """The words of the strings that hold only names in capitals, apart from the functions that it rejects."""
    directory = pathlib.Path(__file__).resolve().parents[3] / 'agent/planner/expr'
    files = [*directory.glob('call/*.c'), directory / 'clock.c', directory / 'times.c']
    source = re.sub(r'(?s)bool call_lacks\(.*?\n}', '', ''.join(file.read_text() for file in files))
    lists = re.findall(r'"([A-Z][A-Z0-9_]*(?: [A-Z][A-Z0-9_]*)*)"', re.sub(r'"\s+"', '', source))
    return set(' '.join(lists).split())


def uncovered():
    calls = ' '.join(' '.join(kind) for table in (SCALARS, AGGREGATES, WINDOWS) for kind in table.values())
    called = re.findall(r'(?:ST_(?:GEOM)?)?(\w+)\(', calls)  # as the table of spatial functions names them
    return planner_names() - set(called) - set(' '.join(EXCLUDED.values()).split())


if __name__ == '__main__':
    missing = sorted(uncovered())
    print(f'{len(planner_names())} names; neither called nor excluded:', *missing or ['none'])
    sys.exit(bool(missing))
