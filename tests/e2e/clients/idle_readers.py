"""Many connections with autocommit = 0 read once, and then stay idle.

Usage: idle_readers.py DROVER INI BASE_PORT DIRECTORY
"""
import sys

from cluster import Cluster, attempt, check

cluster = Cluster(*sys.argv[1:4])
writer = cluster.mysql("main")
writer("CREATE TABLE t(a INT)")
readers = [cluster.mysql("main") for _ in range(1500)]


def counts():
    return {str(attempt(sql, "SELECT COUNT(*) FROM t")) for sql in readers}


for reader in readers:
    reader("SET autocommit = 0")
check("each begins a transaction", counts(), {"[(0,)]"})
writer("INSERT INTO t VALUES (1)")
check("and keeps its snapshot", counts(), {"[(0,)]"})
