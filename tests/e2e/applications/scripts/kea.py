# Packages: kea-admin kea-dhcp4-server kea-dhcp6-server
"""Kea's DHCP servers, with leases and configuration in the database."""
import json
import socket

from steps import PASSWORD, check, create_database, daemon, sh, shows, sql, write

HOOKS = sh("echo /usr/lib/*/kea/hooks")
DATABASE = {"type": "mysql", "name": "kea", "user": "kea", "password": PASSWORD}


def admin(action, name="kea"):
    return sh(f"kea-admin {action.replace('@', 'mysql')} -u {name} -p {PASSWORD} -n {name}")


def command(name, arguments):
    with socket.socket(socket.AF_UNIX) as control:
        control.connect("/run/kea/control")
        control.sendall(json.dumps({"command": name, "arguments": arguments}).encode())
        response = json.load(control.makefile())
    assert response["result"] == 0, response
    return response.get("arguments")


create_database("kea")
admin("db-init @")
check("install", admin("db-version @"), "14.0")
sh("mkdir -p /run/kea /run/lock/kea")
for v, subnet, prefix, client in ((4, "192.0.2.0/24", "192.0.2.", "hw-address"),
                                  (6, "fd00::/64", "fd00::", "duid")):
    sql(f"""CALL createAuditRevisionDHCP{v}(NOW(), 'all', 'a subnet', 0);
        INSERT INTO dhcp{v}_subnet(subnet_id, subnet_prefix, modification_ts) VALUES (1, '{subnet}', NOW());
        INSERT INTO dhcp{v}_subnet_server VALUES (1, 1, NOW())""", "kea")
    check(f"v{v}: the audit trail", sql(f"SELECT object_type FROM dhcp{v}_audit", "kea"), f"dhcp{v}_subnet")
    write("kea.conf", json.dumps({f"Dhcp{v}": {
        "control-socket": {"socket-type": "unix", "socket-name": "/run/kea/control"},
        "lease-database": DATABASE, "hosts-database": DATABASE,
        "config-control": {"config-databases": [DATABASE]},
        "hooks-libraries": [{"library": f"{HOOKS}/libdhcp_{hook}.so"}
                            for hook in ("lease_cmds", "stat_cmds", "mysql_cb")],
        **({"server-id": {"type": "EN", "persist": False}} if v == 6 else {})}}))
    with daemon(f"kea-dhcp{v} -c kea.conf", f"DHCP{v}_STARTED"):
        shows(f"v{v}: the subnet is loaded", str(command("config-get", {})), subnet)
        leases = [{"ip-address": f"{prefix}{n}", client: f"1a:00:ff:00:00:0{n}", "iaid": n,
                   "user-context": {"ISC": {"client-classes": ["ALL", "gold"]}}} for n in range(1, 5)]
        for lease in leases:
            command(f"lease{v}-add", lease)
        command(f"lease{v}-update", leases[0] | {"hostname": "printer"})
        command(f"lease{v}-update", leases[1] | {"expire": 1600000000})
        command(f"lease{v}-del", {"ip-address": f"{prefix}3"})
        command("leases-reclaim", {"remove": True})
        page = command(f"lease{v}-get-page", {"from": "start", "limit": 9})["leases"]
        check(f"v{v}: leases", [(lease["ip-address"], lease["hostname"]) for lease in page],
              [(f"{prefix}1", "printer"), (f"{prefix}4", "")])
        check(f"v{v}: statistics", command(f"stat-lease{v}-get", {})["result-set"]["rows"][0][3], 2)
    check(f"v{v}: by class", sql(f"SELECT leases FROM lease{v}_stat_by_client_class", "kea"), "2\n2")
    admin(f"lease-dump @ -{v} -o leases{v}.csv")
    shows(f"v{v}: export", sh(f"cat leases{v}.csv"), f"{prefix}1,1a:00:ff:00:00:01,.*printer")

create_database("kea_old")
sh("sed '/concludes.*version 1.0/q' /usr/share/kea/scripts/mysql/dhcpdb_create.mysql | mariadb kea_old")
sql("INSERT INTO lease4(address, hwaddr, expire, subnet_id) VALUES (1, 'abcdef', NOW(), 1)", "kea_old")
admin("db-upgrade @", "kea_old")
check("the migrations from schema 1.0", admin("db-version @", "kea_old"), "14.0")
admin("lease-upload @ -4 -i leases4.csv", "kea_old")
check("old and imported leases count", sql("SELECT SUM(leases) FROM lease4_stat", "kea_old"), "3")
