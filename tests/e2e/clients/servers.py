"""Servers that run in the foreground beside a cluster, such as its proxy."""
import contextlib
import os
import signal
import socket
import subprocess

from cluster import eventually


@contextlib.contextmanager
def serving(command, port, log, env=None):
    """Yields the process once it listens on that loopback port. Afterwards kills it and its workers."""
    def listens():
        assert process.poll() is None, f"{command[0]} has exited: {log.read_text()}"
        with socket.socket() as probe:
            return probe.connect_ex(("127.0.0.1", port)) == 0

    with open(log, "a") as output:
        process = subprocess.Popen(list(map(str, command)), stdin=subprocess.DEVNULL, stdout=output,
                                   stderr=output, env=env, start_new_session=True)
    try:
        eventually(listens, True)
        yield process
    finally:
        if process.poll() is None:
            os.killpg(process.pid, signal.SIGKILL)
            process.wait()


def proxy(cluster, port, directory, *flags):
    """The directory gets proxy.sock and proxy.log."""
    return serving([cluster.drover, "-c", cluster.ini, "proxy", "--listen", f"127.0.0.1:{port}",
                    "--socket", directory / "proxy.sock", *flags], port, directory / "proxy.log")
