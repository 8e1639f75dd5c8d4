#!/bin/bash
# drover load generate: what it refuses, and whether Compose and Kubernetes would take its files, as far as
# can be said without an engine and an API server (tests/e2e/kubernetes/load.js). load_compose.t runs them.
# Needs: compose git kubernetes
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
export NODE_PATH=$ROOT/build/kubernetes/node_modules
export DROVER_ENGINE=true # asked for its kind only

cat >"$WORK/schema.yaml" <<'END'
tables:
  - name: users
    columns:
      - {name: id, data_type: integer, primary_key: true}
      - {name: email, data_type: email}
  - name: orders
    columns:
      - {name: id, data_type: uuid, primary_key: true}
      - name: status
        data_type: {enum: ["$HOME", "$(id)", "#no: comment", " 'a' \"b\" ", "yes"]}
END

generate() { # DIRECTORY FLAG...
	run "$DROVER" load generate --schema "$WORK/schema.yaml" --output-dir "$WORK/$1" "${@:2}"
}

# --- what is wrong ---

refused() { # WHY FLAG...
	generate refused "${@:2}"
	is "$code" 2 "refused: ${*:2}"
	like "$(head -n 1 <<<"$err")" "$1" 'and why'
}
refused 'source is missing'
refused 'mysql, postgresql, .* not .oracle' --source oracle
refused 'small, medium or large' --source csv --preset tiny
refused 'docker-compose, kubernetes or both' --source csv --platform swarm
refused 'workers must be 1 to 256' --source csv --workers 257
refused 'must look like 512Mi' --source csv --memory-limit 1GiB
refused 'memory-limit must be 64Mi' --source csv --memory-limit 1Mi
refused 'must look like 0.5' --source csv --cpu-limit all
refused 'not to csv files' --source csv --tmpfs
refused 'registry/name:tag' --source csv --image '--privileged'
refused 'requires --duration' --source mysql --rate 5
refused 'stages' --source mysql --duration 1s --stages fast
refused 'schema.yaml:1: ' --source mysql --duration 1s --workload "$WORK/schema.yaml"
refused 'namespace needs --platform kubernetes' --source mysql --namespace shop
refused 'lowercase letters' --source mysql --platform kubernetes --namespace Shop
refused 'cannot read and update single rows' --source csv --duration 5s
sed 's/uuid/uuuid/' "$WORK/schema.yaml" >"$WORK/wrong.yaml"
refused 'wrong.yaml:8: ' --source csv --schema "$WORK/wrong.yaml"
holds 'nothing was made for it' test ! -e "$WORK/refused"

# --- every source and size ---

mkdir "$WORK/made" "$WORK/check"
made=0
for source in mysql postgresql mongodb neo4j kafka csv jsonl drover; do
	for preset in small medium large; do
		generate "made/$source-$preset" --source $source --preset $preset --platform both
		[ "$code" = 0 ] && made=$((made + 1))
	done
done
is $made 24 'each source in each size'
generate made/memory --source mysql --platform both --tmpfs --workers 3 --cpu-limit 1.5 --memory-limit 3Gi \
	--duration 10s --stages 10,20 --schema "$ROOT/ini/load/workloads/ycsb-schema.yaml" \
	--workload "$ROOT/ini/load/workloads/ycsb-a.yaml" --image 'registry.example:5000/load@sha256:0123456789abcdef'
