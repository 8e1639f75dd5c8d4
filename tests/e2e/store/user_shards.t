#!/bin/bash
# Namespaces with user shards: statements, sessions, feeds, replicas and every kind of backup, which must
# also keep a namespace's options. The checks are in clients/user_shards.py.
# Needs: mariadb pymysql
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/python.sh
. "$(dirname "$0")/../python.sh"

# The command line of 0.2.0 knows nothing of user shards. RELEASED=1, as in `make long`, tries it too.
if [ -n "${RELEASED:-}" ]; then
	OLD=$("$ROOT/scripts/released" 0.2.0) || give_up 'release 0.2.0 is built'
	export RELEASED_DROVER=$OLD/drover
fi

make_cluster c --nodes 3 --replicas 1 --shards 3
set_key 4 replica namespaces app
set_key 4 replica tables 'tags, notes@, notes@bob, notes@eve'
must start all
wait_for 60 log_has 1 'feature level [3-9]'
for user in amy bob eve; do
	must_write "CREATE USER $user PASSWORD '$user-pass-1' ROLE writer"
done
python_checks user_shards.py create statements sessions crashes feeds races dumps backups replica
must backup enable "$WORK/repository"
python_checks user_shards.py continuous "$WORK/repository"
verify_ok 'all nodes hold the same'
like "$out" 'app~2' 'which includes the shards'
must kill all --yes

make_cluster small --nodes 1 --shards 2
run_is 8 'a cluster with too few groups is not rebuilt' d restore "$WORK/backup"
like "$err" 'drover init --shards 3' 'with advice'
make_cluster rebuilt --nodes 1 --shards 4
must restore "$WORK/backup" -o json
unlike "$out" '"installed": ?false' 'a new cluster gets the files of the shards installed'
python_checks user_shards.py restored
finish
