"""Who is offered TLS by a proxy, and what then works (tests/e2e/proxy/proxy_tls.t)."""
import hashlib
import re
import shutil
import socket
import ssl
import subprocess
import sys
import time
import urllib.request
from pathlib import Path

from cluster import check, eventually
from packets import IMPORTED, SHA2, TLS, Client
from proxied import PASSWORD, Proxy, Session, cluster, create_accounts, direct, directory, lead, threads

FAR, WORK, SECRET = "192.0.2.1", sys.argv[5], PASSWORD.encode()


def start(name, port, *flags, host="127.0.0.1", **options):
    started = Proxy(name, "--listen", f"{host}:{cluster.base_port + port}", *flags, **options)
    started.port = cluster.base_port + port
    started.near, started.far = ("127.0.0.1", started.port), (FAR, started.port)
    return started


def offers(*addresses):
    return [bool(Client(address).offered & TLS) for address in addresses]


def mariadb(address, *flags):
    done = subprocess.run(["mariadb", "--no-defaults", "--protocol=tcp", "-h", address[0], f"-P{address[1]}",
                           "-Ne", "SELECT CURRENT_USER()", *flags], capture_output=True, text=True)
    return (done.stdout + done.stderr).strip()


def is_closed(c):
    try:
        while c.socket.recv(4096):
            pass
    except ConnectionResetError:
        pass
    return True


def offering():
    never, always = start("never", 31, "--tls", "no"), start("always", 32, "--tls", "yes")
    admin.must(f"CREATE USER near@localhost {IMPORTED}")
    check("no TLS is offered while no account needs it", offers(proxy.near, proxy.path), [False, False])
    check("except with --tls yes", offers(always.near, always.path), [True, True])
    for name in "web", "cold", "half", "other":
        admin.must(f"CREATE USER {name} {IMPORTED}; GRANT SELECT ON main.* TO {name}")
    check("an imported account turns it on at once, for TCP", offers(proxy.near, proxy.path), [True, False])
    check("but not with --tls no", offers(never.near), [False])
    check("without TLS that account cannot log in", Client(proxy.near).log_in(b"web", b"pw", SHA2), 2061)
    check("other accounts can", Client(proxy.near).log_in(b"app", SECRET), 0)
    check("a wrong password is denied", Client(proxy.near).start_tls().log_in(b"web", b"no", SHA2), 1045)
    check("the right one is accepted, and then its proof",
          [Client(proxy.near).start_tls().log_in(b"web", b"pw", SHA2) for _ in range(2)], [0, 0])
    check("also by MariaDB's client", mariadb(proxy.near, "--ssl", "-uother", "-ppw"), "other@%")


def sessions():
    c = Client(proxy.near).start_tls()
    c.log_in(b"app", SECRET)
    stored = hashlib.sha1(hashlib.sha1(SECRET).digest()).digest()
    vouch = hashlib.sha256(stored + c.salt + hashlib.sha256(c.certificate).digest()).hexdigest().upper()
    check("the node vouches for the proxy's certificate, as MariaDB 11.4 does", c.ending[-64:],
          vouch.encode())
    cluster.run("user", "add", "visitor", "--role", "reader")
    other = Client(start("visitor", 35, ini=str(Path(cluster.ini).with_name("visitor.ini"))).near).start_tls()
    check("but not if a mere reader runs the proxy",
          [other.log_in(b"app", SECRET), len(other.ending)], [0, 7])
    plain = Client(proxy.near)
    plain.log_in(b"app", SECRET)
    check("Ssl_cipher tells whether the client uses TLS",
          [s.value("SHOW STATUS LIKE 'Ssl_cipher'")[:3] for s in (c, plain)], ["TLS", ""])
    check("COM_CHANGE_USER works", [c.finish(c.change_user(b"web"), b"pw"), c.value("SELECT CURRENT_USER()")],
          [0, "web@%"])
    c.socket.sendall(b"\1\0\0\0\1")
    check("TLS is ended in good order", c.socket.recv(1), b"")

    def large(size):
        s = Session(host="127.0.0.1", port=proxy.port, user="app", password=PASSWORD,
                    ssl={"verify_mode": False})
        return s(f"SELECT '{'x' * size}'") == [("x" * size,)]
    sizes = [5 << 20, *range(16370, 16390)]
    check("clients connect at once, and send packets of any size", list(threads.map(large, sizes)),
          [True] * len(sizes))


def bad_handshakes():
    c = Client(proxy.near)
    c.socket.sendall(c.request_tls() + c.frame(c.login_packet(b"app", SECRET)))
    check("a plain login after the request for TLS closes the connection", is_closed(c), True)
    check("and is logged", eventually(lambda: "from 127.0.0.1: TLS: " in proxy.log.read_text(), True), True)
    hello = ssl.MemoryBIO()
    try:
        ssl.create_default_context().wrap_bio(ssl.MemoryBIO(), hello, server_hostname="a").do_handshake()
    except ssl.SSLWantReadError:
        hello = hello.read()
    leaving = [Client(proxy.near) for _ in range(20)]
    for i, c in enumerate(leaving):
        c.socket.sendall(c.request_tls() + hello[:len(hello) - i % 2])
    check("a hello that arrives with the request is answered", leaving[0].read(1), b"\x16")
    for c in leaving:
        c.socket.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, b"\1" + bytes(7))
        c.socket.close()
    c = Client(proxy.near).start_tls()
    check("clients may leave in a handshake, and cannot nest TLS", c.finish(c.exchange(c.head()), b""), 1043)


