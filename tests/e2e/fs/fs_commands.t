#!/bin/bash
# drover fs, each command as people type it, and what they type wrong.
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

start_cluster c --nodes 3
cd "$WORK" || exit 1
mkdir mine
fs() {
	d fs "$@"
}
ls_of() { # PATH: names, one a line
	run fs ls "$1"
	printf %s "$out"
}

# --- file systems ---

run fs list
is "$code" 0 'without a file system there is an empty list'
like "$err" "drover fs create NAME" 'and how to make one is told'
run_is 0 'create' fs create docs -o json
is "$(j '"$_->{name} $_->{copies}"')" 'docs 2' 'tells name and copies'
run_is 1 'a name that is taken' fs create docs
like "$err" 'file system docs already exists' 'is told'
must_write 'CREATE NAMESPACE shop'
must_write 'CREATE TABLE t(x)' -d shop
run_is 8 'a namespace with tables does not become a file system' fs create shop
for wrong in 'a b' 1a x/y ''; do
	run fs create "$wrong"
	[ "$code" = 2 ] || fail "'$wrong' is no name" "$said"
done
run_is 2 'more copies than nodes are refused' fs create many --copies 4
like "$err" 'there are 3' 'with the number of nodes'

# --- in and out ---

printf hello >mine/small
head -c 9000000 /dev/urandom >mine/large
: >mine/empty
run_is 0 'put' fs put mine/small mine/large mine/empty docs:
is "$out$err" '' 'is silent, as cp is'
is "$(ls_of docs:)" $'empty\nlarge\nsmall' 'ls'
run_is 0 'get' fs get docs:/small docs:large docs:/empty .
holds 'what comes out is what went in' cmp large mine/large
is "$(<small):$(stat -c %s empty)" 'hello:0' 'small and empty files too'
"$DROVER" -c "$C/cluster.ini" fs cat docs:/small docs:/large >"$WORK/both"
holds 'cat' cmp "$WORK/both" <(cat mine/small mine/large)
run_is 1 'put of a directory without -r' fs put mine docs:
like "$err" "mine.*-r" 'says what is missing'
run fs put -r mine docs: -o json
is "$(j '"$_->{files} $_->{problems}"')" '3 0' 'put -r counts'
run_is 0 'put -r again' fs put -r mine docs:
is "$(ls_of docs:mine)" $'empty\nlarge\nsmall' 'gives the same, and no mine/mine'
run_is 0 'get -r' fs get -r docs:/mine there
holds 'brings back the same tree' diff -r mine there
run_is 1 'put of what is not there' fs put nothing docs:
like "$err" "nothing.*[Nn]o such file" 'is told'
run_is 2 'put to no file system' fs put mine/small mine/large
like "$err" 'NAME:/' 'tells how one is named'
run_is 1 'a directory that is not there' fs put mine/small docs:/new/
like "$err" "directory docs:/new.* does not exist.*mkdir" 'is not taken for a name'
run_is 2 'get to a file system' fs get docs:/small docs:/other

# --- names ---

name=$'two\nlines \'and\' more \\'
printf x >"mine/$name"
printf y >$'mine/\xff'
printf z >'mine/Gr端oße 文'
run_is 0 'odd names go in' fs put -r mine docs:/odd
run_is 0 'and come out' fs get -r docs:/odd odd
holds 'as they were' diff -r mine odd
run fs ls -l docs:/odd
like "$out" 'two\\x0alines' 'tables escape them'
run fs ls docs:/odd -o json
is "$(j 'scalar grep { $_->{name} eq "two\nlines \x27and\x27 more \\" } @$_')" 1 'JSON has them'
is "$(j 'join ",", map { $_->{name_hex} // () } @$_')" ff 'and the bytes of those that are no text'
run_is 0 'a name with spaces is removed' fs rm "docs:/odd/$name"

# --- changes ---

