#!/bin/bash
# WordPress, with the proxy's socket as its only database host and its uploads on a mount, serves pages and
# takes posts and uploads while its node is killed, and during rolling restarts.
# Needs: wordpress fuse root
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/fs/mounts.sh
. "$(dirname "$0")/../fs/mounts.sh"
# shellcheck source=tests/e2e/python.sh
. "$(dirname "$0")/../python.sh"

unshare_test --net
mounting
start_cluster c --nodes 3 --mysql-defaults
for node in 1 2 3; do
	wait_for 60 log_has "$node" 'feature level [4-9]'
done
must fs create files
mount_files "$WORK/blog/uploads"
python_checks wordpress_failover.py "$WORK/blog"
verify_ok 'all nodes have the same data'

finish
