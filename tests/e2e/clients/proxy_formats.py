"""TLS and CLIENT_DEPRECATE_EOF through proxies, as 0.4.0 upgrades (tests/e2e/proxy/proxy_formats_0.4.t)."""
import sys

from cluster import check, eventually
from packets import DEPRECATE_EOF, IMPORTED, TLS, Client
from proxied import PASSWORD, Proxy, await_health, cluster, create_accounts, direct, lead

OLD, WORK = sys.argv[5:7]
OLD_AT, NEW_AT, OWN_AT = (("127.0.0.1", cluster.base_port + port) for port in (30, 31, 32))


def offers():
    return [Client(at).offered & (TLS | DEPRECATE_EOF) for at in (OLD_AT, NEW_AT, OWN_AT)]


def connect(at, user=b"app", password=PASSWORD.encode()):
    c = Client(at, DEPRECATE_EOF)
    assert (c.start_tls() if c.offered & TLS else c).log_in(user, password) == 0
    return c


def are_on(node, clients):
    eventually(lambda: {c.value("SELECT @@server_id") for c in clients}, {str(node)})


def upgrade(node):
    cluster.run("restart", node, "--yes")
    await_health()


create_accounts()
direct(1).must(f"CREATE USER web {IMPORTED}; GRANT SELECT ON main.* TO web")
Proxy("old", "--listen", "%s:%d" % OLD_AT, program=f"{OLD}/drover")
Proxy("new", "--listen", "%s:%d" % NEW_AT)
Proxy("own", "--listen", "%s:%d" % OWN_AT, "--tls-cert", f"{WORK}/own.crt", "--tls-key", f"{WORK}/own.key")
early = [connect(OWN_AT, b"web", b"pw")]
check("a given certificate works with old nodes", early[0].value("SELECT CURRENT_USER()"), "web@%")

upgrade(1)
lead(1, 1)
early += [connect(at) for at in (OLD_AT, NEW_AT, OWN_AT)]
are_on(1, early)
check("a new node offers nothing new through a proxy while others are old", offers(), [0, 0, TLS])
cluster.run("kill", "n1", "--yes")
check("so its sessions go on at an old node", [c.value("SELECT 7") for c in early], ["7"] * 4)

lead()
upgrade(2)
upgrade(3)
check("after the upgrade it does, but an old proxy offers no TLS",
      eventually(offers, [DEPRECATE_EOF, DEPRECATE_EOF | TLS, DEPRECATE_EOF | TLS])[0], DEPRECATE_EOF)
lead(1, 1)
sessions = [*early, connect(OLD_AT), connect(NEW_AT, b"web", b"pw")]
are_on(1, sessions)
cluster.run("kill", "n1", "--yes")
check("every session keeps its format", [c.value("SELECT 7") for c in sessions], ["7"] * 6)
