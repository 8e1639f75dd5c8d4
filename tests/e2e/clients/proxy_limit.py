"""Proxies leave an administrator some of a node's 16 connections (tests/e2e/proxy/proxy_tls.t)."""
from cluster import check, eventually
from packets import Client, error_of
from proxied import Proxy, create_accounts, direct, outcome

create_accounts()
first, second = Proxy("first"), Proxy("second")
sessions = [first.connect() for _ in range(14)]
check("a proxy accepts all but an eighth of the connections", error_of(Client(first.path).greeting), 1040)
refusal = Client(second.path).greeting
check("another one gets none of the rest", [error_of(refusal), b"mysql_connections" in refusal], [1290, True])
second.stop()
check("an administrator can connect", eventually(lambda: outcome(lambda: direct(1)("DO 1")), 0), 0)
check("and the sessions go on", [s("DO 1") for s in sessions], [0] * 14)
