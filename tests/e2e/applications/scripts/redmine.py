# Packages: redmine redmine-mysql
"""Redmine (Ruby on Rails), whose installation runs all its migrations."""
import base64
import os

from steps import PASSWORD, Browser, check, create_database, daemon, sh, shows, sql, write

create_database("redmine", "CHARACTER SET utf8mb4")
write("/etc/redmine/default/database.yml", f"""production: {{adapter: mysql2, database: redmine,
    username: redmine, password: {PASSWORD}, host: localhost, encoding: utf8mb4}}""")
write("/etc/redmine/default/secret_key.txt", PASSWORD * 2)
os.environ.update(RAILS_ENV="production", REDMINE_LANG="en", REDMINE_INSTANCE="default")
shows("migrations", sh("""cd /usr/share/redmine; mkdir -p /var/lib/redmine/default/{log,tmp}
    ln -s /etc/redmine/default /var/lib/redmine/default/config
    echo "gem 'webrick'" >Gemfile.local; bundle install --local --quiet
    bin/rake db:migrate; bin/rake redmine:load_default_data"""), "configuration data loaded")
sql("UPDATE users SET must_change_passwd = 0;"
    "INSERT INTO settings(name, value) VALUES ('rest_api_enabled', 1)", "redmine")
site = Browser(3000, {"Authorization": "Basic " + base64.b64encode(b"admin:admin").decode()})


def issues(query):
    return [issue["id"] for issue in site.json(f"issues.json?{query}")["issues"]]


with daemon("env -C /usr/share/redmine bin/rails server -u webrick -b 127.0.0.1", 3000):
    site.json("projects.json", {"project": {"name": "Kitchen", "identifier": "kitchen"}})
    for subject, parent, hours in ("Dinner", None, None), ("Crêpes 🍐", 1, 1.5), ("Soup", 1, 0.5):
        site.json("issues.json", {"issue": {"project_id": 1, "subject": subject, "parent_issue_id": parent,
                                            "estimated_hours": hours, "due_date": "2099-01-01"}})
    site.json("issues/3.json", {"issue": {"status_id": 5, "notes": "Too salty"}}, "PUT")
    site.json("time_entries.json", {"time_entry": {"issue_id": 2, "hours": 1.25, "activity_id": 9}})
    site.json("projects/1/wiki/Menu.json", {"wiki_page": {"text": "Nothing salty"}}, "PUT")
    dinner = site.json("issues/1.json")["issue"]
    check("subtasks add up", [dinner[key] for key in ("done_ratio", "total_spent_hours")], [25, 1.25])
    check("filters", issues("subject=~crepes&spent_time=%3E%3D1"), [2])
    check("sorting", issues("status_id=*&sort=total_estimated_hours"), [3, 2, 1])
    check("search", site.json("search.json?q=salty")["total_count"], 2)
    for page, text in {"issues?set_filter=1&group_by=status&t[]=spent_hours": "Crêpes 🍐",
                       "issues/3": "Too salty",
                       "activity": "Soup", "projects/1/issues/report": "Bug", "issues/gantt": "Dinner",
                       "time_entries/report?criteria[]=issue&columns=week": "Crêpes"}.items():
        shows(page, site.open(page), text)
    site.json("issues/2.json", method="DELETE")
    check("delete", issues("status_id=*&sort=id"), [1, 3])
