# Files of: audiolink coturn ejabberd gammu-smsd gnokii-smsd-mysql goiardi icingadb icingaweb2
# Files of: icingaweb2-module-reporting icingaweb2-module-x509 kamailio-mysql-modules libpreludedb7-mysql
# Files of: ocsinventory-reports opendmarc pmacct pnopaste postfix-gld rsyslog-mysql spamassassin ulogd2
# Files of: zoneminder
"""Loads schemas, and reads their columns, keys and rows."""
from steps import check, sh, sql

SCHEMAS = {
    "audiolink": "doc/audiolink/mysql.schema",
    "coturn": "coturn/{schema,testsqldbsetup}.sql",
    "ejabberd": "ejabberd/sql/mysql.sql",
    "gammu": "doc/gammu-smsd/examples/mysql.sql",
    "gld": "gld/{tables.mysql,table-whitelist.sql}",
    "gnokii": "doc/gnokii-smsd-mysql/sms.tables.mysql.sql",
    "goiardi": "goiardi/sql-files/sql-files/goiardi-schema-mysql.sql",
    "icingadb": "icingadb/schema/mysql/schema.sql",
    "icingaweb": "icingaweb2/schema/mysql.schema.sql",
    "kamailio": "kamailio/mysql/{standard,[!is]*,imc,s[!t]*}-create.sql",
    "ocs": "ocsinventory-reports/files/{ocsbase,update/*}.sql",
    "opendmarc": "dbconfig-common/data/opendmarc/install/mysql",
    "pmacct": "pmacct/sql/pmacct-create-db_v9.mysql",
    "pnopaste": "dbconfig-common/data/pnopaste/install/mysql",
    "prelude": "libpreludedb/classic/mysql.sql",
    "reporting": "icingaweb2/modules/reporting/schema/mysql.sql",
    "rsyslog": "dbconfig-common/data/rsyslog-mysql/install/mysql",
    "spamassassin": "doc/spamassassin/sql/*_mysql.sql",
    "ulogd": "doc/ulogd2/mysql-ulogd2.sql.gz",
    "x509": "icingaweb2/modules/x509/etc/schema/mysql.schema.sql",
    "zm": "zoneminder/db/zm_create.sql",
}
# What they need on MySQL too. OCS's migrations repeat parts of its schema, and those statements fail.
FLAGS = {"gld": "--init-command='ALTER DATABASE gld CHARSET latin1'",
         "gnokii": "--init-command='SET sql_mode=0'",
         "ocs": "--force"}

for name, files in SCHEMAS.items():
    sql(f"CREATE DATABASE {name}")
    sh(f"for file in /usr/share/{files}; do zcat -f $file | mariadb {FLAGS.get(name, '')} {name}; done")
    tables = sql("SHOW TABLES", name).split()
    check(f"{name} has {len(tables)} tables", bool(tables), True)
    sql("".join(f"SHOW COLUMNS FROM `{table}`; SHOW INDEX FROM `{table}`; SELECT * FROM `{table}`;"
                for table in tables), name)
