# Packages: freeradius freeradius-mysql freeradius-utils
"""FreeRADIUS's authorization, accounting and address pools, with the table privileges of its setup.sql."""
from steps import check, daemon, load, sh, shows, sql, write

FILES = "/etc/freeradius/3.0/mods-config/sql"


def send(kind, attributes):
    return sh(f"radclient -x -r 1 -t 60 127.0.0.1 {kind} secret",
              f"User-Name=ann,NAS-IP-Address=127.0.0.1,NAS-Port=1,{attributes}", codes=(0, 1))


sql("CREATE DATABASE radius")
load(FILES + "/{main/mysql/{schema,setup,process-radacct},ippool/mysql/{schema,procedure}}.sql", "radius")
sql("""GRANT SELECT, UPDATE ON radius.radippool TO radius@localhost;
    INSERT INTO nas(nasname, shortname, secret) VALUES ('127.0.0.1', 'local', 'secret');
    INSERT INTO radcheck VALUES (0, 'ann', 'Cleartext-Password', ':=', 'right'),
        (0, 'ann', 'Pool-Name', ':=', 'a');
    INSERT INTO radusergroup(username, groupname) VALUES ('ann', 'staff');
    INSERT INTO radgroupreply VALUES (0, 'staff', 'Session-Timeout', ':=', '600');
    INSERT INTO radippool(pool_name, framedipaddress, expiry_time)
        VALUES ('a', '192.0.2.1', '2020-01-01'), ('b', '192.0.2.2', '2020-01-01')""", "radius")
sh(r"""cd /etc/freeradius/3.0; rm -f {mods,sites}-enabled/*; : >clients.conf
    sed -i -E '/^\s*(user|group) =/d' radiusd.conf; mkdir -p {mods,sites}-enabled /run/freeradius
    cp mods-available/{always,expr,pap,preprocess,sqlippool} mods-enabled
    sed -E 's/^\s*dialect = .*/dialect = mysql/; s/rlm_sql_null/rlm_sql_mysql/; /^\s*tls \{/,/\}/d
        s/^#\s(server|login|password|read_clients) =/\1 =/' mods-available/sql >mods-enabled/sql""")
write("/etc/freeradius/3.0/sites-enabled/default", """server default {
    listen {; type = auth; ipaddr = 127.0.0.1; port = 0; }
    listen {; type = acct; ipaddr = 127.0.0.1; port = 0; }
    authorize {; sql; pap; }; authenticate {; pap; }; preacct {; preprocess; acct_unique; }
    accounting {; sql; }; post-auth {; sqlippool; sql; Post-Auth-Type REJECT {; sql; }; }
    }""".replace(";", "\n"))

with daemon("freeradius -X", "Ready to process requests"):
    shows("a login", send("auth", "User-Password=right"), "Received Access-Accept", "= 600", "192.0.2.1")
    shows("a wrong password", send("auth", "User-Password=wrong"), "Received Access-Reject")
    for session, status, seconds in ((1, "Start", 0), (1, "Start", 0), (1, "Interim-Update", 5),
                                     (1, "Stop", 9),
                                     (2, "Interim-Update", 3), (0, "Accounting-Off", 0)):
        shows(status, send("acct", f"Acct-Session-Id={session},Acct-Status-Type={status},"
                           f"Acct-Input-Gigawords=1,Acct-Input-Octets={seconds},Acct-Session-Time={seconds}"),
              "Received Accounting")
check("logins are logged", sql("SELECT reply FROM radpostauth ORDER BY id", "radius").split(),
      ["Access-Accept", "Access-Reject"])
check("usage is summed", sql("""CALL fr_new_data_usage_period();
    SELECT MAX(acctinputoctets) FROM data_usage_by_period""", "radius").split()[-1], str(2 * 2**32 + 12))
check("the pool's procedure", sql("CALL fr_allocate_previous_or_new_framedipaddress"
                                  "('b', 'bob', 'x', 'y', '127.0.0.1', '2', 60)", "radius"), "192.0.2.2")
shows("the server cannot change passwords",
      sh("mariadb -uradius -pradpass radius -e 'DELETE FROM radcheck'", codes=(1,)), "ERROR 1142")
