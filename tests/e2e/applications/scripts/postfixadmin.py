# Packages: postfixadmin
"""PostfixAdmin, whose installation runs all its migrations."""
from steps import PASSWORD, check, create_database, php_site, sh, shows, sql, write


def cli(command):
    return sh(f"php /usr/share/postfixadmin/scripts/postfixadmin-cli.php {command}", codes=(0, 1))


create_database("postfix")
write("/etc/postfixadmin/dbconfig.inc.php", f"""<?php $dbtype = 'mysqli'; $dbserver = 'localhost';
    $dbname = $dbuser = 'postfix'; $dbpass = '{PASSWORD}'; $dbport = '';""")
write("/etc/postfixadmin/config.local.php", """<?php $CONF = ['configured' => true, 'quota' => 'YES',
    'emailcheck_resolve_domain' => 'NO', 'used_quotas' => 'YES', 'vacation' => 'YES'] + $CONF;""")
shows("migrations", sh("php /usr/share/postfixadmin/public/upgrade.php"), "version 184",
      without="Invalid query")
TWICE = f"--password {PASSWORD} --password2 {PASSWORD}"
for command in (f"admin add root@a.example --superadmin 1 {TWICE}", "domain add a.example --mailboxes 2",
                "domain add b.example", "aliasdomain add b.example --target-domain a.example",
                f"mailbox add ann@a.example --name Änne --quota 5 {TWICE}",
                f"mailbox add bob@a.example --quota 5 {TWICE}",
                "alias add all@a.example --goto ann@a.example",
                "alias update all@a.example --goto bob@a.example"):
    shows(command.split(" --")[0], cli(command), "has been|successfully", without="Error")
shows("the limit of mailboxes", cli(f"mailbox add eve@a.example --quota 5 {TWICE}"), "reached your limit")
with php_site("/usr/share/postfixadmin/public") as site:
    site.submit("login.php", {"fUsername": "root@a.example", "fPassword": PASSWORD})
    for page, text in {"list.php?table=domain": "2 / 2", "list.php?table=admin": "root%40a",
                       "list-virtual.php?domain=a.example": "all@a.*bob@a.*nne", "viewlog.php": "edit alias",
                       "list-virtual.php?search[_]=ANN": "ann%40a"}.items():
        shows(page, site.open(page), text)
cli("domain delete b.example")
cli("domain delete a.example")
check("a domain takes its mailboxes along", sql("SELECT COUNT(*) FROM mailbox", "postfix"), "0")
