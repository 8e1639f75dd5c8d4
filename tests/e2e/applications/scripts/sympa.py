# Packages: sympa libdbd-mysql-perl
"""The list server Sympa (Perl's DBI), which migrates by comparing the schema with the one that it wants."""
from steps import PASSWORD, check, create_database, sh, shows, sql, write

create_database("sympa", "CHARACTER SET utf8")
write("/etc/sympa/sympa/sympa.conf", f"""domain a.example\nlistmaster ann@a.example\nsendmail_aliases none
    db_type mysql\ndb_host localhost\ndb_name sympa\ndb_user sympa\ndb_passwd {PASSWORD}
    sendmail /bin/true""")
sh("useradd -r sympa; mkdir -p /run/sympa; chown -R sympa: /{etc,run,var/lib,var/spool}/sympa")
sh("sympa check")
check("install", sql("SELECT COUNT(*) FROM subscriber_table", "sympa"), "0")
write("list.xml", """<list><listname>cooks</listname><type>discussion_list</type><subject>Crêpes</subject>
    <description>Food</description><status>open</status><topics>arts</topics>
    <owner multiple="1"><email>ann@a.example</email></owner></list>""")
sh("sympa create --input_file=$PWD/list.xml a.example")
sh("sympa add --quiet cooks@a.example", "bob@a.example Bob O'Neil\ncy@a.example Cécile\neve@b.example\n")
sh("sympa del --quiet cooks@a.example", "eve@b.example\n")
shows("members", sh("sympa review cooks@a.example"), "bob@.*cy@", without="eve@")
sh("sympa user move bob@a.example rob@a.example")
sh("sympa move cooks@a.example chefs@a.example")
shows("a member and the list are renamed", sh("sympa review chefs@a.example"), "cy@.*rob@")

sql("""ALTER TABLE subscriber_table DROP suspend_subscriber, MODIFY comment_subscriber VARCHAR(20),
    DROP PRIMARY KEY, DROP INDEX subscriber_user_index; DROP TABLE stat_table""", "sympa")
sh("sympa check; sympa upgrade --from=6.2.16")
shows("migrations", sql("SHOW CREATE TABLE subscriber_table", "sympa"), "suspend_subscriber", "PRIMARY KEY",
      r"comment_subscriber` varchar\(150\)", "subscriber_user_index")
shows("export", sh("sympa dump chefs@a.example; cat /var/lib/sympa/list_data/chefs/member.dump"), "Cécile",
      "O'Neil")
sh("sympa close chefs@a.example")
check("a closed list has no members", sql("SELECT COUNT(*) FROM subscriber_table", "sympa"), "0")