run_is 0 'mkdir' fs mkdir docs:/a
run_is 1 'mkdir again' fs mkdir docs:/a
like "$err" "cannot create directory 'docs:/a': File exists" 'says so'
run_is 1 'mkdir below nothing' fs mkdir docs:/x/y/z
like "$err" 'use -p to create' 'tells of -p'
run_is 0 'mkdir -p' fs mkdir -p docs:/x/y/z docs:/a
run_is 0 'mv into a directory' fs mv docs:/small docs:/large docs:/a
is "$(ls_of docs:/a)" $'large\nsmall' 'puts files there'
run_is 0 'mv to a new name' fs mv docs:/a/small docs:/a/tiny
run_is 1 'mv of a directory into itself' fs mv docs:/x docs:/x/y
like "$err" 'into itself' 'is refused'
run_is 1 'mv of what is not there' fs mv docs:/nothing docs:/b
like "$err" "cannot move 'docs:/nothing' to 'docs:/b': No such file or directory" 'names both'
run_is 0 'ln' fs ln docs:/a/tiny docs:/twin
run_is 0 'ln -s' fs ln -s docs:/a/tiny docs:/x/y/link
run fs stat docs:/twin docs:/x/y/link -o json
is "$(j '"$_->[0]{links} $_->[0]{size_bytes} $_->[1]{type} $_->[1]{target}"')" '2 5 link ../../a/tiny' 'stat'
run fs cat docs:/x/y/link
is "$out" hello 'a link is followed'
run_is 1 'rm of a directory' fs rm docs:/a
like "$err" "'docs:/a'.*-r" 'wants -r'
run_is 1 'rm of what is not there' fs rm docs:/nothing
run_is 0 'rm -f does not mind' fs rm -f docs:/nothing
run_is 0 'rm -r' fs rm -r docs:/a docs:/x
is "$(ls_of docs:)" $'empty\nmine\nodd\ntwin' 'takes them away'
run_is 8 'the root is not removed' fs rm -r docs:/
like "$err" 'drover fs drop docs' 'drop does that'

# --- looking ---

run fs du docs:/mine -o json
is "$(j '"$_->[-1]{files} $_->[-1]{path}"')" '3 docs:/mine' 'du'
run fs df -o json
is "$(j '$_->[0]{free_bytes} > 0 && $_->[0]{size_bytes} >= $_->[0]{free_bytes} ? "yes" : "no"')" yes 'df'
run fs list -o json
is "$(j 'join " ", map { "$_->{name} $_->{missing} $_->{lost}" } @$_')" 'docs 0 0' 'list has only file systems'
run fs where docs:/mine/large -o json
is "$(j 'scalar(@$_) . " " . join ",", map { $_->{held_bytes} == 9000000 ? "all" : "part" } @$_')" \
	"$(j 'scalar(@$_) . " " . join ",", map { $_->{held_bytes} == $_->{stored_bytes} ? "all" : "part" } @$_')" 'where'
run_is 0 'check' fs check docs -o json
is "$(j '"$_->[0]{ok} $_->[0]{damaged} $_->[0]{lost} " . ($_->[0]{copies} / $_->[0]{chunks})')" '1 0 0 2' \
	'finds every copy'

run fs ls nothing:/
is "$code" 1 'a file system that is not there'
like "$err" "nothing" 'is named'
run_is 2 'a path without one' fs ls /tmp
like "$err" 'NAME:/dir/file' 'is explained'

# --- damage ---

run fs where docs:/mine/large -o json
holder=$(j '(grep { $_->{held_bytes} } @$_)[0]{node}')
for chunk in "$C/node${holder#n}"/data/chunks/*/*/*; do
	printf damage | dd of="$chunk" bs=1 seek=100000 conv=notrunc status=none
done
run_is 7 'check finds damage' fs check
like "$out" "docs:/mine/large: a copy is damaged, another one is good; damaged on $holder" 'and names the files'

run_is 0 'check --repair mends it' fs check --repair
run_is 0 'so that nothing is left' fs check

# --- the end ---

run_is 8 'drop asks' fs drop docs
like "$err" 'docs has [0-9]+ files' 'and says how much would go'
run_is 0 'drop --yes' fs drop docs --yes
run_is 1 'it is gone' fs ls docs:
finish
