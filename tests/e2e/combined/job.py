"""A job is a thread that runs the operations of one module of jobs/, in random order.

To add a feature, add a module or an operation:

    @operation(errors.WRITE, protocol=sessions.ALL, table=schema.TABLES)
    def insert(job, table):
        draft = Draft(job)
        job.write(draft, draft.insert(table))

Each combination of the keyword arguments is a case, and must succeed `least` times in every round. An
operation that returns False has only prepared itself, and is not counted. It gets `job.session` for its
protocol, at a random node and in `job.database`, which is one of those that `within` lists. Each module
must also succeed in each of its databases, at the leader, at a follower and, if it uses MySQL, through the
proxy, unless it sets ANYWHERE. THREADS is its number of threads, and WITHIN the default for `within`.

A module may have the functions prepare(world), which runs before the first round, and
check_at_rest(world, live), which runs with the oracles and gets all rows of the cluster.
"""
import collections
import contextlib
import itertools
import random
import re
import time

import errors
import sessions
from errors import Failed, Wrong, expect
from schema import DATABASES
from world import FILTERED, PROXY, REPLICA, VOTERS

Case = collections.namedtuple("Case", "label function arguments allowed least")
KEYS_PER_JOB = 10**7
job_numbers = itertools.count(1)


def operation(allowed, least=1, when=lambda world: True, within=None, **choices):
    """`allowed` are the kinds of errors that it may get. It runs only while when(world) holds."""
    def mark(function):
        feature = function.__module__.rpartition(".")[2]
        function.when, function.within = when, within
        function.cases = [Case((feature, function.__name__, *values), function, dict(zip(choices, values)),
                               allowed, least) for values in itertools.product(*choices.values())]
        return function
    return mark


