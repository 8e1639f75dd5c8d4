"""Measures the processor time that old values add to the nodes' work, beside a namespace with UNDO = 'OFF'.

Prints "figure: NAME VALUE" for each pair of runs.
"""
import json
import subprocess
import sys
from pathlib import Path

from cluster import Cluster
from turns import sysbench_transactions, take_turns

cluster, work = Cluster(*sys.argv[1:4]), Path(sys.argv[2]).parent
SECONDS, PAIRS, PASSWORD = int(sys.argv[6]), 15, "bench-pass-1"
OPTIONS = {"with_old": "ON", "without_old": "OFF"}


def write_only(database, command="run"):
    return ["sysbench", "oltp_write_only", "--mysql-host=127.0.0.1", f"--mysql-port={cluster.base_port + 3}",
            "--mysql-user=bench", f"--mysql-password={PASSWORD}", f"--mysql-db={database}", "--threads=16",
            "--table-size=200000", "--rand-type=uniform", f"--time={SECONDS}", command]


def native(database):
    """So few keys that nearly every write replaces a value."""
    return [cluster.drover, "-c", cluster.ini, "stress", "-d", database, "--duration", f"{SECONDS}s",
            "--concurrency", "16", "--read-ratio", "0", "--hot-keys", "0", "--keys", "1000", "--no-verify",
            "-o", "json"]


def native_writes(output):
    return json.loads(output)["ok"]


def compare(name, command, count):
    nodes = [int(path.read_text()) for path in work.glob("node*/droverd.pid")]
    for pair in range(PAIRS + 1):  # the first warms the nodes up
        ns = take_turns({database: command(database) for database in sorted(OPTIONS, reverse=pair % 2)},
                        dict.fromkeys(OPTIONS, nodes), count)
        if pair:
            print(f"figure: {name} {100 * (ns['with_old'] / ns['without_old'] - 1)}", flush=True)


cluster.native(f"CREATE USER bench PASSWORD '{PASSWORD}' ROLE admin")
cluster.run("transfer", "n1")
for each, option in OPTIONS.items():
    cluster.native(f"CREATE NAMESPACE {each} WITH (UNDO = '{option}')")
    subprocess.run(write_only(each, "prepare"), check=True, stdout=subprocess.DEVNULL)
compare("undo_cost", write_only, sysbench_transactions)
compare("undo_cost_native", native, native_writes)
