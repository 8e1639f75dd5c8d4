"""For wordpress.t. The last argument is the site's directory, where `uploads` is a mount."""
import sys
from pathlib import Path

import servers
import wordpress
from cluster import Cluster, check

KILLS = 10
cluster, work, directory = Cluster(*sys.argv[1:4]), Path(sys.argv[4]), Path(sys.argv[5])


def kills(site):
    for _ in range(KILLS):
        cluster.run("kill", "leader", "--yes")
        site.let_work()
        cluster.run("start", "all")
        site.let_work()


def rolling_restarts(site):
    for _ in range(2):
        cluster.run("restart", "--rolling", "all", "--yes", "--timeout", "120s")
        site.let_work()


with servers.proxy(cluster, cluster.base_port + 20, work), \
        wordpress.installed(cluster, directory, cluster.base_port + 21, work / "proxy.sock") as site:
    for faults in (kills, rolling_restarts):
        with site.visited():
            site.let_work()
            faults(site)
        check(f"none of {site.requests.total()} requests fails during {faults.__name__}", site.failures, [])
    check("WordPress logs no error", site.logged_errors(), [])
    check(f"{len(site.posts)} posts and all uploads are stored exactly once", site.lost_or_doubled(), [])

copy = work / "copy"
cluster.run("fs", "get", "-r", "files:/", copy)
files = {path.stem: path.read_bytes() for path in copy.rglob("*.txt")}
check(f"the cluster has the contents of {len(site.uploads)} uploads",
      [title for _, title, _ in site.uploads if files.get(title) != wordpress.file_content(title)], [])
