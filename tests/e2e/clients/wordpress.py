"""Debian's WordPress on PHP's own web server, and visitors that never repeat a request.

`make build/wordpress` unpacks it. Only its wp-config.php is ours. It sends no mail, runs no scheduled tasks
and contacts no other host.
"""
import collections
import contextlib
import http.client
import itertools
import json
import os
import random
import threading
import time
import urllib.parse
import urllib.request
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import servers
from cluster import eventually

PROGRAM = Path(__file__).resolve().parents[3] / "build/wordpress/usr/share/wordpress"
PASSWORD = "wordpress-pass-1"
KINDS = ("page", "post", "upload")
FAILURES = (OSError, http.client.HTTPException, ValueError)


def file_content(title):
    """It is too large to be stored with the file system's metadata."""
    return random.Random(title).randbytes(30_000).hex("\n", 32).encode()


@contextlib.contextmanager
def installed(cluster, directory, port, database_at):
    """Yields a new Site. `database_at` is a loopback port, or the Path of the socket that `localhost` means.

    Its database and account have the directory's name, and its uploads go to `uploads` in it.
    """
    site, name, local = Site(cluster, directory, port), directory.name, isinstance(database_at, Path)
    root = cluster.mysql("main")
    for sql in (f"CREATE DATABASE {name}", f"CREATE USER {name} IDENTIFIED BY '{PASSWORD}'",
                f"GRANT ALL ON {name}.* TO {name}"):
        root(sql)
    for node in (1, 2, 3):
        eventually(lambda: cluster.mysql(name, name, PASSWORD, node)("SHOW TABLES"), [])
    (directory / "uploads").mkdir(parents=True, exist_ok=True)
    (directory / "themes").symlink_to(PROGRAM / "wp-content/themes")
    env = dict(os.environ, DB_HOST="localhost" if local else f"127.0.0.1:{database_at}", DB_NAME=name,
               DB_USER=name, DB_PASSWORD=PASSWORD, WP_CONTENT_DIR=directory, PHP_CLI_SERVER_WORKERS="4")
    command = ["php", "-dsendmail_path=/bin/true", "-dlog_errors=1", f"-derror_log={site.log}",
               *[f"-dmysqli.default_socket={database_at}"] * local, "-S", f"127.0.0.1:{port}", "-t", PROGRAM]
    with servers.serving(command, port, directory / "server.log", env):
        site.install()
        yield site


class Site:
    def __init__(self, cluster, directory, port):
        self.cluster, self.database, self.log = cluster, directory.name, directory / "php.log"
        self.url, self.nonce = f"http://127.0.0.1:{port}/", None
        self.visitor = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        self.author = urllib.request.build_opener(urllib.request.ProxyHandler({}),
                                                  urllib.request.HTTPCookieProcessor())
        self.numbers = itertools.count(1)
        self.posts, self.uploads = [], []  # acknowledged: (id, title, URL)
        self.requests, self.failures = collections.Counter(), []  # of the current visit
        self.slowest_s = 0

    def fetch(self, opener, path, data=None, headers=()):
        data = urllib.parse.urlencode(data).encode() if isinstance(data, dict) else data
        request = urllib.request.Request(self.url + path.removeprefix(self.url), data, dict(headers))
        with opener.open(request, timeout=240) as response:
            return response.read().decode()

    def install(self):
        page = self.fetch(self.author, "wp-admin/install.php?step=2", {
            "weblog_title": "Blog", "user_name": "ann", "admin_email": "ann@example.invalid",
            "admin_password": PASSWORD, "admin_password2": PASSWORD, "blog_public": 0})
        assert "Success!" in page and "database error" not in page, page
        self.nonce = self.fetch(self.author, "wp-login.php", {
            "log": "ann", "pwd": PASSWORD, "redirect_to": "/wp-admin/admin-ajax.php?action=rest-nonce"})
        # The installer warns about its own variables, and that it cannot look for updates.
        assert "database error" not in str(self.logged_errors()), self.logged_errors()
        self.log.unlink(missing_ok=True)
        self.post()
        self.page()

    def create(self, route, title, data, headers=()):
        made = json.loads(self.fetch(self.author, f"?rest_route=/wp/v2/{route}&title={title}", data,
                                     {"X-WP-Nonce": self.nonce, **dict(headers)}))
        return made["id"], title, made.get("source_url", made["link"])

    def post(self):
        title = f"entry-{next(self.numbers)}"
        self.posts.append(self.create("posts", title, {"status": "publish", "content": f"Text of {title}."}))

    def upload(self):
        title = f"entry-{next(self.numbers)}"
        self.uploads.append(self.create("media", title, file_content(title), {
            "Content-Type": "text/plain", "Content-Disposition": f"attachment; filename={title}.txt"}))

    def page(self):
        """The front page and the latest post in turn. WordPress shows a failed query as an empty result."""
        _, title, url = self.posts[-1]
        path, text = ("", "Text of entry-") if self.requests["page"] % 2 else (url, f"Text of {title}.")
        page = self.fetch(self.visitor, path)
        if text not in page or "</html>" not in page:
            raise ValueError(f"/{path} is incomplete")

    @contextlib.contextmanager
    def visited(self):
        """Meanwhile one client for each of KINDS sends requests, at most ten a second."""
        def visit(kind):
            while not over.is_set():
                began = time.monotonic()
                try:
                    getattr(self, kind)()
                except FAILURES as error:
                    self.failures.append(f"{kind}: {error}")
                self.requests[kind] += 1
                self.slowest_s = max(time.monotonic() - began, self.slowest_s)
                over.wait(began + 0.1 - time.monotonic())

        over = threading.Event()
        self.requests, self.failures = collections.Counter(dict.fromkeys(KINDS, 0)), []
        with ThreadPoolExecutor(len(KINDS)) as pool:
            clients = pool.map(visit, KINDS)
            try:
                yield
            finally:
                over.set()
                list(clients)

    def let_work(self, requests=3):
        before = self.requests.copy()
        eventually(lambda: [kind for kind in KINDS if self.requests[kind] < before[kind] + requests], [])

    def logged_errors(self):
        return self.log.read_text().splitlines() if self.log.exists() else []

    def lost_or_doubled(self):
        """The acknowledged posts and uploads that are not in the database exactly once, with their id."""
        stored = collections.defaultdict(list)
        query = "SELECT ID, post_title FROM wp_posts WHERE post_type != 'revision'"
        for key, title in self.cluster.native(query, self.database, "--read", "linearizable"):
            stored[title].append(key)
        return [title for key, title, _ in self.posts + self.uploads if stored[title] != [key]]
