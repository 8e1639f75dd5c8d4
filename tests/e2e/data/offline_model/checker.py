"""Makes each write in both the product and the model, and compares them through users' commands.

Every transaction also inserts its number into `journal`. That table has no key, so it shows how often
the transaction is in the data. The same row identifies it in a queue and in the list of conflicts.
"""
import json
import re
from collections import Counter, defaultdict

from cluster import Rejected, attempt
from generate import literal, statement
from model import Merge, Namespace, Transaction
from nodes import NAMESPACE
from schema import NO_VALUE, TABLES


class Mismatch(Exception):
    """The arguments are a message, and the rows whose history explains it."""


def expect(what, got, wanted, changes=()):
    if got != wanted:
        raise Mismatch(f"{what}: got {got!r:.900}, wanted {wanted!r:.900}",
                       {row for change in changes for row in (change.row, change.parent) if row})


class Checker:
    def __init__(self, nodes):
        self.nodes = nodes
        self.cluster = Namespace()
        self.replicas = {}  # a Site for each that is away
        self.number = 0
        self.history = []  # (text, changes); events have no changes
        self.tally = Counter()

    def note(self, text, changes=()):
        self.history.append((text, changes))

    def history_of(self, rows):
        rows = {(table, str(key)) for table, key in rows}
        return [text for text, changes in self.history
                if not changes or any((change.table, str(change.key)) in rows for change in changes)]

    def site(self, node):
        return self.replicas.get(node, self.cluster)

    def tick(self):
        self.number += 1
        return self.number

    def send(self, node, number, changes, mysql, keyed):
        """Returns the transaction, with its generated keys."""
        schema = self.site(node).schema
        for change in changes:
            if change.updates and not change.replaces:
                # Like an ORM, it also assigns a value that it does not change.
                change.assigned = change.columns + ["name"] * ("stock" not in change.columns)
        transaction = Transaction(number, changes, len(schema.retypes))
        statements = [statement(schema, change) + " RETURNING id" * (change.key is None and not mysql)
                      for change in changes] + [f"INSERT INTO journal VALUES({number})"]
        results, queued = self.nodes.write(node, statements, mysql, keyed and number)
        keys = []
        for change, result in zip(changes, results):
            self.cluster.sales.setdefault((change.after or {}).get("sold"), number)
            if change.key is None:
                change.key = result["key"] if mysql else int(result["rows"][0][0])
                keys.append(change.key)
            if not change.replaces and (change.columns or not mysql):
                expect(f"the count of {statements}", result["row_count"], 1, changes)
        self.note(f"{number} at n{node} by {'MySQL' if mysql else 'HTTP'}{', queued' * queued}: "
                  f"{'; '.join(statements[:-1]):.700} {keys or ''}", changes)
        expect(f"whether {number} is queued", queued, node in self.replicas, changes)
        if keyed and not mysql:
            transaction.request, transaction.results = "; ".join(statements), results
        return transaction

    def record(self, node, transaction):
        if node in self.replicas:
            for change in transaction.changes:
                self.replicas[node].put(*change.row, change.after)
            self.replicas[node].queue.append(transaction)
            self.tally["offline transactions"] += 1
        else:
            self.cluster.commit(transaction.number, transaction.changes)
            self.cluster.journal[transaction.number] += 1
            self.tally["other transactions"] += 1

    def check_rows(self, node):
        site = self.site(node)
        for name, table in TABLES.items():
            columns = ", ".join(site.schema.name(name, column) for column in table.columns)
            rows = self.nodes.sql(f"SELECT id, {columns} FROM {site.schema.name(name)}", table.mysql, node)
            got = {str(key): list(map(str, row)) for key, *row in rows}
            wanted = {str(key): list(map(str, row.values())) for key, row in site.rows[name].items()}
            for key in {**got, **wanted}:
                if got.get(key) != wanted.get(key):
                    raise Mismatch(f"{name} {key} ({columns}) at n{node}: got {got.get(key)}, "
                                   f"wanted {wanted.get(key)}", [(name, key)])

    def journal(self):
        return Counter(json.loads(self.nodes.sql("SELECT json_group_array(number) FROM journal")[0][0]))

    def check_cluster(self):
        got, wanted = self.journal(), self.cluster.journal
        expect("surplus and missing transactions", (list(got - wanted), list(wanted - got)), ([], []))
        self.check_rows(self.nodes.leader)
        ids = self.nodes.sql(f"SELECT DISTINCT id FROM system.conflicts WHERE namespace = '{NAMESPACE}'")
        expect("surplus or missing conflicts", {int(i) for i, in ids} ^ set(self.cluster.conflicts), set())

    def queues(self, node):
        return json.loads(self.nodes.run("offline", "list", node, "-o", "json"))["queues"]

    def check_queue(self, node):
        shown = [json.loads(self.nodes.run("offline", "show", node, queue["queue"], "-o", "json"))
                 for queue in self.queues(node)]
        got = [change["after"]["number"] for queue in shown for transaction in queue["transactions"]
               for change in transaction["changes"] if change["table"] == "journal"]
        expect(f"the queue of n{node}", got, [each.number for each in self.replicas[node].queue])

    def new_conflicts(self):
        """In the order of their ids. `number` is None if the cluster has lost."""
        tables = {self.cluster.schema.name(table): table for table in TABLES}
        found = defaultdict(lambda: {"rows": set(), "number": None})
        for conflict, node, loser, reason, detail, table, row in self.nodes.sql(
                "SELECT id, node, loser, reason, detail, table_name, coalesce(offline, base) "
                f"FROM system.conflicts WHERE namespace = '{NAMESPACE}' "
                f"AND id > {max(self.cluster.conflicts, default=0)} ORDER BY id"):
            listed = found[conflict]
            listed.update(id=int(conflict), node=node, loser=loser, reason=reason,
                          detail=detail or listed.get("detail"))
            if table == "journal":
                listed["number"] = json.loads(row)["number"]
            else:
                listed["rows"].add((tables.get(table, table), json.loads(row)["id"]))
            if loser == "cluster" and ".sold was written at the cluster, and again" in (detail or ""):
                listed["sold"] = json.loads(row)["sold"]
        return list(found.values())

    def check_merge(self, node):
        """Call it when the queue is empty. Returns the newly merged transactions, with their conflicts."""
        replica, conflicts, journal = self.replicas.pop(node), self.new_conflicts(), self.journal()
        lost = {listed["number"]: listed for listed in conflicts}
        merge, outcomes = Merge(self.cluster, replica, {listed.get("sold") for listed in conflicts}), []
        for transaction in merge.queue:
            number, changes = transaction.number, transaction.changes
            listed = lost.get(number, {})
            outcomes.append((transaction, listed.get("id")))
            if journal[number] > 1 or not (journal[number] or listed):
                expect(f"how often {number} is in the data", journal[number], 1, changes)
            predicted = merge.next(transaction, listed.get("reason"))
            outcome = {conflict.loser: conflict.reasons for conflict in predicted}
            self.note(f"the model merges {number}: {outcome or 'no conflict'}", changes)
            if bool(listed) != ("offline" in outcome):
                expect(f"the conflict of {number}", listed or None, outcome, changes)
            for conflict in predicted:
                self.match(node, conflict, conflicts.pop(0) if conflicts else None)
        if conflicts:
            raise Mismatch(f"the model lacks the conflict {conflicts[0]}", conflicts[0]["rows"])
        self.check_cluster()
        return outcomes

    def match(self, node, conflict, listed):
        changes = conflict.lost.changes
        wanted = {"node": f"n{node}", "loser": conflict.loser, "rows": {change.row for change in changes}}
        if not listed or listed != {**listed, **wanted} or listed["reason"] not in conflict.reasons:
            raise Mismatch(f"the conflict of {conflict.lost.number}: got {listed}, wanted {wanted} for "
                           f"{conflict.reasons}", [*wanted["rows"], *(listed["rows"] if listed else ()),
                                                   *(change.parent for change in changes if change.parent)])
        self.cluster.conflicts[listed["id"]] = conflict
        self.tally[f"{conflict.loser} lost: {listed['reason']}"] += 1

    def check_repeat(self, node, transaction, conflict, resend):
        """A lookup or resend gives the first response, or names the conflict."""
        got = attempt(self.nodes.request, node, resend and transaction.request, transaction.number)
        what = f"{'resending' if resend else 'looking up'} {transaction.number} at n{node}"
        if not conflict:
            expect(what, got if isinstance(got, Rejected) else got.get("results"), transaction.results,
                   transaction.changes)
        elif "executed" in self.cluster.conflicts[conflict].reasons:
            is_own = not isinstance(got, Rejected) and got["results"] != transaction.results
            expect(f"whether {what} gives the cluster's own response", is_own, True, transaction.changes)
        elif "cancelled" in self.cluster.conflicts[conflict].reasons:
            expect(what, isinstance(got, Rejected) or got.get("outcome") == "not_done", True)
        elif not re.search(rf"conflict {conflict}\b", str(got)):
            expect(what, got, f"conflict {conflict}", transaction.changes)
        self.tally["resends" if resend else "lookups"] += 1

    def check_retry(self, conflict_id, corrections):
        cluster, name = self.cluster, self.cluster.schema.name
        conflict = cluster.conflicts[conflict_id]
        if any(change.after and "price" in change.columns and change.after["price"] == NO_VALUE
               and (change.table, "price") not in corrections for change in cluster.converted(conflict.lost)):
            return  # whether it fits a later type depends on stored formats, which the model lacks
        effects = cluster.retry(conflict, corrections)
        values = [f"{name(which[0])}.{name(*which)} = {literal(new)}" for which, new in corrections.items()]
        sql = f"RETRY CONFLICT {conflict_id}{' SET ' * bool(values)}{', '.join(values)}"
        result = attempt(self.nodes.sql, sql, TABLES[conflict.lost.changes[0].table].mysql)
        self.note(f"{self.tick()}: {sql}, of {conflict.lost.number}: {result or 'ok'}", conflict.lost.changes)
        expect(f"whether {sql} fails", isinstance(result, Rejected), effects is None, conflict.lost.changes)
        if effects is not None:
            cluster.commit(self.number, effects)
            cluster.journal[conflict.lost.number] += conflict.loser == "offline"
            del cluster.conflicts[conflict_id]
        self.tally["retries that fail" if effects is None else "retries" + " with SET" * bool(values)] += 1
