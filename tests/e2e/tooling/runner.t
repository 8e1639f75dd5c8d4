#!/bin/bash
# The test runner, on a source tree of made-up tests: every way to fail is a failure, a skip is visible
# and fails in CI, and the declared needs select tiers, packages and what may run at the same time.
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

tree=$WORK/tree
mkdir -p "$tree"/{scripts,tests/e2e,build/release}
cp "$ROOT/scripts/check" "$tree/scripts"
cp -r "$ROOT"/tests/{runner,needs,allowed_skips,single_threaded} "$tree/tests"

add() { # NAME LINE...
	printf '%s\n' '#!/bin/bash' "${@:2}" >"$tree/tests/e2e/$1.t"
	chmod +x "$tree/tests/e2e/$1.t"
}
check() { # [VARIABLE=VALUE...] SELECTION...
	local settings=()
	while [[ $1 = *=* ]]; do
		settings+=("$1")
		shift
	done
	env -u CI -u B -u JOBS -u THOROUGH -u DROVER_DAMAGE_STEP "${settings[@]}" "$tree/scripts/check" "$@"
}
PASSES='echo 1..1; echo ok 1'

# --- verdicts ---

add good "$PASSES"
printf '%s\n' '# a comment' '' 'good  a feature' >"$tree/tests/quick"
run_is 0 'a test that passes' check good
like "$out" '^1 passed, 0 failed, 0 skipped$' 'is counted'
while IFS='|' read -r name message script; do
	add "$name" "$script"
	run_is 1 "a failure: $name" check good "$name"
	like "$out" "^  $message" 'with its reason'
done <<'END'
failed_check|not ok 1 - wrong|echo 1..1; echo not ok 1 - wrong
fixed_fault|an expected failure passes|echo 1..1; echo 'ok 1 - sums # TODO they overflow'
no_reason|an expected failure has no reason|echo 1..1; echo 'not ok 1 # TODO'
exit_code|exit code 3|echo 1..1; echo ok 1; exit 3
short|Bad plan|echo 1..2; echo ok 1
no_plan|No plan|echo ok 1
silent|no check was run|true
empty_plan|no check was run|echo 1..0
bail_out|Bail out|echo 1..1; echo ok 1; echo 'Bail out! no disk'
END
add crash "$PASSES; kill -KILL \$\$"
run_is 1 'a failure: crash' check good crash
# In a namespace of its own the test runs below a shell, which turns the signal into an exit code.
like "$out" '^  (killed by signal 9|exit code 137)$' 'with its reason'

# --- expected failures ---

library="DROVER=$DROVER; . $ROOT/tests/e2e/lib.sh"
add known_fault "$library" "expect_failure 'they overflow' is 1 2 sums" finish
run_is 0 'an expected failure passes, also in CI' check CI=true known_fault
like "$out" '^  known_fault: sums \(they overflow\)$' 'and is listed with its reason'
add known_fault "$library" "expect_failure 'they overflow' is 2 2 sums" finish
run_is 1 'it fails once the fault is fixed' check known_fault
add known_fault "$library" "expect_failure 'they overflow' is 1 2 sums" 'is 1 2 products' finish
run_is 1 'and excuses no other check' check known_fault

# --- skips ---

add skips_all "echo '1..0 # SKIP no FUSE'"
add skips_one 'echo 1..2; echo ok 1; echo "ok 2 - mounting # SKIP no FUSE"'
run_is 0 'skips pass outside CI' check skips_all skips_one
is "$(grep -c '^  skips_.*no FUSE' <<<"$out")" 2 'and are listed'
run_is 1 'but not if nothing else was run' check skips_all
like "$out" '^every test was skipped$' 'which is said'
add skips_cmocka 'echo 1..1; echo "not ok 1 # SKIP needs_root"'
run_is 0 "also in cmocka's spelling" check skips_cmocka
run_is 1 'which CI does not miss' check CI=true skips_cmocka
run_is 1 'in CI they fail' check CI=true skips_all skips_one
like "$out" '^0 passed, 2 failed' 'both kinds'
echo 'skips_one | no FUSE | this machine has none' >>"$tree/tests/allowed_skips"
run_is 1 'an entry in the list of allowed skips' check CI=true skips_all skips_one
like "$out" '^1 passed, 1 failed' 'excuses only its own test'

add privileged '# Needs: root' "$PASSES"
as_user=()
if [ "$(id -u)" = 0 ]; then
	chmod 711 "$WORK" && chown -R 65534 "$tree"
	as_user=(setpriv --reuid 65534 --regid 65534 --clear-groups)
