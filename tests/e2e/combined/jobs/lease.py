"""Turns the leader lease on and off. The other jobs compare their linearizable reads with the ledger."""
import errors
from job import operation

ANYWHERE = True
PAUSE_S = 2
SETTING = (*errors.COMMAND, errors.UNKNOWN)


@operation(SETTING)
def turn_off(job):
    job.world.command("config", "unset", "lease_ms")


@operation(SETTING, lease_ms=(150, 800))
def use(job, lease_ms):
    """Counts only if a leader has then answered reads by its lease."""
    def reads():
        return sum(group["lease_reads"] for node in job.world.status()["nodes"]
                   for group in node.get("groups") or ())

    job.world.command("config", "set", f"lease_ms={lease_ms}")
    before = reads()
    job.world.resting.wait(0.5)
    return reads() > before
