#!/bin/bash
# Every fuzz target compiles, and passes on its seeds and past findings.
# Needs: full apt:xz-utils make:fuzz-targets
cd "$(dirname "$0")/../.." || exit 1
inputs=$(mktemp -d) || exit 1
trap 'rm -rf "$inputs"' EXIT
scripts/fuzz unpack "$inputs" || exit 1

number=0
for source in tests/fuzz/fuzz_*.c; do
	target=$(basename "$source" .c)
	files=("$inputs/${target#fuzz_}"/*)
	number=$((number + 1))
	if [ ! -e "${files[0]}" ]; then
		echo "not ok $number - $target has no seeds; run 'make fuzz' and 'scripts/fuzz save'"
	elif "${B:-build/release}/fuzz/$target" "${files[@]}" >"$inputs/log" 2>&1; then
		echo "ok $number - $target, ${#files[@]} inputs"
	else
		echo "not ok $number - $target"
		tac "$inputs/log" | sed '/^Running: /q' | tac | head -n 40 | sed 's/^/# /'
	fi
done
echo "1..$number"