is "$code" 0 'data in memory, and a workload'
generate made/memory-kafka --source kafka --platform both --tmpfs --namespace 123
is "$code" 0 'data in memory of an image that does not begin as root, in a namespace whose name is a number'
timeout -k 10 $((120 * ${E2E_PATIENCE:-1})) node "$ROOT/tests/e2e/kubernetes/load.js" "$WORK/check" \
	"$WORK"/made/* >"$WORK/shown" 2>&1
said=$(tail -n 20 "$WORK/shown")
is "$(grep -c '^ok - .* parts fit$' "$WORK/shown")" 26 'the parts of each fit each other'
is "$(grep -v '^ok - ' "$WORK/shown")" end 'and Kubernetes knows all fields'

# docker-compose itself takes half a second for each file.
cat >"$WORK/load_all.py" <<'END'
import sys
from compose.config import config
from compose.config.environment import Environment
for directory in sys.argv[1:]:
    file = config.ConfigFile.from_filename(directory + '/docker-compose.loadtest.yml')
    config.load(config.ConfigDetails(directory, [file], Environment()))
    print(directory)
END
run /usr/bin/python3 "$WORK/load_all.py" "$WORK"/made/*
is "$code $(wc -l <<<"$out")" '0 26' 'Compose takes all'
run_is 0 'and says so itself' docker-compose -f "$WORK/made/memory/docker-compose.loadtest.yml" config -q

# --- do the checks see mistakes? ---

mistake() { # NAME FILE SED-EXPRESSION
	cp -r "$WORK/made/mysql-small" "$WORK/mistakes/$1"
	sed -i -E "$3" "$WORK/mistakes/$1/$2"
}
mkdir "$WORK/mistakes"
mistake volume kubernetes/mysql-statefulset.yaml 's/mysql-data, m/mysql-date, m/'
mistake life kubernetes/populate-job.yaml 's/OnFailure/Always/'
mistake unit docker-compose.loadtest.yml 's/"512m"/"512Mi"/'
seen=$(node "$ROOT/tests/e2e/kubernetes/load.js" "$WORK/check" "$WORK"/mistakes/*)
like "$seen" '^not ok - volume: .*mounts loadtest-mysql-date' 'a volume that is not there is seen'
like "$seen" '^not ok - life: .*restarts always' 'and a Job that restarts always'
like "$seen" '^not ok - unit: .*512' 'and a unit that only docker-compose takes'

# --- texts, passwords, a second time ---

generate again --source mysql --platform both -o json
is "$(j 'join " ", $_->{workers}, $_->{row_count}, $_->{files}[0]')" '2 10000 secrets/password' 'all is told as JSON'
cmp -s "$WORK/schema.yaml" "$WORK/again/config/schema.yaml"
is $? 0 'the schema is copied as it is'
node -e 'const yaml = require("yaml"), fs = require("fs");
	process.stdout.write(yaml.parse(fs.readFileSync(process.argv[1], "utf8")).data["schema.yaml"])' \
	"$WORK/again/kubernetes/configmap.yaml" | cmp -s - "$WORK/schema.yaml"
is $? 0 'also for Kubernetes'
is "$(stat -c %a "$WORK"/again/{secrets/password,kubernetes/secret.yaml} | xargs)" '600 600' \
	'passwords are for their owner only'
git -C "$WORK/again" init --quiet
is "$(git -C "$WORK/again" status --short --untracked-files=all | grep -E 'password|secret.yaml')" '' \
	'and stay out of Git'
password=$(<"$WORK/again/secrets/password")
generate again --source postgresql --platform both
is "$code $(<"$WORK/again/secrets/password")" "0 $password" 'a second time changes all but the password'
holds 'and leaves nothing of the first' test ! -e "$WORK/again/kubernetes/mysql-service.yaml"
mkdir "$WORK/foreign"
echo 'services: {}' >"$WORK/foreign/docker-compose.loadtest.yml"
generate foreign --source csv
is "$code $(ls "$WORK/foreign")" '8 docker-compose.loadtest.yml' "somebody else's file is not written over"
generate nothing --source csv --dry-run
is "$code" 0 'a dry run'
holds 'makes nothing' test ! -e "$WORK/nothing"
run env DROVER_ENGINE=nothing "$DROVER" load run --source csv --schema "$WORK/schema.yaml" --results-dir "$WORK/nothing"
like "$code $err" '^1 .*nothing is not installed. To run without containers, .* --connection-string' \
	'load run without an engine says what is possible without'

# --- flags of load run that containers cannot honour ---

not_run() { # WHY FLAG...
	run "$DROVER" load run --source mysql --schema "$WORK/schema.yaml" --results-dir "$WORK/nothing" "${@:2}"
	like "$code $err" "^2 .*$1" "load run rejects ${*:2}"
}
not_run 'drover load generate --platform kubernetes' --platform kubernetes
not_run 'gets a random password' --password-file "$WORK/schema.yaml"
not_run 'always starts empty' --append
not_run 'warm-up .* --duration' --warm-up 1s
not_run 'concurrency' --concurrency 0
not_run "no table 'user'" --tables orders,user
not_run 'listen must look like' --listen 9090
not_run 'output-dir applies only to containers' --local --connection-string "$WORK/nothing" --output-dir "$WORK/nothing"
holds 'and makes nothing either' test ! -e "$WORK/nothing"

# --- rootless Docker, of which a script stands in for 'docker info' ---

# shellcheck disable=SC2016 # the script's own argument
printf '#!/bin/sh\n[ "$1" != info ] || printf "name=seccomp,profile=builtin\\nname=rootless\\n"\n' >"$WORK/docker"
chmod 755 "$WORK/docker"
DROVER_ENGINE=$WORK/docker generate rootless --source csv
run env DROVER_ENGINE="$WORK/docker" "$DROVER" init "$WORK/rootless/c" --containers
is "$(grep -hE 'user:|userns' "$WORK"/rootless/{docker-compose.loadtest.yml,c/compose.yaml} | sort -u | xargs)" 'user: 0:0' \
	'with rootless Docker containers run as root, which is the calling user'
finish
