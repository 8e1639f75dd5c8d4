"""Fails the leader. Prints the seconds until the webhook hears of it, and the number of all messages."""
import sys
import time

from cluster import Cluster, eventually
from webhook import Receiver

LATE_MESSAGES_S = 10

cluster = Cluster(*sys.argv[1:4])
fail, repair = sys.argv[4:]
hook = Receiver(cluster.base_port + 30)
cluster.run("alerts", "enable", hook.url, "--ignore", "disk_low")
cluster.run("transfer", "n1")
began = time.monotonic()
cluster.run(fail, "n1", "--yes")
eventually(lambda: bool(hook.messages("firing")), True)
took = time.monotonic() - began
time.sleep(LATE_MESSAGES_S)
cluster.run(repair, "n1")
eventually(lambda: bool(hook.messages("resolved")), True)
time.sleep(LATE_MESSAGES_S)
print("figures:", took, len(hook.messages()))
