#!/bin/bash
# drover load preview: rows of a schema without any database.
# Needs: jq
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

cd "$WORK" || exit 1

run "$DROVER" load preview
is "$code" 0 'there is an example without a file'
like "$out" '^users: 10 of 10000 rows$' 'each table has its heading'
is "$(grep -c '@example\.' <<<"$out")" 10 'and ten rows'

run "$DROVER" load preview --schema "$ROOT/ini/load/shop-long.yaml" -o json
is "$code" 0 'the long example is read'
is "$(jq -r 'to_entries | map("\(.key) \(.value | length)") | join(", ")' <<<"$out")" \
	'users 10, products 10, stores 10, orders 10' 'and its values are JSON'

cat >mine.yaml <<'END'
tables:
  - name: people
    columns:
      - {name: id, data_type: integer}
      - {name: note, data_type: text, generator: {type: static, value: "tab\there"}}
END
run "$DROVER" load preview --schema mine.yaml --table people --row-count 2 -o tsv
is "$out" $'id\tnote\n1\ttab\\there\n2\ttab\\there' 'fewer rows are shown if there are fewer'

sed 's/data_type: text/data_typ: text/' mine.yaml >wrong.yaml
run "$DROVER" load preview --schema wrong.yaml
is "$code" 2 'a mistake ends with 2'
is "$err" "drover load preview: wrong.yaml:5: a column has no 'data_typ'; perhaps data_type" \
	'and is named with its line'
is "$out" '' 'before anything is shown'
run "$DROVER" load preview --schema nothing.yaml
like "$code $err" '^1 .*nothing.yaml.*No such file' 'so is a file that is missing'
run "$DROVER" load preview --table usres
like "$code $err" "^2 .*no table 'usres'; perhaps users" 'and a table'

finish