def certificates():
    def install(name, *kinds):
        for kind in kinds:
            shutil.copy(f"{WORK}/{name}.{kind}", f"{directory}/own.{kind}")

    def shows(name):
        pem = Path(f"{WORK}/{name}.crt").read_text()
        return Client(own.far).start_tls().certificate == ssl.PEM_cert_to_DER_cert(pem)

    install("first", "crt", "key")
    flags = "--tls-cert", f"{directory}/own.crt", "--tls-key", f"{directory}/own.key"
    metrics = f"127.0.0.1:{cluster.base_port + 39}"
    own = start("own", 33, *flags, "--metrics", metrics, host="0.0.0.0")
    lax = start("lax", 34, *flags, "--insecure", host="0.0.0.0")
    check("a client verifies a given certificate",
          mariadb(own.far, f"--ssl-ca={WORK}/first.crt", "--ssl-verify-server-cert", "-uweb", "-ppw"),
          "web@%")
    warning = "MySQL certificate of proxy admin expires in 2"  # openssl's default is 30 days
    check("status warns before it expires", eventually(lambda: warning in cluster.run("status"), True), True)
    check("so does doctor", "the proxy's --tls-cert" in cluster.run("doctor", allowed=(3,)), True)
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    with opener.open(f"http://{metrics}/metrics") as page:
        until = float(re.search(rb"^drover_proxy_certificate_expiry\w+ (.*)", page.read(), re.M)[1])
    check("and a metric has the time", round((until - time.time()) / 86400), 30)
    check("other hosts must use TLS, except with --insecure",
          [Client(at).log_in(b"app", SECRET) for at in (own.far, own.near, own.path, lax.far)],
          [3159, 0, 0, 0])
    before = Client(own.far).start_tls()
    before.log_in(b"app", SECRET)
    install("second", "crt")
    eventually(lambda: "keeping the previous certificate" in own.log.read_text(), True)
    check("a certificate without its key is not used", shows("first"), True)
    install("second", "key")
    check("new files need no restart", eventually(lambda: shows("second"), True), True)
    check("and open connections go on", before.value("SELECT 7"), "7")


def failover():
    """n1 requests passwords that the other nodes remember."""
    for node in 2, 3:
        address = "127.0.0.1", cluster.base_port + 4 * node - 1
        for user in b"half", b"cold":
            eventually(lambda: Client(address).start_tls().log_in(user, b"pw"), 0)
    idle, changing = (Client(proxy.near).start_tls() for _ in range(2))
    for c in idle, changing:
        c.log_in(b"web", b"pw")
        eventually(lambda: c.value("SELECT @@server_id"), "1")
    greeted = Client(proxy.near)
    shaken, switched, asked = (Client(proxy.near).start_tls() for _ in range(3))
    switch = switched.exchange(switched.login_packet(b"other", b"pw"))
    changing.change_user(b"cold", SHA2)
    requests = [asked.exchange(asked.login_packet(b"half", b"pw", SHA2)),
                changing.exchange(changing.proof(SHA2, b"pw"))]
    assert requests == [b"\1\4"] * 2
    cluster.run("kill", "n1", "--yes")
    results = [greeted.start_tls().log_in(b"web", b"pw"), shaken.log_in(b"web", b"pw"),
               switched.finish(switch, b"pw"), asked.finish(b"\1\4", b"pw"), changing.finish(b"\1\4", b"pw")]
    check("a login survives its node at every step", results, [0] * 5)
    check("with the right account",
          [c.value("SELECT CURRENT_USER()") for c in (greeted, shaken, switched, asked, changing, idle)],
          ["web@%", "web@%", "other@%", "half@%", "cold@%", "web@%"])
    check("a session that has moved still has TLS", idle.value("SHOW STATUS LIKE 'Ssl_cipher'")[:3], "TLS")


create_accounts()
lead(1, 1)
proxy = start("proxy", 30)
admin = proxy.connect(user="boss")
for part in offering, sessions, bad_handshakes, certificates, failover:
    part()
proxy.stop()
cluster.run("stop", "all", "--yes")
lead()
proxy = start("again", 30)
check("an imported account logs in after all have restarted",
      Client(proxy.near).start_tls().log_in(b"web", b"pw", SHA2), 0)
direct(1).must("DROP USER web; DROP USER cold; DROP USER half; DROP USER other")
check("the offer ends with the last such account", eventually(lambda: offers(proxy.near), [False]), [False])
