"""Every write that was sent, with what its client was told. A snapshot is checked against it at any time.

A place is (database, table, key), and its value is None while there is no such row. Only one client
writes each place, one write after another, so a place has a linear history. A client never returns to
a place whose last write has an open outcome, because that write may take effect at any later time.

A linearizable snapshot that was taken between two times must have:
  - every write that was acknowledged, or seen by another snapshot, before the first;
  - no write that failed, or was sent after the second;
  - all or nothing of each other write.

Any thread may call the methods.
"""
import collections
import math
import threading
import time

from errors import Wrong


class Write:
    def __init__(self, changes, author):
        self.changes, self.author = changes, author
        self.state = "in progress"  # then acknowledged, failed, unknown or queued
        self.sent, self.applied_by = time.monotonic(), math.inf

    def __repr__(self):
        return f"<{self.author}: {self.state}>"


class Ledger:
    def __init__(self):
        self.lock = threading.Lock()
        self.tables = collections.defaultdict(dict)  # (database, table): {key: [Write]}
        self.queued = []

    def send(self, changes, author):
        """`changes` maps places to their new values. Call it before the request that commits them."""
        write = Write(dict(changes), author)
        with self.lock:
            for database, table, key in changes:
                self.tables[database, table].setdefault(key, []).append(write)
        return write

    def finish(self, write, state):
        with self.lock:
            write.state = state
            if state == "acknowledged":
                write.applied_by = min(write.applied_by, time.monotonic())
            elif state == "queued":
                self.queued.append(write)
            elif state == "failed":
                if write.applied_by < math.inf:
                    raise Wrong(f"a reader has seen the failed write {write} of {list(write.changes)[:3]}")
                for database, table, key in write.changes:
                    self.tables[database, table][key].remove(write)

    def check(self, snapshot, began, ended, reader):
        """`snapshot` maps (database, table) to all its rows by key, and is one point in time."""
        with self.lock:
            present, absent = {}, {}
            for table, rows in snapshot.items():
                for key in rows.keys() | self.tables[table].keys():
                    place = (*table, key)
                    history = [w for w in self.tables[table].get(key, ()) if w.sent <= ended]
                    first, last = self.match(place, history, rows.get(key), began, reader)
                    present.update(dict.fromkeys(history[:first], place))
                    absent.update(dict.fromkeys(history[last:], place))
            for write in present:
                if write in absent:
                    raise Wrong(f"{reader} has a part of {write}: {present[write]} but not {absent[write]}")
                write.applied_by = min(write.applied_by, ended)

    @staticmethod
    def match(place, history, value, began, reader):
        """Returns the least and the most writes of the history that can have led to the value."""
        values = [None] + [write.changes[place] for write in history]
        least = max((i for i, write in enumerate(history, 1) if write.applied_by < began), default=0)
        fits = [i for i in range(least, len(values)) if values[i] == value]
        if fits:
            return fits[0], fits[-1]
        lines = [f"\n  {write} {write.changes[place]!r:.400}" for write in history[-4:]]
        raise Wrong(f"{reader} has {value!r:.400} at {place}. The last writes that did not fail:" +
                    ("".join(lines) or " none"))

    def forget_deleted(self):
        """Bounds the memory. No snapshot may be in progress, and none may be older than this call."""
        with self.lock:
            for table, histories in self.tables.items():
                for key, history in list(histories.items()):
                    del history[:-2]
                    if not history or (history[-1].applied_by < math.inf and
                                       history[-1].changes[(*table, key)] is None):
                        del histories[key]
