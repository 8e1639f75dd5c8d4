#!/bin/bash
# A mount whose cluster has lost its quorum returns EIO after its timeout of 30 s, and can be unmounted.
# Needs: fuse
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/fs/mounts.sh
. "$(dirname "$0")/mounts.sh"

mounting
start_files
m=$WORK/m
mount_files "$m"
head -c 300000 /dev/urandom >"$WORK/bytes"
run_is 0 'a file is written' cp "$WORK/bytes" "$m/saved"

exec 5>"$m/open"
echo 1 >&5
run_is 0 'two of three nodes are killed' d kill 1 2 --yes
# The deadline leaves no time for the timeout to pass twice.
run_is 1 'a program gets an error' in_time 59 bash -c "echo x >'$m/none'"
like "$err" 'Input/output error' 'which is EIO'
run_is 0 'the last one is killed' d kill 3 --yes
pid=$(mount_pid "$m")
holds 'umount -l takes the directory away all the same' in_time 20 umount -l "$m"
exec 5>&-
holds 'and the process ends' until_true 40 is_gone "$pid"
run_is 0 'the nodes come back' d start all
wait_health healthy || give_up 'the cluster is healthy again'
run d fs get files:/saved "$WORK/got"
holds 'and have the file' cmp "$WORK/bytes" "$WORK/got"

finish
