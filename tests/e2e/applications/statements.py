"""What the comparison needs to know about the text of a statement, which is bytes."""
import re

TOKEN = re.compile(rb"""(?sx) (?P<comment> /\*(?!!).*?\*/ | (?:--\s|\#)[^\n]* )
    | (?P<literal> '(?:[^'\\]++|\\.|'')*+' | "(?:[^"\\]++|\\.|"")*+" | 0x\w+ | \d+(?:\.\d+)?\b )
    | `[^`]*` | \w+ | \S""")
AFTER_ORDER = re.compile(rb"\b(LIMIT|FOR\s+(UPDATE|SHARE)|LOCK\s+IN)\b|;|\Z")


def shape(sql):
    """The statement without its values and comments, as a string."""
    bare = TOKEN.sub(lambda token: {"comment": b" ", "literal": b"?"}.get(token.lastgroup, token[0]), sql)
    text = re.sub(r"\?( ?, ?(\?|NULL))+", "?", " ".join(bare.decode("latin1").split()))
    return re.sub(r"\(\?\)( ?, ?\(\?\))+", "(?)", text)


def literal(value):
    if isinstance(value, bytes):
        return b"'%s'" % value.replace(b"\\", b"\\\\").replace(b"'", b"''")
    return b"NULL" if value is None else repr(value).encode()


def with_values(sql, values):
    values = iter(values)
    return TOKEN.sub(lambda token: literal(next(values, None)) if token[0] == b"?" else token[0], sql)


def outline(sql):
    """In upper case, with spaces in place of values, comments, quoted names and all within parentheses."""
    def replace(token):
        nonlocal depth
        depth += {b"(": 1, b")": -1}.get(token[0], 0)
        return b" " * len(token[0]) if depth or token.lastgroup or token[0][:1] == b"`" else token[0].upper()

    depth = 0
    return TOKEN.sub(replace, sql)


def has(sql, pattern):
    """Whether the outermost query has that clause."""
    return bool(re.search(rb"\b%s\b" % pattern, outline(sql)))


def has_offset(sql):
    return bool(re.search(rb"\bLIMIT\s+(,|OFFSET\b)", outline(sql)))


def without_ties(sql, columns, direction):
    """The query, with all its columns as further sort keys."""
    at = AFTER_ORDER.search(outline(sql)).start()
    keys = b", ".join(b"%d %s" % (number + 1, direction) for number in range(columns))
    return b"%s\n%s %s %s" % (sql[:at], b"," if has(sql, rb"ORDER\s+BY") else b"ORDER BY", keys, sql[at:])
