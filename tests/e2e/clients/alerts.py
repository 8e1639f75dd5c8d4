"""Alerts of three voters, and with THOROUGH a replica, as their receiver sees them."""
import json
import os
import re
import shutil
import subprocess
import sys
import time
import urllib.request
from pathlib import Path

from cluster import Cluster, attempt, check, check_error, eventually
from webhook import HANG, Receiver

cluster, work = Cluster(*sys.argv[1:4]), Path(sys.argv[4])
home, run = Path(cluster.ini).parent, cluster.run
hook = Receiver(cluster.base_port + 30)
SECRET = "s3cr3t"
THOROUGH = os.environ.get("THOROUGH")
# With so short a delay, a loaded machine can cause any condition, so each scenario allows only its own.
# With THOROUGH the delay is longer, and only those of the machine are ignored.
OF_MACHINE = {"disk_slow", "link_slow", "disk_low", "clock"}
OF_STALLS = {"node_down", "quorum_lost", "no_leader", "behind"}


def file(name, text, encoding="utf-8-sig"):
    (work / name).write_bytes(f"\r\n {text}\r\n\r\n".encode(encoding))
    return work / name


def enable(*wanted):
    ignored = OF_MACHINE if THOROUGH else OF_MACHINE | OF_STALLS - set(wanted)
    run("alerts", "enable", "--url-file", file("url", f"{hook.url}/{SECRET}"), "--ignore", ",".join(ignored),
        "--heartbeat", f"{hook.url}/beat-{SECRET}", "--delay", "5s" if THOROUGH else "1s",
        "--authorization-file", file("authorization", f"Authorization: Bearer {SECRET}", "utf-16"))
    alerts()  # makes every node read the target


def alerts():
    return json.loads(run("alerts", "status", "--json", allowed=(0, 3)))


def status(*more):
    return run("status", *more, allowed=(0, 3, 4))


def nodes():
    return json.loads(status("--json"))["nodes"]


def leader():
    found = []

    def look():
        found[:] = [n["name"] for n in nodes() if n["groups"] and n["groups"][0]["role"] == "leader"]
        return len(found)
    eventually(look, 1)
    return found[0]


def await_firing(condition):
    eventually(lambda: condition in [m["condition"] for m in hook.messages("firing")], True)
    return hook.messages("firing")[-1]


def check_incidents(name, *wanted, repeats=False):
    """Waits until all are resolved. `repeats`: a sender was killed, perhaps before it saw the response."""
    eventually(lambda: all(i["sent"] == 2 for i in alerts()["incidents"]), True)
    got = {}
    for m in hook.messages():
        states = got.setdefault((m["incident"], m["condition"]), [])
        if not repeats or m["state"] not in states:
            states.append(m["state"])
    check(name, [(key[1], states) for key, states in got.items()],
          [(condition, ["firing", "resolved"]) for condition in wanted])
    hook.accepted.clear()


def bad_settings():
    check_error("a test needs a webhook", attempt(run, "alerts", "test"), "code 8: .*not enabled")
    for name, arguments, error in (
            ("no URL", [], "give the webhook's URL"),
            ("a file URL", [f"file://{work}/url"], "must be http"),
            ("an empty heartbeat", [hook.url, "--heartbeat-file", file("empty", "")], "heartbeat URL must"),
            ("a second header", [hook.url, "--authorization-file", file("two", "a\r\nB: c")], "one line"),
            ("an empty CA file", [hook.url, "--ca-file", work / "empty"], "no PEM"),
            ("an unknown condition", [hook.url, "--ignore", "clock,fire"], "no condition 'fire'"),
            ("no delay", [hook.url, "--delay", "0s"], "between 1s and 1h")):
        check_error(f"{name} is rejected", attempt(run, "alerts", "enable", *arguments), f"code 2: .*{error}")


def private_authority():
    key, certificate = work / "key", work / "certificate"
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256",
                    "-nodes", "-subj", "/CN=hook", "-addext", "subjectAltName=IP:127.0.0.1", "-keyout", key,
                    "-out", certificate], check=True, capture_output=True)
    secure = Receiver(cluster.base_port + 31, certificate, key)
    run("alerts", "enable", secure.url)
    check("HTTPS checks the certificate", run("alerts", "test", allowed=(1,)).count("not trusted"), 3)
    run("alerts", "enable", secure.url, "--ca-file", certificate)
    run("alerts", "test")
    check("with its CA, each voter delivers", sorted(m["sender"] for m in secure.messages("test")),
          ["n1", "n2", "n3"])


def failures_and_secrets():
    enable()
    eventually(lambda: bool(hook.messages("heartbeat")), True)
    hook.status = 307
    said = run("alerts", "test", allowed=(1,))
    check("a redirect is not followed", {(m["path"], m["authorization"]) for m in hook.refused},
          {(f"/{SECRET}", f"Bearer {SECRET}"), (f"/beat-{SECRET}", None)})
    check("status shows the failure", status().count("webhook URL: HTTP status 307"), 3)
    said += status("--json") + json.dumps(alerts()) + run("logs", "all", "-n", 10000)
    feed = run("wal", "n1", "--group", 0, "--json")
    check("no output has the secrets", ("alerts" in feed, SECRET in said + feed), (True, False))
    hook.status = 200
    run("alerts", "test")
    eventually(lambda: [n["alerts"] for n in nodes()[:3]],
               [{"enabled": True, "heartbeat": True, "error": ""}] * 3)


