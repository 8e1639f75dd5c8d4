# Packages: zabbix-server-mysql zabbix-frontend-php zabbix-sender
"""Zabbix's server, API and pages."""
from steps import (PASSWORD, check, create_database, daemon, load, php_site, read, sh, shows, sql, wait_for,
                   write)

FILES = "/usr/share/zabbix-server-mysql"
create_database("zabbix", "CHARACTER SET utf8mb4 COLLATE utf8mb4_bin")
load(FILES + "/{schema,images,data}.sql.gz", "zabbix")
load(FILES + "/{double,history_pk_prepare}.sql.gz", "zabbix")
latest = sql("SELECT optional FROM dbversion; UPDATE dbversion SET optional = mandatory", "zabbix")
write("/etc/zabbix/zabbix.conf.php", f"""<?php $DB = ['TYPE' => 'MYSQL', 'SERVER' => 'localhost',
    'DATABASE' => 'zabbix', 'USER' => 'zabbix', 'PASSWORD' => '{PASSWORD}', 'DOUBLE_IEEE754' => true];""")
# This release knows MySQL only up to 8.0.
write("server.conf", "\n".join(f"""DBName=zabbix DBUser=zabbix DBPassword={PASSWORD}
    AllowRoot=1 LogType=console PidFile=/run/zabbix.pid SocketDir=/run StartPollers=0 StartPingers=0
    StartPollersUnreachable=0 StartDiscoverers=0 StartTrappers=1 StartDBSyncers=1
    AllowUnsupportedDBVersions=1""".split()))

with php_site("/usr/share/zabbix") as site:
    def api(method, *ids, **parameters):
        response = site.json("api_jsonrpc.php", {"jsonrpc": "2.0", "id": 1, "method": method,
                                                 "params": ids or parameters, "auth": session})
        assert "result" in response, response
        return response["result"]

    session = None
    session = api("user.login", username="Admin", password="zabbix")
    template, = api("template.get", filter={"host": "Linux by Zabbix agent active"}, selectItems="count")
    host, = api("host.create", host="oven", groups=[{"groupid": 2}],
                templates=[{"templateid": template["templateid"]}])["hostids"]
    check("a host inherits items", api("item.get", hostids=host, countOutput=True), template["items"])
    item, = api("item.create", hostid=host, name="Heat", key_="heat", type=2, value_type=0)["itemids"]
    trigger, = api("trigger.create", description="Too hot", expression="last(/oven/heat)>200")["triggerids"]
    with daemon("zabbix_server -f -c server.conf", "[trapper #1]") as log:
        check("the migrations since 6.0.0", sql("SELECT optional FROM dbversion", "zabbix"), latest)
        sh("zabbix_sender -z 127.0.0.1 -i -", "oven heat 20.5\noven heat 250.125\n")
        problem, = wait_for(lambda: api("problem.get", objectids=trigger))
        check("history", sorted(row["value"] for row in api("history.get", history=0, itemids=item)),
              ["20.5", "250.125"])
        api("event.acknowledge", eventids=problem["eventid"], action=6, message="Seen")
        site.open("index.php", {"name": "Admin", "password": "zabbix", "enter": "Sign in"})
        for page, text in (("zabbix.php?action=host.list", "oven"), ("toptriggers.php", "Too hot"),
                           (f"history.php?action=showlatest&itemids[]={item}", "250.125"),
                           ("zabbix.php?action=auditlog.list", "Too hot")):
            shows(page, site.open(page), text, without="Error in query")
        sh("zabbix_sender -z 127.0.0.1 -s oven -k heat -o 30")
        wait_for(lambda: not api("problem.get", objectids=trigger))
        shows("export", api("configuration.export", format="json", options={"hosts": [host]}), "Too hot")
        api("host.delete", host)
        sh("zabbix_server -c server.conf -R housekeeper_execute")
        wait_for(lambda: "housekeeper [deleted" in read(log))
        check("housekeeping", sql(f"SELECT COUNT(*) FROM history WHERE itemid = {item}", "zabbix"), "0")
    shows("no query has failed", read(log), without="query failed")
