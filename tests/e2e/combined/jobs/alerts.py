"""Alerts run all the time, with a delay so short that the faults cause incidents."""
import errors
from job import operation
from webhook import Receiver

ANYWHERE = True
PAUSE_S = 5
receivers = []


@operation(errors.COMMAND)
def enable_and_check(job):
    if not receivers:
        receivers.append(Receiver(job.world.base_port + 39))
    hook = receivers[0]
    if not hook.accepted:
        job.world.command("alerts", "enable", hook.url, "--heartbeat", hook.url, "--delay", "1s")
    causes = {}
    for message in hook.messages():
        cause = message["condition"], message["node"], message["since"]
        if message["state"] == "firing":
            causes.setdefault(message["incident"], cause)
        if causes.get(message["incident"]) != cause:
            raise errors.Wrong(f"this does not match the start of its incident: {message}")
    return bool(hook.messages("heartbeat"))
