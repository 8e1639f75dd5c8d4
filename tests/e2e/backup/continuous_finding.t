#!/bin/bash
# Damage that is found during the upload of a base copy keeps that copy out of the repository.
# The repository is on a slow FUSE mount, whose process is stopped to hold the upload.
# Needs: bindfs root sqlite3
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/disks/pages.sh
. "$(dirname "$0")/../disks/pages.sh"

start_cluster c --nodes 1
wait_for 60 log_has 1 'feature level [5-9]'
must_write 'CREATE NAMESPACE shop; USE shop; CREATE TABLE t(x); INSERT INTO t VALUES(1); CREATE TABLE large(x)'
for _ in {1..10}; do
	must_write 'INSERT INTO large VALUES(randomblob(1500000))' -d shop
done
must stop 1 --yes
find_leaf "$(database_file 1 2)" t
must start 1
wait_health healthy || give_up 'the cluster becomes healthy'

mkdir "$WORK/disk" "$WORK/slow"
background bindfs -f --write-rate=1M "$WORK/disk" "$WORK/slow"
fuse=$!
until_true 20 mountpoint -q "$WORK/slow" || skip_all 'FUSE cannot be mounted here'
mounts+=("$WORK/slow")
background d backup enable "$WORK/slow/repository" >"$WORK/enable" 2>&1
is_uploading() {
	compgen -G "$WORK/disk/repository/base/*/1-2-0" >/dev/null
}
wait_for 60 is_uploading
kill -STOP "$fuse"

put_page "$(database_file 1 2)" "$page" /dev/zero
is_found() {
	run d sql -d shop -e 'SELECT x FROM t'
	log_has 1 'damaged'
}
holds 'a query meets a damaged page' until_true 60 is_found
kill -CONT "$fuse"
holds 'the base copy is given up' until_true 60 log_has 1 'cannot take a base copy: a database on n1 was found to be damaged'
holds 'the backup reports that' until_true 60 backup_has '$_->{base_error} =~ /damaged/'
run d backup list "$WORK/disk/repository" -o json
is "$(j 'scalar @{$_->{bases}}')" 0 'the repository has no base copy'
finish
