#!/bin/bash
# A leader whose disk hangs, is much slower than the others or is full is replaced, and no write fails.
# The data and the log file of n1 are on a FUSE mount, so that stopping its process blocks them for real.
# Needs: pymysql bindfs root
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/python.sh
. "$(dirname "$0")/../python.sh"

make_cluster c --nodes 3 --mysql-defaults
for node in 1 2 3; do
	set_key "$node" limits request_ms 60000
	set_key "$node" raft balance no
	set_key "$node" raft election_ms 1500 # only the disks may move leadership
done
mkdir -p "$C/node1/data"
mv "$C/node1/data" "$WORK/disk"
mkdir "$C/node1/data"
background bindfs -f "$WORK/disk" "$C/node1/data"
fuse=$!
until_true 20 mountpoint -q "$C/node1/data" || skip_all 'FUSE cannot be mounted here'
mounts+=("$C/node1/data")
ln -sf data/droverd.log "$C/node1/droverd.log"
must start all
wait_for 60 log_has 1 'feature level [4-9]'
python_checks disk_hang.py "$fuse"
kill -CONT "$fuse"
holds 'the log has what happened while it could not be written' log_has 1 'hands .*disk does not respond'
verify_ok 'all nodes have the same data'
finish