class Job:
    def __init__(self, world, module, index):
        self.world, self.module = world, module
        self.feature = module.__name__.rpartition(".")[2]
        self.name = f"{self.feature}-{index + 1}"
        self.rng = random.Random(f"{world.seed} {self.name}")
        self.cases = [case for value in vars(module).values() for case in getattr(value, "cases", ())]
        self.keys = itertools.count(next(job_numbers) * KEYS_PER_JOB)
        self.owned = {}  # place: value, for what the job has written and may write again
        self.connections, self.session, self.database, self.case = {}, None, None, None
        self.steps = self.step = self.began = None

    def databases(self, case):
        return case.function.within or getattr(self.module, "WITHIN", DATABASES)

    def goals(self):
        yield from ((case.label, case.least) for case in self.cases)
        if not getattr(self.module, "ANYWHERE", False):
            databases = {database for case in self.cases for database in self.databases(case)}
            yield from (((self.feature, where), 1) for where in (*databases, "leader", "follower"))
            if any(case.arguments.get("protocol") in sessions.MYSQL for case in self.cases):
                yield (self.feature, "proxy"), 1

    def run(self):
        tally = self.world.tally
        while not self.world.resting.is_set():
            possible = [case for case in self.cases if case.function.when(self.world)]
            lacking = [case for case in possible if tally.lacks(case.label)]
            if possible:
                self.attempt(self.rng.choice(lacking if lacking and self.rng.random() < 0.8 else possible))
            # A job that has done its share leaves more of the processor to the others.
            self.world.resting.wait(0.01 if lacking else getattr(self.module, "PAUSE_S", 0.1))
        for session in list(self.connections.values()):
            self.disconnect(session)

    def attempt(self, case):
        arguments, world = dict(case.arguments), self.world
        self.case, self.began = case, time.monotonic()
        self.database = arguments.pop("database", None) or self.rng.choice(self.databases(case))
        protocol, user = arguments.pop("protocol", sessions.NATIVE), arguments.pop("user", None)
        node = arguments.pop("node", None) or self.choose_node(protocol)
        self.session = self.connect(protocol, node, user)
        role = "proxy" if node == PROXY else "leader" if node == world.leader else "follower"
        try:
            if case.function(self, **arguments) is not False:
                world.tally.count(case.label, (self.feature, self.database), (self.feature, role))
        except Failed as error:
            self.tolerate(error)
            gives_up = node != PROXY and self.rng.random() < 0.2
            if self.session.is_mysql and (errors.NODE_DOWN.matches(error) or gives_up):
                self.disconnect(self.session)

    def tolerate(self, error, session=None):
        self.world.log(f"error {error}")
        kind = next((kind for kind in self.case.allowed if kind.matches(error)), None)
        if not kind or (kind is errors.RENAMED and not self.met_rename(error, session or self.session)):
            raise Wrong(f"{' '.join(map(str, self.case.label))} may not fail with {error}")
        self.world.tally.count_error(self.case.label, kind, error)

    def met_rename(self, error, session):
        """A replica that is behind may pass through any names."""
        name, registry = "".join(re.search(errors.MISSING_NAME, error.message).groups("")), self.world.names
        is_behind = session.node in (REPLICA, FILTERED) and any(
            registry.of(self.database, table) != used for table, used in dict(session.names).items())
        return is_behind or registry.was_gone(self.database, name, self.began)

    def take_step(self, make_steps):
        """For an operation of several steps, which make_steps(job) yields, with None at each end. A step
        that fails or returns False is repeated. Returns whether the operation has ended."""
        self.steps = self.steps or make_steps(self)
        self.step = self.step or next(self.steps)
        if not self.step:
            return True
        if self.step() is not False:
            self.step = None
        return False

    # --- sessions ---

    def choose_node(self, protocol):
        """Rarely one that is cut off, where a request waits for long."""
        if protocol in sessions.MYSQL and self.rng.random() < 0.3:
            return PROXY
        avoided = self.world.cut_off if self.rng.random() < 0.97 else ()
        return self.rng.choice([node for node in VOTERS if node in self.world.pids and node not in avoided])

    def new_session(self, protocol, node, user=None):
        session = sessions.CLASSES[protocol](self.world, node, self.database, user, self.world.log)
        session.names = self.world.names.current[self.database]
        return session

    def connect(self, protocol, node, user):
        key = (protocol, node, self.database, user)
        if key in self.connections and self.world.was_down(node, self.connections[key].opened):
            self.disconnect(self.connections[key])
        if key not in self.connections:
            self.connections[key] = self.new_session(protocol, node, user)
        return self.connections[key]

    def disconnect(self, session):
        self.connections = {key: each for key, each in self.connections.items() if each is not session}
        session.close()

    # --- writing ---

    def fresh(self):
        """A number that no job has used."""
        return next(self.keys)

    def execute(self, statement):
        result = self.session.run(statement.sql, statement.parameters)
        if None not in (statement.changed, result.changed):
            expect(result.changed, statement.changed, f"rows changed by {statement!r:.500}")
        return result

    def commit(self, changes, send, is_open=errors.leaves_outcome_open):
        """Calls send(), which commits the changes, and enters the outcome in the ledger."""
        write = self.world.ledger.send(changes, f"{self.name} {self.case.function.__name__}")
        try:
            result = send()
        except Failed as error:
            self.settle(write, "unknown" if is_open(error) else "failed")
            raise
        if queued := getattr(result, "queued", False):
            expect(self.session.node, REPLICA, "the node of a client whose write was queued")
        self.settle(write, "queued" if queued else "acknowledged")
        return result

    def settle(self, write, state):
        self.world.ledger.finish(write, state)
        if state == "failed":
            return
        for place, value in write.changes.items():
            if state == "acknowledged" and value is not None:
                self.owned[place] = value
            else:
                self.owned.pop(place, None)

    def write(self, draft, *statements):
        """Runs the statements as one atomic write."""
        if len(statements) == 1:
            return self.commit(draft.changes, lambda: self.execute(statements[0]))
        if not self.session.is_mysql:
            return self.commit(draft.changes, lambda: self.session.atomic([each[:2] for each in statements]))
        with self.transaction(draft):
            for statement in statements:
                self.execute(statement)

    @contextlib.contextmanager
    def transaction(self, draft, level=None, commits=True):
        """A MySQL transaction. It commits the changes that the draft has at the end."""
        try:
            if level:
                self.session.run(f"SET TRANSACTION ISOLATION LEVEL {level}")
            self.session.run("BEGIN")
            yield
            if commits:
                self.commit(draft.changes, lambda: self.session.run("COMMIT"))
            else:
                self.session.run("ROLLBACK")
        except Failed:
            try:
                self.session.run("ROLLBACK")
            except Failed as error:
                self.tolerate(error)
                self.disconnect(self.session)
            raise

    def must_fail(self, kind, send):
        """For a request that breaks a rule. The ledger does not know its rows, so none may appear."""
        try:
            send()
        except Failed as error:
            if not kind.matches(error):
                raise
            return error
        raise Wrong(f"the request succeeded, but should have failed: {kind.name}")
