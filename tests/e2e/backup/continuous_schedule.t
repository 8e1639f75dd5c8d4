#!/bin/bash
# The cluster verifies its continuous backup on a schedule.
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
unshare_test --mount --propagation private
R=$WORK/repository

status_says() { exits_with 3 d status && [[ $out$err =~ $1 ]]; }
ships() { run d transfer "$1" --group 0 && backup_has "\$_->{node} eq '$1'"; }

start_cluster c --nodes 3
wait_for 60 exits_with 0 d config set raft.balance=no
wait_for 60 exits_with 0 d transfer n1 --group 0
must fs create docs
seq 30000 >"$WORK/file"
must fs put "$WORK/file" docs:
scratch=$C/node1/data/backup

run_is 2 'an interval needs a unit' d backup enable "$R" --verify-every 7
must backup enable "$R" --max-lag 1s -o json
is "$(j '$_->{verify_every_ms}')" 0 'there is no schedule by default'

mount -t tmpfs -o size=8m,mode=700 drover-e2e "$scratch" || give_up 'a small disk is mounted'
mounts+=("$scratch")
run d backup enable "$R" --verify-every 1h
wait_for 60 ships n1
holds 'a lack of space is reported' until_true 60 status_says 'cannot run the scheduled verification: it needs [0-9]+ MiB'
holds 'but not as an outcome' backup_has '!$_->{verified_us} && !$_->{verify_error}'
umount -l "$scratch"
holds 'with space, the backup is verified' \
	until_true 60 backup_has '$_->{verified_us} && !$_->{verifying} && !$_->{verify_error} && !$_->{schedule_error}'
first=$(j '$_->{verified_us}')
holds 'no scratch files are left' test ! -e "$scratch/verify"

wait_for 60 ships n2
must backup now
holds 'a new leader keeps to the schedule' backup_has "\$_->{verified_us} == $first && !\$_->{verifying}"

truncate -s -1 "$R"/chunks/*/*
run d backup enable "$R" --verify-every 1s
holds 'it finds damage, which degrades the cluster' until_true 60 status_says 'failed its verification.*chunks/.* is damaged'
run_is 3 'a longer interval does not hide that' d backup enable "$R" --verify-every 1h
run d backup now --base
holds 'the base copy that repairs it is verified at once' until_true 60 backup_has '$_->{verified_us} && !$_->{verify_error}'

must backup disable
must backup enable "$R" -o json
is "$(j '$_->{verify_every_ms}')" 3600000 'the schedule outlives backup disable'
must backup enable "$R" --verify-every 0 -o json
is "$(j '$_->{verify_every_ms}')" 0 'and 0 ends it'
finish
