"""The continuous backup runs all the time. This job makes it take base copies in the middle of the work."""
import errors
from job import operation

ANYWHERE = True
PAUSE_S = 5


@operation(errors.COMMAND)
def ship(job):
    job.world.command("backup", "now")


@operation(errors.COMMAND)
def base_copy(job):
    job.world.command("backup", "now", "--base")
