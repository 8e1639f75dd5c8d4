"""A round: the replicas are cut off, all nodes write between events, and the replicas return one by one."""
import shutil
from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace

from checker import Checker, expect
from cluster import eventually
from generate import Generator, now
from model import Change
from nodes import NAMESPACE, REPLICAS, VOTERS
from schema import COLUMNS, DROPPED, LAST, NO_VALUE, POLICY, PRICE_TYPES, TABLES, TIME, convert

# These are methods of Shop, and happen while the replicas are away.
WHILE_AWAY = ("kill", "leader", "member", "rename", "retype", "readd", "truncate", "retry", "correct",
              "cancel", "image")
EVENTS = (*WHILE_AWAY, "lost_reply", "resend", "kill_merge", "stay_away", "rewind", "restore", "drop")


class Shop(Checker):
    def __init__(self, nodes, random, per_round):
        super().__init__(nodes)
        self.random, self.per_round = random, per_round
        self.generator = Generator(random, per_round // 12 + 5)
        self.events = ()  # of this round
        self.images = {}
        self.saved = None

    def set_up(self):
        self.nodes.lead(1)
        self.nodes.native(f"CREATE NAMESPACE {NAMESPACE} WITH (CONFLICTS = 'MERGE')")
        self.nodes.sql("CREATE TABLE journal(number INTEGER)")
        for name, table in TABLES.items():
            for sql in table.definition():
                self.nodes.sql(sql, table.mysql)
            self.fill(name)

    def fill(self, table):
        while len(self.cluster.rows[table]) < self.generator.size:
            changes = self.generator.insert(self.cluster, table)
            if not self.cluster.violates(changes):
                self.write(self.nodes.leader, changes)

    def write(self, node, changes):
        mysql = TABLES[changes[0].table].mysql or self.random.random() < 0.2
        transaction = self.send(node, self.tick(), changes, mysql, self.random.random() < 0.3)
        self.record(node, transaction)
        for change in changes:
            self.generator.recent[change.table].append(change.key)

    def work(self, count):
        """Makes that many transactions at the replicas, and some at the cluster."""
        for _ in range(count):
            node = self.random.choice(REPLICAS)
            if node not in self.replicas:  # whether it forwards or queues would depend on timing
                node = self.nodes.leader
            self.write(node, self.generator.changes(self.site(node), node in self.replicas))
            if self.random.random() < 0.25:
                changes = self.generator.changes(self.cluster, False)
                self.write(self.nodes.leader, changes)
                if self.random.random() < 0.25:
                    self.change_back(changes)

    def change_back(self, changes):
        self.write(self.nodes.leader, [Change(*old.row, old.after, old.before) for old in reversed(changes)])

    def round(self, events):
        self.events = events
        self.note(f"a round with {', '.join(events)}")
        steps = [getattr(self, event) for event in events if event in WHILE_AWAY]
        self.random.shuffle(steps)
        if "restore" in events:
            steps.insert(self.random.randint(0, len(steps)), self.restore)
            self.back_up()
        self.work(self.per_round // 50 + 10)
        self.cut()
        for step in steps:
            self.work(self.per_round // (len(steps) + 1))
            step()
        self.work(self.per_round // (len(steps) + 1))
        first, second = self.random.sample(REPLICAS, 2)
        self.heal(first, self.drop if "drop" in events else self.reconnect)
        self.work(self.per_round // 50 + 10)
        if "stay_away" not in events:
            self.heal(second, self.kill_merge if "kill_merge" in events else self.reconnect)
        self.discard()

    def cut(self):
        leaving = [node for node in REPLICAS if node not in self.replicas]
        for node in leaving:
            self.nodes.catch_up(node)
            self.check_rows(node)
            self.replicas[node] = self.cluster.view()
            self.note(f"n{node} is cut off")
        if "lost_reply" in self.events:
            self.lose_replies(leaving)
        else:
            self.nodes.isolate(REPLICAS)
        if "rewind" in self.events and self.images:
            self.rewind(self.random.choice(list(self.images)))
        for node in REPLICAS:
            self.nodes.wait_offline(node, cut_off=True)

    def heal(self, node, how):
        self.check_queue(node)
        self.check_rows(node)
        for transaction, _ in self.to_repeat([(each, None) for each in self.replicas[node].queue]):
            self.check_repeat(node, transaction, None, True)
        self.note(f"n{node} returns")
        how(node)
        self.nodes.wait_offline(node, cut_off=False, queued_bytes=0)
        self.nodes.catch_up(node)
        for transaction, conflict in self.to_repeat(self.check_merge(node)):
            for resend in (False, True):
                self.check_repeat(self.random.choice((node, *VOTERS)), transaction, conflict, resend)

    def to_repeat(self, outcomes):
        keyed = [outcome for outcome in outcomes if outcome[0].request and "resend" in self.events]
        return keyed[::len(keyed) // 10 + 1]

    def reconnect(self, node):
        self.nodes.isolate(self.nodes.away - {node})

    def lose_replies(self, leaving):
        """Each replica forwards a request over a line that has just failed in the other direction."""
        nodes, sent = self.nodes, []
        nodes.run("fault", "add", *(f"n{voter}>n{node}" for voter in VOTERS for node in leaving), "cut",
                  "--for", "1h", "--yes")
        with ThreadPoolExecutor() as pool:
            for node, prefix in zip(leaving, self.random.sample(("", "my_"), 2)):
                changes = self.forwarded_changes(node, prefix)
                sent.append((node, pool.submit(self.send, node, self.tick(), changes, False, True)))
            transactions = [(node, future.result()) for node, future in sent]
        nodes.isolate(REPLICAS)
        journal = self.journal()
        for node, transaction in transactions:
            transaction.forwarded = True
            self.record(node, transaction)
            if journal[transaction.number]:  # unless the replica had already noticed the failure
                self.record_execution(transaction)

    def forwarded_changes(self, node, prefix):
        site, items, sales = self.replicas[node], prefix + "items", prefix + "sales"
        item, sale = (self.generator.existing(site, table) for table in (items, sales))
        row, dice = site.get(items, item), self.random.random()
        if dice < 0.2 and sale:  # the counts will differ
            self.write(self.nodes.leader, self.generator.delete(self.cluster, sales, sale))
            return self.generator.delete(site, sales, sale)
        if dice < 0.6 and not prefix:
            return [Change(items, None, None, {**row, "code": None})]
        return [Change(sales, None, None, {"item": item, "name": "a"}),
                Change(items, item, row, {**row, "stock": row["stock"] + 1, "sold": now()})]

    def record_execution(self, transaction):
        done = []
        for change in transaction.changes:
            if not change.before:
                keys = self.nodes.sql(f"SELECT id FROM {self.cluster.schema.name(change.table)}")
                key, = {int(key) for key, in keys} - set(self.cluster.rows[change.table])
                done.append(replace(change, key=key))
                self.generator.recent[change.table] += [change.key] + [key] * (self.random.random() < 0.2)
            elif self.cluster.get(*change.row):
                done.append(change)
        self.note(f"{transaction.number} was also executed, on {[change.row for change in done]}")
        self.cluster.executed[transaction.number] = done
        self.record(self.nodes.leader, replace(transaction, changes=done))
        self.tally["lost replies"] += 1

    def cancel(self):
        """A client asks the cluster about a request that is only queued."""
        node = self.random.choice(REPLICAS)
        changes = self.generator.changes(self.site(node), True, [""])
        self.record(node, self.send(node, self.tick(), changes, False, True))
        outcome = self.nodes.request(self.nodes.leader, None, self.number)["outcome"]
        self.note(f"{self.number} is looked up at the cluster: {outcome}", changes)
        expect("whether a queued write is done", outcome == "done", False, changes)
        if outcome == "not_done":
            self.cluster.cancelled.add(self.number)

    def restart(self, node):
        self.note(f"n{node} is killed")
        self.nodes.kill(node)
        self.nodes.start(node)

    def kill(self):
        self.restart(self.random.choice((*REPLICAS, self.nodes.leader)))

    def kill_merge(self, node):
        """A slow disk makes it likely that the merge has begun and not ended."""
        nodes, before = self.nodes, self.nodes.status(self.nodes.leader)["groups"][1]["last_index"]
        nodes.run("fault", "add", *VOTERS, "fsync-stall", "200ms", "--for", "3s", "--yes")
        self.reconnect(node)
        eventually(lambda: nodes.status(nodes.leader)["groups"][1]["last_index"] > before, True)
        self.restart(self.random.choice((node, node, nodes.leader)))

    def follower(self):
        return self.random.choice([node for node in VOTERS if node != self.nodes.leader])

    def leader(self):
        self.nodes.lead(self.follower())

    def member(self):
        node = self.follower()
        self.nodes.run("member", "demote", node, "--yes")
        self.work(10)
        self.nodes.run("member", "promote", node, "--yes")

    def copy_disk(self, node, source, target):
        directory = self.nodes.directory / f"node{node}"
        self.nodes.kill(node)
        if (directory / target).exists():
            shutil.rmtree(directory / target)
        shutil.copytree(directory / source, directory / target)
        self.nodes.start(node)

    def image(self):
        node = self.random.choice(REPLICAS)
        self.note(f"the disk of n{node} is copied")
        self.copy_disk(node, "data", "image")
        self.images[node] = self.replicas[node].view()

    def rewind(self, node):
        self.note(f"n{node} is put back from its image")
        self.copy_disk(node, "image", "data")
        self.replicas[node] = self.images[node].view()
        self.check_rows(node)

    def back_up(self):
        self.note("backup")
        self.nodes.backup(NAMESPACE, self.nodes.directory / "backup.db")
        self.saved = self.cluster.backup()

    def restore(self):
        self.note("restore")
        self.nodes.run("restore", self.nodes.directory / "backup.db", "--yes")
        self.cluster.restore(self.saved)
        self.check_cluster()

    def drop(self, node):
        """The replica returns to find no namespace. The operator restores that, and merges the queue."""
        self.back_up()
        self.nodes.native(f"DROP NAMESPACE {NAMESPACE}")
        self.reconnect(node)
        eventually(lambda: {queue["state"] for queue in self.queues(node)}, {"set_aside"})
        self.check_queue(node)
        self.restore()
        self.nodes.catch_up(node)
        for queue in self.queues(node):
            self.nodes.run("offline", "merge", node, queue["queue"], "--yes")

    def alter(self, table, action):
        sql = f"ALTER TABLE {self.cluster.schema.name(table)} {action}"
        self.note(sql)
        self.nodes.sql(sql, TABLES[table].mysql)

    def rename(self):
        schema = self.cluster.schema
        for table in self.random.sample(list(TABLES), 3):
            column = self.random.choice([None] * 2 + [c for c in TABLES[table].columns if POLICY[c] != TIME])
            new = f"{column or table}_{self.tick()}"
            self.alter(table, f"RENAME {f'COLUMN {schema.name(table, column)} ' if column else ''}TO {new}")
            schema.names[table, column] = new

    def retype(self):
        schema = self.cluster.schema
        for table, column, types in (("my_items", "due", ("TIMESTAMP NULL", "DATETIME")),
                                     ("my_items", "price", PRICE_TYPES), ("my_cards", "price", PRICE_TYPES),
                                     ("my_cards", "price", PRICE_TYPES)):
            new = self.random.choice([each for each in types if each != schema.type(table, column)])
            for key, row in list(self.cluster.rows[table].items()):
                if convert(row[column], new) == NO_VALUE:
                    self.write(self.nodes.leader, [Change(table, key, row, {**row, column: None})])
            self.alter(table, f"MODIFY {schema.name(table, column)} {new}")
            self.cluster.retype(table, column, new)

    def readd(self):
        table = self.random.choice([name for name, table in TABLES.items() if "note" in table.columns])
        name = self.cluster.schema.name(table, "note")
        self.alter(table, f"DROP COLUMN {name}")
        self.alter(table, f"ADD COLUMN {name} {COLUMNS['note'][1 + TABLES[table].mysql]}")
        self.cluster.retype(table, "note", DROPPED)

    def truncate(self):
        table = self.random.choice(("my_sales", "my_cards", "my_rooms"))
        self.note(f"{self.tick()}: TRUNCATE {table}")
        self.nodes.sql(f"TRUNCATE {self.cluster.schema.name(table)}", True)
        self.cluster.truncate(self.number, table)
        self.fill(table)

    def some_conflicts(self):
        ids = list(self.cluster.conflicts)
        return sorted(self.random.sample(ids, min(len(ids) // 3, 100)))

    def retry(self):
        for conflict in self.some_conflicts():
            self.check_retry(conflict, {})
        self.check_cluster()

    def correct(self):
        for conflict in self.some_conflicts():
            lost = self.cluster.conflicts[conflict].lost
            cells = [(change.table, column) for change in lost.changes if change.after
                     for column in change.columns
                     if POLICY[column] == LAST and not self.cluster.has_dropped(lost, change.table, column)]
            self.check_retry(conflict, {cell: self.generator.value(self.cluster, *cell)
                                        for cell in self.random.sample(cells, min(len(cells), 2))})
        self.check_cluster()

    def discard(self):
        for conflict in self.some_conflicts()[::5]:
            self.nodes.sql(f"DISCARD CONFLICT {conflict}")
            del self.cluster.conflicts[conflict]
        if len(self.cluster.conflicts) > self.per_round:
            self.nodes.sql("DISCARD CONFLICTS")
            self.cluster.conflicts.clear()
        self.check_cluster()
