"""An application that, like Request Tracker, ignores the errors of SELECT and SET, and never retries.

Each transaction opens a ticket and adds a note under the ticket's generated id. Some also draw a number from
a counter that all share. The oracle is what the clients were told: a transaction is stored whole, with the
values that it has seen, if and only if its COMMIT succeeded; and no id or number is given twice.
"""
import collections
import contextlib
import dataclasses
import itertools
import random
import threading
import time
from concurrent.futures import ThreadPoolExecutor

import pymysql
from cluster import eventually

LEVELS = "READ COMMITTED", "REPEATABLE READ", "SERIALIZABLE"
CLOSED = 0, 2003, 2006, 2013
SCHEMA = ["CREATE TABLE ticket (id INT AUTO_INCREMENT PRIMARY KEY, owner INT UNIQUE, opened DATETIME(6),"
          "secret CHAR(36), number INT)",
          "CREATE TABLE note (id INT AUTO_INCREMENT PRIMARY KEY, ticket INT, owner INT, KEY (owner))",
          "CREATE TABLE counter (id INT PRIMARY KEY, n INT)", "INSERT INTO counter VALUES (1, 0)"]
owners = itertools.count(1)


@dataclasses.dataclass
class Ticket:
    owner: int
    id: int = 0
    number: int = 0
    seen: tuple = ()
    outcome: str = "failed"  # or "committed", or "unknown"


class Client:
    def __init__(self, connect, seed):
        self.connect, self.rng, self.connection = connect, random.Random(seed), None
        self.tickets, self.committed, self.ignored = [], 0, 0

    def execute(self, sql):
        time.sleep(self.rng.random() * 0.004)  # so that faults find transactions open
        self.cursor = self.connection.cursor()
        self.cursor.execute(sql)
        return self.cursor.fetchone()

    def look(self, sql):
        try:
            return self.execute(sql)
        except pymysql.MySQLError as error:
            self.ignored += error.args[0] not in CLOSED

    def work(self, t):
        self.execute(f"SET TRANSACTION ISOLATION LEVEL {self.rng.choice(LEVELS)}")
        self.execute("BEGIN")
        self.execute(f"INSERT INTO ticket VALUES (NULL, {t.owner}, NOW(6), UUID(), 0)")
        t.id = self.cursor.lastrowid
        if self.rng.random() < 0.7:
            t.seen = self.look(f"SELECT opened, secret FROM ticket WHERE id = {t.id}")
        self.look(f"SET @notes = (SELECT COUNT(*) FROM note WHERE owner = {t.owner})")
        self.execute(f"INSERT INTO note VALUES (NULL, {t.id}, {t.owner})")
        if self.rng.random() < 0.3:
            self.execute("SAVEPOINT a")
            self.execute(f"DELETE FROM note WHERE owner = {t.owner}")
            self.execute("ROLLBACK TO a")
        if self.rng.random() < 0.3:
            t.number = self.execute("SELECT n FROM counter WHERE id = 1 FOR UPDATE")[0] + 1
            self.execute(f"UPDATE counter SET n = {t.number} WHERE id = 1")
            self.execute(f"UPDATE ticket SET number = {t.number} WHERE id = {t.id}")
        self.look(f"SELECT COUNT(*) FROM note WHERE owner = {t.owner}")
        try:
            self.execute("COMMIT")
        except pymysql.MySQLError as error:
            t.outcome = "unknown" if error.args[0] in (1105, *CLOSED) else "failed"
            raise
        t.outcome = "committed"
        self.committed += 1

    def run(self, over):
        while not over.is_set():
            try:
                self.connection = self.connection or self.connect()
                self.tickets.append(Ticket(next(owners)))
                self.work(self.tickets[-1])
            except pymysql.MySQLError:
                self.give_up()
        self.connection and self.connection.close()

    def give_up(self):
        try:
            self.connection and self.connection.rollback()
        except pymysql.MySQLError:
            self.connection = None
        time.sleep(0.02)


@contextlib.contextmanager
def working(clients):
    """Yields a function that returns when each of some clients has committed again."""
    def let_work(those):
        goals = [client.committed + 3 for client in those]
        eventually(lambda: all(client.committed >= goal for client, goal in zip(those, goals)), True)

    over = threading.Event()
    with ThreadPoolExecutor(len(clients)) as pool:
        results = pool.map(lambda client: client.run(over), clients)
        try:
            yield let_work
        finally:
            over.set()
            list(results)


def violations(query, clients, all_clients):
    """Returns the wrong tickets of these clients, by what is wrong with them."""
    stored = {owner: row for owner, *row in query("SELECT owner, id, number, opened, secret FROM ticket")}
    notes = collections.defaultdict(list)
    for owner, ticket in query("SELECT owner, ticket FROM note"):
        notes[owner].append(ticket)
    ids = collections.Counter(t.id for client in all_clients for t in client.tickets if t.id)
    numbers = collections.Counter(row[1] for row in stored.values() if row[1])
    found = {"half": [], "outcome": [], "values": [], "id twice": [], "number twice": []}
    for t in itertools.chain.from_iterable(client.tickets for client in clients):
        row = stored.get(t.owner)
        wrong = {"half": notes[t.owner] != ([row[0]] if row else []),
                 "outcome": t.outcome == ("failed" if row else "committed"),
                 "values": row and row != [t.id, t.number, *(t.seen or row[2:])],
                 "id twice": ids[t.id] > 1,
                 "number twice": row and numbers[row[1]] > 1}
        for what in filter(wrong.get, wrong):
            found[what].append((t, row))
    return found
