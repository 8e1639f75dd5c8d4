"""Counts the instructions of an agent under callgrind, for each statement of shapes.py at two sizes.

Arguments: DROVER CLUSTER_INI BASE_PORT DIRECTORY PID WORK.
Linear work grows by FACTOR, quadratic work by its square.
"""
import glob
import os
import re
import subprocess
import sys

import pymysql

import shapes
from cluster import Cluster, Rejected, check, tolerate

cluster = Cluster(*sys.argv[1:4])
pid, work = sys.argv[5:7]
SIZE = int(os.environ.get("SIZE", 2000))
FACTOR = 4
ALLOWED = 6  # sorting and balanced trees add a logarithm
IDLE_INSTRUCTIONS = 20_000_000  # the agent's background work during a short statement is less
# SQLite itself compares each of these parts with all the others. Only the limits bound that.
QUADRATIC_IN_SQLITE = {"aggregates", "ctes", "or_join", "stored_functions", "subqueries", "unions_distinct",
                       "windows"}
TOO_LARGE = r"[Tt]oo (many|large|complex)|Incorrect parameter count"


def instructions():
    """Since the last call."""
    subprocess.run(["vgdb", f"--vgdb-prefix={work}/vgdb", f"--pid={pid}", "--max-invoke-ms=0", "dump"],
                   check=True,
                   capture_output=True)
    (path,) = glob.glob(f"{work}/counts.*")
    with open(path) as file:
        total = int(re.search(r"^totals: (\d+)", file.read(), re.M)[1])
    os.remove(path)
    return total


def count(run, shape, n):
    """A statement that is too large must be rejected in linear time too."""
    made = shape(n)
    *before, statement = made if isinstance(made, list) else [made]
    for sql in ["DELETE FROM u", *before]:
        tolerate(TOO_LARGE, run, sql)
    instructions()
    tolerate(TOO_LARGE, run, statement)
    return instructions()


def mysql(sql):
    try:
        with link.cursor() as cursor:
            cursor.execute(sql)
            while cursor.nextset():
                pass
    except pymysql.MySQLError as error:
        raise Rejected(str(error)) from None


link = pymysql.connect(host="127.0.0.1", port=cluster.base_port + 3, user="root", database="main",
                       autocommit=True,
                       client_flag=pymysql.constants.CLIENT.MULTI_STATEMENTS)
for statement in shapes.SCHEMA:
    mysql(statement)
chosen = os.environ.get("SHAPES", "").split() or set(shapes.SHAPES) - QUADRATIC_IN_SQLITE
for protocol, run, table in ("MySQL", mysql, shapes.SHAPES), ("the native protocol", cluster.native,
                                                              shapes.SQLITE):
    for name in sorted(set(table) & set(chosen)):
        small, large = (count(run, table[name], n) for n in (SIZE, FACTOR * SIZE))
        counts = f"{small // 10 ** 6} and {large // 10 ** 6} million instructions"
        check(f"{name} over {protocol} is linear ({counts})", large <= ALLOWED * small + IDLE_INSTRUCTIONS,
              True)
