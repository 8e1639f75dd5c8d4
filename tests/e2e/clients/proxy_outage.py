"""What the proxy's clients see without a quorum, or without any node (tests/e2e/proxy/proxy_sessions.t)."""
from cluster import check, eventually
from proxied import Proxy, cluster, create_accounts, direct, lead, outcome, settled

create_accounts()
lead(1, 1)
proxy = Proxy()
busy, reader, idle, writer = (settled(proxy.connect(), 1) for _ in range(4))
idle.must("CREATE TABLE t (v INT); SET @kept = 1")
running = busy.later("DO SLEEP(150); INSERT INTO t VALUES (1)")
reading = reader.later("/* a comment */ select SLEEP(150)")
writer.must("BEGIN; INSERT INTO t VALUES (2)")
eventually(lambda: str(direct(1)("SHOW PROCESSLIST")).count("SLEEP("), 2)
cluster.run("kill", "n2", "n3", "--yes")
check("without a quorum a client logs in and gets 1290",
      eventually(lambda: proxy.connect()("SELECT * FROM t"), 1290), 1290)
cluster.run("kill", "n1", "--yes")
check("without a node, a statement in flight has an unknown outcome", running.result(), 1105)
check("unless it is a query", reading.result(), 1290)
check("a ROLLBACK fails too", writer("ROLLBACK"), 1290)
check("a new one is certainly not executed", [s("INSERT INTO t VALUES (1)") for s in (busy, idle)],
      [1290, 1290])
check("and a new client is told why", outcome(proxy.connect), 1290)
cluster.run("start", "all")
for session, kept in (busy, None), (idle, 1):
    eventually(lambda: session("DO 1"), 0)
    check("afterwards the session goes on", session("SELECT @kept, COUNT(*) FROM t"), [(kept, 0)])
eventually(lambda: writer("DO 1"), 0)
check("but a transaction that its client has given up is not replayed", writer("COMMIT"), 1213)

cluster.run("pause", "all", "--yes")
check("a statement also ends if all nodes are frozen", idle("DO SLEEP(1)") in (1105, 1290), True)
check("and the next one is not sent", idle("INSERT INTO t VALUES (1)"), 1290)
cluster.run("resume", "all")
eventually(lambda: idle("DO 1"), 0)
check("the session outlasts that too", idle("SELECT @kept, COUNT(*) FROM t"), [(1, 0)])
