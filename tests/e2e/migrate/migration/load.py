"""Threads that run the application in the source, and check its invariant in the target.

They do only as much as allow() has granted, so a slow machine gets no more data than a fast one.
"""
import collections
import concurrent.futures
import contextlib
import itertools
import random
import threading

import pymysql

from application import CONSTRAINT_ERRORS, INVARIANT, SCHEMA_CHANGES, WHOLE
from parties import is_transient

WRITERS, OPERATIONS_PER_STEP = 3, 150
extra_seeds = itertools.count(1)  # a repeated seed would repeat a new column's name


class Load:
    def __init__(self, application, source, rng):
        self.source, self.rng = source, rng
        self.frequent, self.rare = application.frequent(source), application.rare(source)
        self.frequent_queue, self.rare_queue = collections.deque(), collections.deque()
        self.done, self.reads, self.stopped = collections.Counter(), 0, threading.Event()
        self.pool, self.threads = concurrent.futures.ThreadPoolExecutor(WRITERS + 2), []
        for queue in [self.frequent_queue] * WRITERS + [self.rare_queue]:
            self.spawn(self.write, queue)

    def spawn(self, function, argument):
        def persist():
            while not self.stopped.wait(0.02):
                try:
                    function(argument)
                except pymysql.MySQLError as error:
                    if not is_transient(error) and error.args[0] not in CONSTRAINT_ERRORS:
                        raise
        self.threads.append(self.pool.submit(persist))

    def write(self, queue):
        with self.source.session("shop") as run:
            while not self.stopped.wait(0.02):
                try:
                    operation, seed = queue.popleft()
                except IndexError:
                    continue
                with self.source.spared if operation in SCHEMA_CHANGES else contextlib.nullcontext():
                    operation(run, random.Random(seed))
                self.done[operation] += 1

    def read(self, target):
        with target.session() as run:
            while not self.stopped.wait(0.03):
                row, = run(INVARIANT)
                assert [float(value or "nan") for value in row] == WHOLE, f"a reader of the copy saw {row}"
                self.reads += 1

    def allow(self):
        self.frequent_queue.clear()
        self.frequent_queue += [(self.rng.choice(self.frequent), self.rng.random())
                                for _ in range(OPERATIONS_PER_STEP)]
        self.rare_queue.clear()
        self.rare_queue += [(operation, self.rng.random()) for operation in self.rng.sample(self.rare, 3)]

    def has_done_everything(self):
        """Requests the operations that have not succeeded yet."""
        missing = [operation for operation in self.frequent + self.rare if not self.done[operation]]
        if missing and not self.rare_queue:
            self.rare_queue.append((missing[-1], next(extra_seeds)))
        return not missing and self.reads

    def check(self):
        for thread in self.threads:
            if thread.done():
                thread.result()

    def stop(self):
        self.stopped.set()
        self.pool.shutdown()
        self.check()
