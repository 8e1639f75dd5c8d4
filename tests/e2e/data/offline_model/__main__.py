"""Random offline writes and events on a running cluster, against a model of the manual."""
import argparse
import random
import sys
import time

from checker import Mismatch
from cluster import Rejected
from events import EVENTS, Shop
from nodes import Nodes

# Every run begins with these rounds, which have each event.
FIRST_ROUNDS = (("lost_reply", "resend", "image", "leader", "retype", "kill_merge"),
                ("rewind", "rename", "retry", "readd", "truncate", "cancel", "resend"),
                ("lost_reply", "member", "kill", "correct", "retype", "rename", "stay_away"),
                ("restore", "retry", "drop"))


def run(shop, options):
    planned = list(FIRST_ROUNDS)
    shop.set_up()
    while planned or shop.tally["offline transactions"] < options.transactions:
        events = planned.pop(0) if planned else shop.random.sample(EVENTS, 5)
        events = [event for event in events if event in options.events]
        began = time.monotonic()
        shop.round(events)
        print(f"{time.monotonic() - began:.1f} s: {' '.join(events)}", flush=True)
    for node in list(shop.replicas):
        shop.heal(node, shop.reconnect)
    for what, count in sorted(shop.tally.items()):
        print(f"{count:7} {what}")


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("cluster", nargs=3, help="drover, the cluster file and the base port")
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--transactions", type=int, default=0, help="the least number of offline ones")
    parser.add_argument("--per-round", type=int, default=400)
    parser.add_argument("--events", nargs="*", choices=EVENTS, default=EVENTS)
    options = parser.parse_args()
    shop = Shop(Nodes(*options.cluster), random.Random(options.seed), options.per_round)
    try:
        run(shop, options)
    except Mismatch as mismatch:
        message, rows = mismatch.args
        print(*shop.history_of(rows), f"FAILED with seed {options.seed}: {message}", sep="\n")
        sys.exit(1)
    except Rejected as error:
        print(f"FAILED with seed {options.seed}: the model expects success, not {error}", flush=True)
        raise


main()
