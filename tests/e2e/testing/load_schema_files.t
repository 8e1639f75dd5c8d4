#!/bin/bash
# Schemas without a database: rows stay those of release 0.2.0, files take every kind of key, and CSV text
# is no formula.
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

cd "$WORK" || exit 1
fill() { # NAME SOURCE FLAG...: from NAME.yaml into the directory NAME
	timeout 60 "$DROVER" load worker --schema "$1.yaml" --source "$2" --connection-string "$1" \
		--metrics-output "$1-results/worker-1.json" "${@:3}"
}
verify() { # NAME SOURCE FLAG...
	timeout 60 "$DROVER" load verify --schema "$1.yaml" --source "$2" --connection-string "$1" "${@:3}"
}

# The checksums were taken with the program as it was before it knew 'plausible' and composite keys.
while read -r file sum; do
	name=$(basename "$file" .yaml)
	grep -v '^plausible:' "$ROOT/$file" >"$name.yaml"
	run fill "$name" jsonl --row-count 500 --seed 7
	is "$(cat "$name"/* | cksum | tr ' ' -)" "$sum" "$file: the same rows as ever"
done <<'END'
ini/load/shop.yaml 483853199-129194
ini/load/shop-long.yaml 3715513847-787689
tests/data/load_types.yaml 249779018-1251083
tests/data/load_references.yaml 4141778301-295851
END

cp "$ROOT/tests/data/load_keys.yaml" keys.yaml
run_is 0 'files take composite and foreign keys' fill keys csv --row-count 50
truncate -s -30 keys/lines.csv
rm -r keys-results
run_is 0 'a file that was cut off is completed' fill keys csv --row-count 50 --append
run_is 0 'and verified' verify keys csv --row-count 50
sed -i '2d' keys/lines.csv
run_is 7 'a lost row is noticed' verify keys csv --row-count 50
like "$out" 'lines: row 0 \(tenant 1, order 1, number 1\) is missing' 'and named by its whole key'

cat >formulas.yaml <<'END'
tables:
  - name: t
    rows: 1
    columns:
      id: {type: int, generator: {type: sequential, start: -1}}
      =sum: {type: text, generator: {type: static, value: '=1+1'}}
      b: {type: text, generator: {type: static, value: '+1,2'}}
      c: {type: text, generator: {type: static, value: '-x'}}
      d: {type: text, generator: {type: static, value: '@x'}}
      e: {type: text, generator: {type: static, value: "'tis"}}
      f: {type: decimal, generator: {type: static, value: -2.5}}
END
run fill formulas csv
is "$(<formulas/t.csv)" "id,'=sum,b,c,d,e,f
-1,'=1+1,\"'+1,2\",'-x,'@x,'tis,-2.50" 'text that looks like a formula gets an apostrophe, a number does not'
run_is 0 'verify reads it' verify formulas csv
printf '%s\n' 'id,=sum,b,c,d,e,f' "-1,=1+1,\"+1,2\",-x,@x,'tis,-2.50" >formulas/t.csv
run_is 0 'and the file of an earlier release' verify formulas csv

run_is 2 'load schema needs a SQL database' "$DROVER" load schema formulas
like "$err" 'MySQL, PostgreSQL or drover' 'and says so'
for source in mongodb kafka neo4j; do
	# The schema is rejected before any connection is made.
	run "$DROVER" load run --schema keys.yaml --source $source --connection-string "$source://127.0.0.1:$(free_base)"
	like "$code $err" "^2 .*table 'lines': .* does not support a composite primary key" "$source refuses such keys by name"
done

finish