fi
run_is 0 'an ordinary user runs the tests' env -u CI -u B "${as_user[@]}" "$tree/scripts/check" good privileged
like "$out" '^  privileged: needs root$' 'and is told which need root'

# --- needs ---

add large '# Needs: postgresql e2e/stranger' "$PASSES"
run check --list quick
is "$out" good 'make check has the listed tests'
run check --list rest
is "$out" "$(check --list full | grep -vx good)" 'and make check-full adds all others'
echo large >"$tree/tests/quick"
run_is 2 'a test with large needs cannot be listed' check quick
like "$err" '"large", but its needs' 'and is named'
echo goood >"$tree/tests/quick"
run_is 2 'nor can an unknown one' check quick
like "$err" '"goood", which is no test' 'which is named too'

add sample '# Needs: sampled' "$PASSES" "echo \$DROVER_DAMAGE_STEP >>$WORK/steps"
basename -s .t "$tree"/tests/e2e/*.t | grep -vx large >"$tree/tests/quick"
run_is 0 'the second tier repeats a sampled test' check rest
echo sample >"$tree/tests/quick"
run_is 0 'which is also in the first' check quick
run_is 0 'and in a thorough run' check THOROUGH=1 sample
is "$(xargs <"$WORK/steps")" '3 31 1' 'the first tier tries the fewest cases, and a thorough run all'

run check --packages large
like "$out" '^libpq-dev$' "a test's packages are named"
run check --targets large
is "$(xargs <<<"$out")" 'all build/release/e2e/stranger' 'and only its own programs'
run_is 2 'an unknown test is an error' check good goood
run_is 2 'also a part of a name' check goo
like "$err" 'perhaps good$' 'which gets a suggestion'
run_is 0 'a test can be named by its file' check tests/e2e/good.t
add mistyped '# Needs: mariabd' "$PASSES"
run_is 2 'so is an unknown need' check good
like "$err" 'mistyped.t needs "mariabd"' 'which is named'
rm "$tree/tests/e2e/mistyped.t"

run_is 0 'the packages of make check are listed' "$ROOT/scripts/check" --packages quick
holds 'and are at most 15' [ "$(wc -l <<<"$out")" -le 15 ]
run "$ROOT/scripts/check" --targets full
is "$(grep -c '^released-' <<<"$out")" 1 'make check-full builds only one release'
run "$ROOT/scripts/check" --list threaded
is "$("$ROOT/scripts/check" --list unit sim | grep -vxF "$out" | sort)" \
	"$(grep -v '^#' "$ROOT/tests/single_threaded" | sort)" 'the thread sanitizer leaves out exactly the listed tests'
run "$ROOT/scripts/check" --list full
is "$(basename -s .t "$ROOT"/tests/e2e/*/*.t | grep -vxF "$out" |
	grep -vxF "$(grep $'^\t' "$ROOT/tests/long" | tr -cs '[:alnum:]_.' '\n')")" '' \
	'make long names every test that make check-full leaves out'

# --- checks that cannot fail ---

cat >"$WORK/weak.py" <<'END'
attempt(run, "a (string")
check("fine", [
    attempt(run, """two
    lines""")], [[]])  # it's a comment
pool.submit(work,
            1)
pool.submit(work).result()
check("any", isinstance(attempt(run, sql), Rejected), True)
END
printf '%s\n' 'until_true 1 false' 'run d status' 'unlike "$out" x a' 'unlike "$(d status)" x b' \
	'must status' 'unlike "$out" x c' 'unlike "$(<log)" x d' >"$WORK/weak.t"
run_is 1 'lint_e2e rejects them' "$ROOT/scripts/lint_e2e" "$WORK"/weak.{py,t}
is "$(grep -Eo '(py|t):[0-9]+' <<<"$out" | xargs)" 'py:1 py:5 py:8 t:1 t:3 t:4' 'and only them'

# --- running at the same time ---

meet="touch $WORK/\${0##*/}; for _ in {1..600}; do [ -e $WORK/one.t -a -e $WORK/two.t ] && { $PASSES; exit; }; sleep 0.1; done"
add one "$meet"
add two "$meet"
run_is 0 'two tests run at the same time' check JOBS=2 one two
inside="mkdir $WORK/inside && sleep 0.3 && rmdir $WORK/inside && { $PASSES; }"
add locked1 '# Needs: lock:x' "$inside"
add locked2 '# Needs: lock:x' "$inside"
add lonely '# Needs: alone' "$inside"
run_is 0 'unless they share a lock, or one needs the machine' check JOBS=3 locked1 locked2 lonely

finish