def unreachable_nodes():
    def blocked(*names):
        text = Path(cluster.ini).read_text()
        for name in names:
            text = text.replace(f":{cluster.base_port + 4 * int(name[1]) - 3}\n",
                                f":{cluster.base_port + 32 + int(name[1])}\n")
        (home / "blocked.ini").write_text(text)
        return Cluster(cluster.drover, home / "blocked.ini", 0).run
    far = blocked("n1", "n2", "n3", "n4")
    check_error("status says that it reaches no node", attempt(far, "status"),
                "(?s)code 4: .*QUORUM UNKNOWN: no node can be reached")
    check("also in JSON", json.loads(far("status", "--json", allowed=(4,)))["quorum_unknown"], True)
    far = blocked("n2", "n3")
    eventually(lambda: "still available according to" in far("status", allowed=(3,)), True)


def leader_dies():
    enable("node_down")
    dead = leader()
    run("kill", dead, "--yes")
    message = await_firing("node_down")
    check("the message names the dead leader", (message["node"], f"{dead}: down" in message["text"]),
          (dead, True))
    if THOROUGH:
        check("and the risk", message["quorum"], "at_risk")
    check("a test does not pass for it", "the node is down" in run("alerts", "test", allowed=(3,)), True)
    run("start", dead)
    check_incidents("a death is one message, and one when the node is back", "node_down")


def backup_off():
    def metric():
        with urllib.request.urlopen(f"http://127.0.0.1:{cluster.base_port + 2}/metrics") as response:
            return re.search(r"\ndrover_backup_off (\d)", response.read().decode())[1]
    enable()
    check("a backup that never existed is not missed", (run("backup", "status"), metric()),
          ("continuous backup is disabled\n", "0"))
    run("backup", "enable", work / "repository")
    run("backup", "disable")
    check("a disabled one is", await_firing("backup")["detail"],
          "the continuous backup is off: it was disabled")
    eventually(lambda: "backup is off" in run("status", allowed=(3,)), True)
    eventually(metric, "1")
    check_error("also by backup status", attempt(run, "backup", "status"), "code 3: .*--permanent")
    run("backup", "disable", "--permanent")
    eventually(lambda: "backup: off (permanent)" in run("status"), True)
    eventually(metric, "0")
    check_incidents("until it is off on purpose", "backup")


def lone_survivor():
    enable("quorum_lost")
    eventually(lambda: "quorum_lost" in saved()["target"]["ignore"], False)
    eventually(lambda: {i["sent"] for i in saved()["incidents"]}, {2})
    hook.status = HANG
    run("kill", "all", "--yes")
    run("start", "n3")
    eventually(lambda: any(m["state"] == "firing" for m in hook.refused), True)
    first = next(m for m in hook.refused if m["state"] == "firing")
    run("stop", "n3", "--yes")
    hook.status = 200
    run("start", "n3")
    check("a restarted survivor delivers what hung, with the same id",
          await_firing("quorum_lost")["incident"], first["incident"])
    run("start", "all")
    check_incidents("a lost quorum is one incident", "quorum_lost", repeats=True)


def removed_while_cut_off():
    enable("quorum_lost")
    eventually(lambda: "quorum_lost" in saved()["target"]["ignore"], False)
    run("kill", "n1", "n2", "--yes")
    incident = await_firing("quorum_lost")["incident"]
    eventually(lambda: [i["sent"] for i in saved()["incidents"] if i["id"] == incident], [1])
    run("kill", "n3", "--yes")
    shutil.copytree(home / "node3", work / "removed", symlinks=True, copy_function=copy_regular)
    run("start", "n1", "n2")
    run("member", "remove", "n3", "--yes")
    shutil.copytree(work / "removed", home / "node3", dirs_exist_ok=True)
    with subprocess.Popen([Path(cluster.drover).with_name("droverd"), "-c", home / "node3/agent.ini"],
                          stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as agent:
        try:
            eventually(lambda: incident in [m["incident"] for m in hook.messages("resolved")], True)
            check("a removed node ends the lost quorum that it reported, and nothing else",
                  [m["state"] for m in hook.messages() if m["sender"] == "n3"], ["firing", "resolved"])
        finally:
            agent.kill()


def copy_regular(source, target):
    if os.path.isfile(source):
        shutil.copy2(source, target)


def saved():
    return json.loads((home / "node3/data/alerts").read_text())


def quiet_operations():
    run("restart", "--rolling", "all", "--yes")
    stopped = time.monotonic()
    run("stop", "n2", "--yes")
    await_firing("node_down")
    check("an orderly stop gets more than three delays", time.monotonic() - stopped > 15, True)
    run("start", "n2")
    check_incidents("and a rolling restart is silent", "node_down")


def other_faults():
    def writes():
        return [n["counters"]["writes"] for n in nodes()]
    before = writes()
    run("pause", "n4", "--yes")
    await_firing("replica_down")
    run("resume", "n4")
    check_incidents("a frozen replica is one incident", "replica_down")
    check("for which nothing was written", writes(), before)
    run("partition", "isolate", "n4", "--yes")
    await_firing("replica_down")
    eventually(lambda: nodes()[3]["replication"]["retries"] > 6, True)
    check("attempts to reconnect resolve nothing", hook.messages("resolved"), [])
    run("heal")
    check_incidents("a replica that is cut off is one incident", "replica_down")
    run("fault", "add", "n2", "disk-full", "--yes")
    await_firing("disk_full")
    run("heal")
    check_incidents("so is a full disk", "disk_full")
    run("kill", "n3", "--yes")
    await_firing("node_down")
    run("member", "remove", "n3", "--yes")
    check_incidents("removing a dead member ends its incident", "node_down")


bad_settings()
private_authority()
failures_and_secrets()
unreachable_nodes()
leader_dies()
backup_off()
lone_survivor()
if THOROUGH:
    quiet_operations()
    other_faults()
else:
    removed_while_cut_off()
run("alerts", "disable")
eventually(lambda: SECRET in (home / "node1/data/alerts").read_text(), False)
check("alerts can be disabled", alerts()["enabled"], False)
