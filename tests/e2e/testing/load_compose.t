#!/bin/bash
# drover load run in containers: a real PostgreSQL is filled by three workers, of which one is killed in the
# middle, and no row is missing or there twice.
# Needs: containers postgresql
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/hosts/containers.sh
. "$(dirname "$0")/../hosts/containers.sh"
# shellcheck source=tests/e2e/testing/postgresql.sh
. "$(dirname "$0")/postgresql.sh"
ROWS=600000 # the workers must outlast the podman commands that find one, which can take 10 s

# Services are found by their names, which podman supports only with netavark.
NETWORK=netavark containers
postgresql_image docker.io/library/postgres:16
load_image

cat >"$WORK/schema.yaml" <<'END'
tables:
  - name: users
    columns:
      - {name: id, data_type: integer, primary_key: true}
      - {name: name, data_type: name}
      - {name: email, data_type: email}
END

container() { # SERVICE
	engine ps --all --quiet --filter "label=com.docker.compose.service=$1"
}
rows() {
	engine exec "$(container postgresql)" psql -U postgres -d loadtest -Atc "$1" 2>/dev/null
}
has_begun() {
	grep -q 'all workers start together' "$WORK/told"
}

background timeout -k 10 $((400 * ${E2E_PATIENCE:-1})) "$DROVER" load run --source postgresql \
	--schema "$WORK/schema.yaml" --workers 3 --row-count $ROWS --batch-size 100 --tmpfs --keep \
	--results-dir "$WORK/results" -o json >"$WORK/result" 2>"$WORK/told"
load=$!
holds 'workers fill a database in containers' until_true 180 has_begun
pid=$(engine inspect --format '{{.State.Pid}}' "$(container populate-2)")
[ "${pid:-0}" -gt 1 ] || give_up 'a worker is still at work'
kill -KILL "$pid"
wait $load
is $? 0 'one that is killed goes on'
out=$(cat "$WORK/result")
is "$(j '$_->{success} && join " ", map { $_->{state} } @{$_->{workers}}')" 'done done done' 'and all say that they are done'
like "$(cat "$WORK/told")" 'worker-2 has reconnected' 'which was seen while it ran'
is "$(rows 'SELECT count(*), count(DISTINCT id) FROM users')" "$ROWS|$ROWS" 'no row is missing, and none is there twice'
sed -n '/To remove them:$/{n;p}' "$WORK/told" >"$WORK/remove"
run_is 0 'how to remove the containers is told' bash "$WORK/remove"
is "$(engine ps --all --quiet; engine volume ls --quiet)" '' 'and leaves none'
finish
