"""The errors that operations may get. Each operation lists its own; any other fails the test.

A code is a MySQL error number, a code of the HTTP API, or "exit N" for the command line.
"""
import re

from hostile import FORGED


class Wrong(Exception):
    """The product broke a promise."""


def expect(got, wanted, what):
    if got != wanted:
        raise Wrong(f"{what}: got {got!r:.1500}, wanted {wanted!r:.1500}")


class Failed(Exception):
    """The product returned an error."""

    def __init__(self, code, message, after_rows=False):
        super().__init__(f"{code}: {message:.700}")
        self.code, self.message, self.after_rows = code, message, after_rows


class Kind:
    """Pairs of a code and a pattern for the message."""

    def __init__(self, name, *pairs):
        self.name, self.pairs = name, pairs

    def matches(self, error):
        return any(error.code == code and re.search(pattern, error.message, re.S)
                   for code, pattern in self.pairs)


class Transient(Kind):
    def matches(self, error):
        """User data must not be able to pose as a reason to retry."""
        return FORGED not in error.message and super().matches(error)


# A session reports a lost connection as "node down" only if the test has ended that node, or if the
# proxy may close it.
NODE_DOWN = Kind("node down", ("node down", ""))
UNKNOWN = Kind("unknown outcome", (1105, "^Outcome unknown"), ("UNKNOWN_OUTCOME", ""),
               ("exit 6", "may or may not have been applied"))
NO_LEADER = Transient("no leader", (1290, ""), ("NO_LEADER", ""), ("UNAVAILABLE", ""), ("exit 4", ""),
                      ("exit 5", ""))
TIMEOUT = Transient("timeout", (3024, ""), ("TIMEOUT", ""), ("exit 6", ""))
LOCK_WAIT = Transient("lock wait", (1205, ""), ("TOO_MANY_REQUESTS", ""), ("CONFLICT", "open transaction"),
                      ("exit 1", "open transaction"))
ROLLED_BACK = Transient("rolled back", (1213, ""))
PLANNED_TOO_OFTEN = Transient("schema kept changing", (1213, "the schema kept changing"))
TABLE_CHANGED = Transient("table changed", (1412, ""))
# Job.tolerate allows it only if a rename explains it. The pattern's groups are the name.
MISSING_NAME = (r"(?:Table '\w+\.|no such table: (?:\w+\.)?)((?:entries|items)\w*)|"
                r"(?:Unknown column '|no such column: |no column named )(?:\w+\.)?(dätä\d*) ")
RENAMED = Kind("renamed",
               *((code, MISSING_NAME) for code in (1146, 1054, "OPTIMIZE", "INVALID_SQL", "exit 1")))

# A busy machine causes elections too, so these are allowed even while the test injects no fault.
READ = (NODE_DOWN, NO_LEADER, TIMEOUT, PLANNED_TOO_OFTEN, RENAMED)
WRITE = (UNKNOWN, *READ, LOCK_WAIT)
TRANSACTION = (*WRITE, ROLLED_BACK, TABLE_CHANGED)
COMMAND = (NO_LEADER, TIMEOUT)
# A command that sends many requests is not repeated at another node.
STOPPING = Kind("command ended by a stop", ("exit 1", r"^drover \w+: [^\n]*this node is stopping\n"))

# Errors that operations provoke.
DUPLICATE = Kind("duplicate", (1062, "^Duplicate entry"), ("INVALID_SQL", "UNIQUE constraint failed"),
                 ("exit 1", "UNIQUE constraint failed"))
NO_PARENT = Kind("no parent", (1452, "foreign key"), ("INVALID_SQL", "FOREIGN KEY constraint failed"),
                 ("exit 1", "FOREIGN KEY constraint failed"))
REFUSED_BY_TRIGGER = Kind("refused by a trigger",
                          *((code, "note refused") for code in (1644, 1105, "INVALID_SQL", "exit 1")))


def leaves_outcome_open(error):
    """After any other error, the write must never take effect."""
    return NODE_DOWN.matches(error) or UNKNOWN.matches(error)
