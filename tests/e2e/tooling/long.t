#!/bin/bash
# scripts/long, scripts/fuzz and the selection of changed unit tests, on a made-up source tree.
# Needs: git apt:xz-utils
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

unset SEED SINCE B
mkdir -p "$WORK"/tree/{scripts,tests/{unit,fuzz,data/binlog},agent/store/run,console/proxy,common}
cd "$WORK/tree" || exit
cp "$ROOT"/scripts/{check,long,fuzz} scripts
cp -r "$ROOT"/tests/{runner,needs} tests
touch tests/{quick,single_threaded,long_passed}
echo /build/ >.gitignore
git init -q
commit() {
	git add -A && git -c user.name=test -c user.email=test@example.com commit -qm change
}
ran() {
	sed -n 's/^== \([^,]*\),.*/\1/p' <<<"$out" | xargs
}

# --- make long ---

cat >tests/long <<'END'
first:
	echo "$SEED" >>build/seeds
broken:
	echo 'the reason' && false | cat
	touch build/went-on
last:
	true
END
commit
run_is 1 'a part that fails fails the run' scripts/long
is "$(ran)" 'first broken last' 'which goes on'
holds 'though the part does not' [ ! -e build/went-on ]
like "$out" '^  \| the reason$' 'its output is shown'
like "$out" '^broken .*FAILED; see build/long/broken.log$' 'the table names it'
like "$out" '^2 passed, 1 failed, 0 skipped$' 'and counts it'
is "$(scripts/long --passed last)/$(scripts/long --passed broken)" "$(git rev-parse --short=8 HEAD)/" \
	'only what has passed is recorded'
run_is 0 'a part runs alone' scripts/long first first
holds 'with a fresh seed' [ "$(sort -u build/seeds | wc -l)" -gt 1 ]
run_is 0 'or with a given one' env SEED=7 scripts/long first
is "$(tail -n 1 build/seeds)" 7 'which it gets'
run_is 2 'an unknown part is an error' scripts/long first frist

cat >tests/long_passed <<'END'
first 11111111 2026-02-01T00:00:00Z 1
broken 22222222 2026-01-02T00:00:00Z 45
last 33333333 2026-01-01T00:00:00Z 45
END
touch uncommitted
run_is 0 'a run of limited time' scripts/long --minutes 30
is "$(ran)" 'last first' 'begins with the oldest part, and adds those that fit'
is "$(scripts/long --passed last)" 33333333 'nothing is recorded for uncommitted sources'
sed -i /^first/d tests/long_passed
run scripts/long --minutes 30
is "$(ran)" first 'a part that has never passed is the oldest'

run_is 0 "the project's parts can be read" "$ROOT/scripts/long" --list
is "$(grep -v '^#' "$ROOT/tests/long_passed" | cut -d ' ' -f 1 | grep -vxF "$(cut -d ' ' -f 1 <<<"$out")")" '' \
	'and each record belongs to one'

# --- changed modules ---

includes() { # FILE HEADER...
	printf '#include "%s"\n' "${@:2}" >"$1"
}
touch common/{buf,wire}.{c,h} agent/store/store.h console/proxy/{decode.h,session.c} tests/unit/kit.h
includes common/wire.h common/buf.h
includes agent/store/run/run.c common/wire.h
includes tests/unit/kit.c agent/store/store.h
includes tests/unit/test_store.c tests/unit/kit.h
includes tests/unit/test_proxy.c console/proxy/decode.h
includes tests/unit/test_buf.c common/buf.h
commit
while read -r file selected; do
	echo >>"$file"
	is "$(SINCE=HEAD scripts/check --list changed | xargs)" "$selected" "a change of $file selects: ${selected:-nothing}"
	git checkout -q . && git clean -fq
done <<'END'
agent/store/run/run.c test_store
console/proxy/session.c test_proxy
console/proxy/new.c test_proxy
common/buf.c test_buf
common/buf.h test_buf test_store
tests/unit/kit.c test_store
tests/unit/test_proxy.c test_proxy
README.md
END
for since in '' 0123abcd; do
	run env SINCE=$since scripts/check --list changed
	is "$(xargs <<<"$out")" 'test_buf test_proxy test_store' "SINCE='$since' selects all"
done

# --- make fuzz ---

target() { # NAME SCRIPT
	touch "tests/fuzz/fuzz_$1.c"
	printf '#!/bin/sh\n%s\n' "$2" | install -D /dev/stdin "build/fuzz/fuzz/fuzz_$1"
}
tar -cJf tests/fuzz/seeds.tar.xz -T /dev/null
touch tests/data/binlog/a.binlog
echo 'binlog 6869 a finding' >tests/fuzz/findings.txt
target binlog 'echo stat::number_of_executed_units: 5'
run_is 0 'a fuzz target that finds nothing passes' scripts/fuzz run
is "$(<build/fuzz/corpus/binlog/finding-1)" hi 'it starts from the past findings'
target cannot_start 'exit 127'
target does_nothing true
target finds 'echo stat::number_of_executed_units: 5; exit 1'
touch tests/fuzz/fuzz_missing.c
run_is 1 'others fail' scripts/fuzz run
like "$out" '^1 passed, 4 failed$' 'each of them'

finish
