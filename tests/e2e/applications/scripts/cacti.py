# Packages: cacti php-intl
"""Cacti's installer, poller and pages."""
from steps import PASSWORD, check, create_database, php_site, read, sh, shows, sql, write


def cli(command):
    return sh(f"php /usr/share/cacti/cli/{command}")


create_database("cacti", "CHARACTER SET utf8mb4 COLLATE utf8mb4_unicode_ci")
sql("GRANT SELECT ON mysql.time_zone_name TO cacti@localhost")
# The file takes 8.4.2 for older than 8.0.11, and then sets an sql_mode that MySQL has removed.
sh("sed s/NO_AUTO_CREATE_USER,// /usr/share/doc/cacti/cacti.sql | mariadb cacti")
write("/etc/cacti/debian.php", f"""<?php $database_type = 'mysql'; $database_hostname = 'localhost';
    $database_default = $database_username = 'cacti'; $database_password = '{PASSWORD}';
    $database_port = 3306; $url_path = '/'; $poller_id = 1;""")
shows("install", cli("install_cacti.php --accept-eula --install --force --automationmode=0 "
                     "--template=Local_Linux_Machine.xml.gz:1"), "Finished")
shows("add a device", cli("add_device.php --description=Oven --ip=127.0.0.2 --template=1 --avail=none "
                          "--version=0"), "Success")
host, template = sql("""SELECT id FROM host WHERE description = 'Oven';
    SELECT id FROM graph_templates WHERE name = 'Unix - Load Average'""", "cacti").split()
shows("add a graph",
      cli(f"add_graphs.php --graph-type=cg --graph-template-id={template} --host-id={host} --force"),
      "Graph Added")
shows("add a tree", cli("add_tree.php --type=tree --name=Kitchen --sort-method=alpha"), "Tree Created")
shows("poll", cli("../site/poller.php --force"), "RRDsProcessed:[1-9]")

sql(f"UPDATE user_auth SET must_change_password = '', password = MD5('{PASSWORD}') WHERE id = 1", "cacti")
with php_site("/usr/share/cacti/site") as site:
    site.submit("index.php", {"login_username": "admin", "login_password": PASSWORD})
    for page, text in {
            "host": "Oven", "graphs": "Oven - Load", "data_sources": "Oven - Load", "tree": "Kitchen",
            "graph_templates": "Unix - Load", "data_templates": "Unix - Load",
            "host_templates": "Local Linux",
            "data_queries": "Mounted Partitions", "data_input": "Get Load Average",
            "cdef": "Multiply by 1024",
            "vdef": "Maximum", "color": "Black", "gprint_presets": "Exact Numbers", "sites": "Edge",
            "data_source_profiles": "5 Minute", "pollers": "Main Poller", "user_admin": "Administrator",
            "automation_networks": "Test Network", "automation_snmp": "Default Option Set",
            "color_templates": "Yellow"}.items():
        shows(page, site.open(f"{page}.php"), text)
    for action, text in ("view_poller_cache", "Oven"), ("view_user_log", "admin"), ("view_tech", "MySQL"):
        shows(action, site.open(f"utilities.php?action={action}"), text)
    shows("no query has failed", read("/var/log/cacti/cacti.log"), without="DB.* Failed")
    version = sql("SELECT cacti FROM version", "cacti")
    sql("UPDATE version SET cacti = '1.1.38'", "cacti")
    shows("the migrations since 1.1.38", cli("upgrade_database.php"), "1.2.23")
    check("they reach this version", sql("SELECT cacti FROM version", "cacti"), version)
    shows("the graphs remain", site.open("graphs.php"), "Oven - Load")
