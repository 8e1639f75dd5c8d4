"""Has a node read all of its files now."""
import itertools
import re
import time
import urllib.request

rates = itertools.cycle(range(500, 600))


def begin(command):
    """Returns the time. A change of the rate begins a pass on every node."""
    began = time.time()
    command("config", "set", f"scrub_mb={next(rates)}")
    return began


def has_ended(http_port, began):
    """Whether the pass has ended, and what it found has been repaired."""
    with urllib.request.urlopen(f"http://127.0.0.1:{http_port}/metrics", timeout=60) as response:
        metrics = dict(re.findall(r"^(\w+) (\S+)$", response.read().decode(), re.M))
    return (float(metrics["drover_scrub_completed_timestamp_seconds"]) > began
            and float(metrics["drover_databases_damaged"]) == 0)
