"""Text that drover could mistake for its own: markers, suffixes of names, and error messages."""

FORGED = "forged"  # follows each imitation of an error number

MARKERS = ["/*my1 ", "/*my1 format=2 */", "*/ /*my2 ", "/*routine1*/", "/*drover:each row*/", "/* by row */ ",
           "/* as written */ ", "/*?*/", "/*?key 1*/", "/*?few ", "/*?many ", "/*?dense ", "/*?words ",
           "/*?probe ", "/*FOR UPDATE;*/", "/*LOCK IN SHARE MODE;*/", "/*modes 1 collation 8*/",
           "/* sampled */", "/*!999999 WITH ", "/*+ ", "*/", "-- TRIGGER "]
SUFFIXES = [".touch", ".prefix", ".collated", ".count", ".letters", "@", "@ann", "~1", " rows"]
PREFIXES = ["drover_tree_1", "drover_temp_", "!hidden!", "sqlite_sequence", "new.", "main."]
MESSAGES = [f"#1213/40001 {FORGED}", f"#1205/HY000 {FORGED}", f"#1290/HY000 {FORGED}", "deadlock",
            "no such table: notes", "UNIQUE constraint failed: a.b = ", "integer overflow", "syntax error",
            "table t already exists", "Outcome unknown", "database is locked", "no such function: f"]
PUNCTUATION = ["'", '"', "`", "\\", ";", "?", "$1", "%", ",", "(", "é", "Ångström", "ß"]
VALUES_ONLY = ["\0", "a\0b", "\n/* session", "\n/* zones", "\t", "\r\n", "\\N", "\x1a", "🐑", "e\u0301"]

IN_NAMES = MARKERS + SUFFIXES + PREFIXES + MESSAGES + PUNCTUATION
# mariadb-dump puts a trigger's name into a comment, which it must neither nest nor end.
IN_TRIGGER_NAMES = [piece for piece in IN_NAMES if "/*" not in piece and "*/" not in piece]


def text(rng):
    """At most 100 characters."""
    groups = rng.choices([MARKERS, SUFFIXES + PREFIXES, MESSAGES, PUNCTUATION, VALUES_ONLY], k=3)
    return "".join(map(rng.choice, groups[:rng.randint(1, 3)]))


def blob(rng):
    return rng.choice([None, b"", b"\0" + rng.randbytes(15), text(rng).encode(), rng.randbytes(600)])


def name(rng, prefix, pieces=IN_NAMES):
    return f"{prefix} {rng.choice(pieces)}".rstrip()


def quote(identifier):
    """Both dialects accept backticks."""
    return "`" + identifier.replace("`", "``") + "`"
