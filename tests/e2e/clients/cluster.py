"""A running cluster as its users reach it: the command line, HTTP and MySQL.

A script that imports this module reports each check as one line, "pass NAME" or "fail NAME: WHY",
which tests/e2e/python.sh turns into TAP.
"""
import base64
import json
import os
import re
import sqlite3
import subprocess
import time
import urllib.error
import urllib.request

import pymysql


class Rejected(Exception):
    """The product returned an error."""


def check(name, got, wanted):
    print(f"pass {name}" if got == wanted else f"fail {name}: got {got!r:.900}, wanted {wanted!r:.900}",
          flush=True)


def check_error(name, result, pattern):
    """Checks that a result of `attempt` is an error whose text matches the regular expression."""
    matches = isinstance(result, Rejected) and re.search(pattern, str(result))
    check(name, pattern if matches else result, pattern)


def attempt(function, *arguments, **more):
    """Returns the function's result, or the product's error."""
    try:
        return function(*arguments, **more)
    except Rejected as error:
        return error


def tolerate(pattern, function, *arguments):
    """Returns whether the function succeeded. Raises any error that the regular expression does not match."""
    try:
        function(*arguments)
    except Rejected as error:
        if not re.search(pattern, str(error)):
            raise
        return False
    return True


def eventually(function, wanted):
    """Calls the function until it returns `wanted`, and returns that. The product's errors are retried.

    Raises AssertionError, which ends the script, if that never happens.
    """
    end = time.monotonic() + 60 * int(os.environ.get("E2E_PATIENCE", 1))
    while True:
        got = attempt(function)
        if got == wanted:
            return got
        if time.monotonic() > end:
            raise AssertionError(f"waited in vain for {wanted!r:.900}; the last result was {got!r:.900}")
        time.sleep(0.05)


def replays(address):
    """From a proxy's metrics: the number of failed replays for each cause, and for "" that of the others."""
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    with opener.open(f"http://{address}/metrics") as page:
        found = re.findall(r'^drover_proxy_replay\w+(?:{cause="(\w+)"})? (\d+)', page.read().decode(), re.M)
    return {cause: int(count) for cause, count in found}


class Cluster:
    patience = ()  # flags of drover sql

    def __init__(self, drover, ini, base_port):
        self.drover, self.ini, self.base_port = drover, ini, int(base_port)

    def run(self, *arguments, drover=None, env=None, allowed=(0,), text=""):
        done = subprocess.run([drover or self.drover, "-c", self.ini, *map(str, arguments)], env=env,
                              input=text.encode(), capture_output=True, timeout=240)
        if done.returncode not in allowed:
            raise Rejected(f"exit code {done.returncode}: {(done.stderr + done.stdout).decode()}")
        return done.stdout.decode()

    def native(self, sql, namespace="main", *more):
        """The rows of the last statement."""
        flags = ("sql", *more, *self.patience, "-d", namespace, "-o", "json")
        too_long = len(sql) > 30000  # for an argument
        lines = (self.run(*flags, text=sql) if too_long else self.run(*flags, "-e", sql)).splitlines()
        last = json.loads(lines[-1]) if lines else []
        return [tuple(row.values()) for row in last] if isinstance(last, list) else []

    def http(self, sql, namespace, user, password, node=1, headers=None):
        login = base64.b64encode(f"{user}:{password}".encode()).decode()
        request = urllib.request.Request(
            f"http://127.0.0.1:{self.base_port + 4 * node - 2}/v1/api/sql",
            json.dumps({"sql": sql, "namespace_id": namespace}).encode(),
            {"Authorization": f"Basic {login}", "Content-Type": "application/json", **(headers or {})})
        try:
            with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request) as response:
                return [tuple(row) for row in json.load(response)["results"][-1].get("rows", [])]
        except urllib.error.HTTPError as error:
            raise Rejected(error.read().decode()) from None

    def mysql(self, namespace, user="root", password="", node=1):
        """Opens a session; returns a function that runs one statement in it and returns the rows."""
        try:
            connection = pymysql.connect(host="127.0.0.1", port=self.base_port + 4 * node - 1, user=user,
                                         password=password, database=namespace, autocommit=True,
                                         charset="utf8mb4")
        except pymysql.MySQLError as error:
            raise Rejected(str(error)) from None

        def execute(sql):
            try:
                with connection.cursor() as cursor:
                    cursor.execute(sql)
                    return list(cursor.fetchall())
            except pymysql.MySQLError as error:
                raise Rejected(str(error)) from None
        return execute

    def backup(self, namespace, path, *more, drover=None):
        """Returns the position of the backup in the log."""
        said = self.run("backup", path, "-d", namespace, "--yes", "-o", "json", *more, drover=drover)
        return json.loads(said)["seq"]


def content(path):
    """The schema and all stored values of a backup, with their types, read by plain SQLite."""
    db = sqlite3.connect(path)
    db.text_factory = lambda text: ("text", text)
    for collation in ("my_ci", "my_bin", "my_times"):  # only scanned, never searched
        db.create_collation(collation, lambda a, b: 0)
    found = {"user_version": db.execute("PRAGMA user_version").fetchall(), "counters": []}
    shadows = [name for (name,) in db.execute("SELECT name FROM pragma_table_list WHERE type = 'shadow'")]
    for kind, name, sql in db.execute("SELECT type, name, sql FROM sqlite_schema").fetchall():
        table = name[1].decode()
        if table == "sqlite_sequence":
            found["counters"] = sorted(db.execute("SELECT name, seq FROM sqlite_sequence"))
        if table.startswith(("drover_", "sqlite_")) or name in shadows:
            continue
        found[f"{kind[1].decode()} {table}"] = sql
        if kind[1] == b"table":
            stored = db.execute("SELECT name FROM pragma_table_xinfo(?) WHERE hidden IN (0, 3)", [table])
            columns = ",".join(quote(column[1].decode()) for (column,) in stored)
            rowid = "" if b"WITHOUT ROWID" in sql[1] else "_rowid_,"
            rows = db.execute(f"SELECT {rowid}{columns} FROM {quote(table)}")
            found[f"rows of {table}"] = sorted(map(repr, rows))
    db.close()
    return found


def quote(name):
    return '"' + name.replace('"', '""') + '"'


def differences(got, wanted):
    return [(key, got.get(key), wanted.get(key))
            for key in sorted({*got, *wanted}) if got.get(key) != wanted.get(key)]
