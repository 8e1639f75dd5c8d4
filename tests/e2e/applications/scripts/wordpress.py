# Packages: wordpress php-xml wordpress-theme-twentytwentythree
"""WordPress, through its installer, REST API and pages."""
from steps import PASSWORD, check, create_database, php_site, read, shows, sql, write

create_database("wordpress")
write("/etc/wordpress/config-localhost.php", f"""<?php
    define('DB_PASSWORD', '{PASSWORD}'); define('DB_CHARSET', 'utf8mb4');
    define('WP_CONTENT_DIR', '/usr/share/wordpress/wp-content'); define('DISABLE_WP_CRON', true);""")

with php_site("/usr/share/wordpress") as site:
    def api(route, data=None, method=None):
        return site.json(f"?rest_route=/wp/v2/{route}&_wpnonce={nonce}", data, method)

    shows("install", site.open("wp-admin/install.php?step=2", {
        "weblog_title": "Blog", "user_name": "ann", "admin_email": "ann@example.invalid",
        "admin_password": PASSWORD, "admin_password2": PASSWORD, "blog_public": 0}), "Success!")
    nonce = site.open("wp-login.php", {"log": "ann", "pwd": PASSWORD,
                                       "redirect_to": "/wp-admin/admin-ajax.php?action=rest-nonce"})
    tag = api("tags", {"name": "Food"})["id"]
    posts = [api("posts", {"title": title, "content": f"About {title} 🍐", "status": "publish", "tags": [tag],
                           "date": f"2020-0{month}-01T10:00:00"})["id"]
             for month, title in enumerate(("Apples", "Crêpes", "Pears"), 1)]
    api(f"posts/{posts[0]}", {"content": "Rewritten"})
    api("comments", {"post": posts[0], "content": "Well said"})
    api("users", {"username": "bob", "email": "bob@example.invalid", "password": PASSWORD})
    shows("an edited post and its comment", site.open(f"?p={posts[0]}"), "Rewritten", "Well said")
    check("search ignores accents", [post["id"] for post in api("posts&search=crepes")], [posts[1]])
    shows("a month's archive", site.open("?m=202003"), "About Pears 🍐", without="About Cr")
    api(f"posts/{posts[2]}&force=1", method="DELETE")
    check("a deleted post leaves its tag", api(f"tags/{tag}")["count"], 2)
    for page, text in (("index.php", "3 Posts"), ("edit.php", "Crêpes"), ("users.php", "bob@"),
                       ("edit-comments.php", "Well said"),
                       ("export.php?download=1&content=all", "Rewritten")):
        shows(page, site.open(f"wp-admin/{page}"), text)

    sql("""SET sql_mode = '';
        ALTER TABLE wp_posts MODIFY post_password VARCHAR(20) NOT NULL DEFAULT '';
        ALTER TABLE wp_options DROP KEY autoload; DROP TABLE wp_termmeta;
        UPDATE wp_options SET option_value = 29630 WHERE option_name = 'db_version'""", "wordpress")
    shows("the migrations since 4.0", site.open("wp-admin/upgrade.php?step=1"), "Update Complete")
    shows("they repair the schema", sql("DESC wp_posts; DESC wp_termmeta", "wordpress"),
          r"post_password\tvarchar\(255\)")
    shows("the posts remain", site.open("?feed=rss2"), "Rewritten", "Crêpes")
shows("no query has failed", read("errors.log"), without="database error")
