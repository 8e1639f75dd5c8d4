"""Compares the processor time of loads that take turns on the same machine."""
import contextlib
import re
import signal
import subprocess
import time

SLICE_S = 0.1


def processor_ns(pid):
    return time.clock_gettime_ns(~pid << 3 | 2)  # the id that clock_getcpuclockid() returns


def sysbench_transactions(output):
    return int(re.search(r"transactions: *(\d+)", output)[1])


def take_turns(commands, servers_of, count=sysbench_transactions):
    """Runs the commands in alternating slices, so that a change in the machine's speed meets all alike.

    Returns the processor time of each one's servers for a transaction, which count() finds in its output.
    """
    running, used = {}, dict.fromkeys(commands, 0)
    with contextlib.ExitStack() as stack:
        for route, command in commands.items():
            running[route] = stack.enter_context(subprocess.Popen(command, stdout=subprocess.PIPE, text=True))
            running[route].send_signal(signal.SIGSTOP)
            stack.callback(running[route].kill)
        while any(process.poll() is None for process in running.values()):
            for route, process in running.items():
                used[route] -= sum(map(processor_ns, servers_of[route]))
                process.send_signal(signal.SIGCONT)
                time.sleep(SLICE_S)
                process.send_signal(signal.SIGSTOP)
                time.sleep(SLICE_S / 10)  # for the requests that it has sent
                used[route] += sum(map(processor_ns, servers_of[route]))
        return {route: used[route] / count(process.stdout.read()) for route, process in running.items()}
