# Packages: mediawiki
"""MediaWiki's installer, API, special pages and maintenance scripts."""
import json

from steps import PASSWORD, check, php_site, sh, shows, sql


def maintain(command):
    return sh(f"php /usr/share/mediawiki/maintenance/{command}")


shows("install", maintain(f"install.php --dbname wiki --installdbuser root --installdbpass '' --dbuser wiki "
                          f"--dbpass {PASSWORD} --pass {PASSWORD} --server http://localhost --scriptpath '' "
                          "--confpath /etc/mediawiki Wiki Ann"), "successfully installed")
with php_site("/usr/share/mediawiki") as site:
    def api(action, **parameters):
        response = json.loads(site.open("api.php", {"action": action, "format": "json", **parameters}))
        assert "error" not in response, response
        return response[action]

    def titles(name, **parameters):
        return [page["title"] for page in api("query", list=name, **parameters)[name]]

    token = api("query", meta="tokens", type="login")["tokens"]["logintoken"]
    check("log in", api("login", lgname="Ann", lgpassword=PASSWORD, lgtoken=token)["result"], "Success")
    token = api("query", meta="tokens")["tokens"]["csrftoken"]
    for title, text in (("Template:Food", "Edible [[Category:Food]]"), ("Crêpe", "Thin"),
                        ("Pear", "{{Food}}"),
                        ("Crêpe", "{{Food}} pancake with [[Pear]] and [[Sugar]]")):
        api("edit", title=title, text=text, token=token, watchlist="watch")
    api("move", to="Pears", token=token, **{"from": "Pear"})
    api("delete", title="Template:Food", token=token)
    check("delete and restore", api("undelete", title="Template:Food", token=token)["revisions"], 1)
    api("protect", title="Pears", protections="edit=sysop", token=token)
    api("block", user="192.0.2.0/24", token=token)
    maintain("runJobs.php")
    maintain("rebuildall.php")
    maintain("updateSpecialPages.php")
    check("a category", titles("categorymembers", cmtitle="Category:Food", cmnamespace=0), ["Crêpe", "Pears"])
    check("full-text search", titles("search", srsearch="pancake", srwhat="text"), ["Crêpe"])
    for page, text in {"RecentChanges": "Pears", "WantedPages": "Sugar", "Contributions/Ann": "Crêpe",
                       "Log": "undeleted", "BlockList": "192.0.2.0", "WhatLinksHere/Pears": "Crêpe",
                       "ProtectedPages": "Pears", "EditWatchlist": "Crêpe",
                       "ListUsers": "bureaucrat"}.items():
        shows(page, site.open(f"index.php?title=Special:{page}"), text, without="Database error")

    # Without its log, the updater repeats the migrations that change columns.
    sql("DELETE FROM updatelog", "wiki")
    sh("""echo 'wfLoadExtensions(["AbuseFilter", "OATHAuth"]);' >>/etc/mediawiki/LocalSettings.php""")
    shows("migrations", maintain("update.php --quick"), "Modifying", "Creating abuse_filter", "Done in")
    shows("the history remains", maintain("dumpBackup.php --full"), "Thin.*pancake")
