# Packages: adminer
"""Adminer's pages for each kind of object, as an administrator."""
from steps import check, create_database, php_site, shows, sql, write

create_database("shop")
write("index.php", """<?php // lets root log in without a password
    function adminer_object() {
        return new class extends Adminer { function login($u, $p) { return true; } };
    }
    chdir('/usr/share/adminer/adminer'); require './index.php';""")
SERVER, SHOP, ERROR = "?username=root&", "?username=root&db=shop&", "class='error'"

with php_site(".") as site:
    def submit(page, fields, *patterns):
        shows(f"submit {page}", site.submit(SHOP + page, fields), *patterns, without=ERROR)

    shows("log in", site.open("", {"auth[driver]": "server", "auth[server]": "", "auth[username]": "root",
                                   "auth[password]": "", "auth[db]": ""}), "db=shop", without=ERROR)
    submit("sql=", {"query": """CREATE TABLE maker(id INT UNSIGNED AUTO_INCREMENT PRIMARY KEY, name TEXT);
        CREATE TABLE item(id SERIAL, maker INT UNSIGNED, name VARCHAR(40) COMMENT 'As printed',
            price DECIMAL(6,2) DEFAULT 1, size ENUM('s','l'), seen TIMESTAMP DEFAULT NOW() ON UPDATE NOW());
        INSERT INTO maker(name) VALUES ('Acme')"""}, "1 row affected")
    submit("foreign=item", {"table": "maker", "db": "shop", "source[0]": "maker", "target[0]": "id",
                            "on_delete": "CASCADE"}, "has been created")
    submit("view=", {"name": "cheap", "select": "SELECT name FROM item WHERE price < 5"}, "has been created")
    submit("trigger=item", {"Trigger": "loud", "Timing": "BEFORE", "Event": "INSERT", "Type": "FOR EACH ROW",
                            "Statement": "SET NEW.name = UPPER(NEW.name)"}, "has been created")
    submit("procedure=", {"name": "total", "definition": "SELECT SUM(price) FROM item"}, "has been created")
    submit("event=",
           {"EVENT_NAME": "tidy", "INTERVAL_VALUE": 1, "INTERVAL_FIELD": "DAY", "STATUS": "DISABLED",
            "EVENT_DEFINITION": "DELETE FROM item"}, "has been created")
    for name, price in ("crêpe", "2.5"), ("cake", "10"):
        submit("edit=item", {"fields[name]": name, "fields[price]": price, "fields[maker]": 1,
                             "fields[size]": 1, "function[seen]": "now"}, "has been inserted")
    submit("call=total", {}, "12.50")
    for page, text in {"": "tidy", "script=db": "InnoDB", "table=item": "As printed.*CASCADE.*loud",
                       "create=item": "As printed", "indexes=item": "maker", "select=cheap": "CRÊPE",
                       "select=item&where[0][op]=LIKE+%25%25&where[0][val]=cak": "CAKE",
                       "view=cheap": "price",
                       "edit=item&where[id]=1": "2.50", "trigger=item&name=loud": "UPPER", "schema=": "maker",
                       "procedure=total": "SUM", "event=tidy": "DELETE FROM", "privileges=": "user=shop",
                       "database=": "selected>utf8mb4_0900_ai_ci"}.items():
        shows(f"page {page}", site.open(SHOP + page), text, without=ERROR)
    for page, text in {"user=shop&host=localhost": "Create view", "processlist=": "PROCESSLIST",
                       "variables=": "sql_mode", "status=": "Uptime"}.items():
        shows(f"page {page}", site.open(SERVER + page), text, without=ERROR)
    for action in "check", "optimize":
        submit("", {"tables[]": "maker", action: 1}, "OK")
    before = sql("SELECT * FROM item", "shop")
    export = site.submit(SHOP + "dump=", {
        "output": "text", "format": "sql", "table_style": "DROP+CREATE", "data_style": "INSERT",
        "routines": 1,
        "triggers": 1, "tables[]": ["maker", "item", "cheap"], "data[]": ["maker", "item"]})
    sql("DELETE FROM maker", "shop")
    submit("sql=", {"query": export}, "2 rows affected")
    check("an export restores the rows", sql("SELECT * FROM item", "shop"), before)
