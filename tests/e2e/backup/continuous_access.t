#!/bin/bash
# A node that cannot reach the repository is reported before it has to ship, and so are wrong paths.
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

start_cluster c --nodes 3
wait_for 60 exits_with 0 d transfer n1
# Each agent finds the repository through a link in its own directory, as a host does through a mount.
mkdir "$WORK/shared"
for n in 1 2 3; do
	ln -s "$WORK/shared" "$C/node$n/mount"
done
run_is 0 'the backup is enabled' d backup enable /proc/self/cwd/mount/repository --max-lag 1s
rm "$C/node3/mount"
run d restart n3 --yes
is_reported() { exits_with 3 d status && [[ $out$err =~ n3.*could\ not\ continue\ the\ backup ]]; }
holds 'a follower without access degrades the cluster' until_true 60 is_reported
ln -s "$WORK/shared" "$C/node3/mount"
holds 'until it has access again' wait_health healthy

run_is 0 'a restore into the cluster' d restore "$WORK/shared/repository" --yes
unlike "$err" 'does not enable' 'does not advise to enable the running backup'
run d kill all --yes
run_is 1 'a repository that does not exist' d restore "$WORK/typo" --key-file "$C/keys/backup.key"
like "$err" 'cannot open the directory .*/typo: No such file' 'is not blamed on the cluster'
finish
