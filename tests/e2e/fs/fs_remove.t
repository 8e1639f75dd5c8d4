#!/bin/bash
# Removing nodes that hold chunks of files: a node that answers is drained first, also while files are
# written and while another node is removed; a dead one needs --force exactly if files would be lost.
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

mkdir "$WORK/files" "$WORK/late"
for n in $(seq 20); do
	head -c $((20000 + n)) /dev/urandom >"$WORK/files/f$n"
done

is_whole() { # FILE-SYSTEM DIRECTORY
	rm -rf "$WORK/back"
	run d fs get -r "$1:/$2" "$WORK/back"
	[ "$code" = 0 ] && diff -r "$WORK/$2" "$WORK/back"
}
listed() { # FILE-SYSTEM FIELD
	run d fs list "$1" -o json
	j "\$_->[0]{$2}"
}
role_of() { # ID
	run d member list -o json
	j "(grep { \$_->{id} == $1 } @{\$_->{members}})[0]{role}"
}
# The files of `one` with a chunk whose only good copy is on that node, from the metadata's tables. After a move, the
# old copy is listed with a minus sign. A surplus copy may stay for an hour.
files_on() { # ID
	d sql -d one -o tsv -e "SELECT DISTINCT CAST(name AS TEXT) FROM fs_dentry JOIN fs_piece USING (ino)
		JOIN fs_chunk USING (session, number) WHERE ' ' || copies || ' ' LIKE '% $1 %'
		AND replace(' ' || copies, ' $1', '') NOT GLOB '* [1-9]*'" | tail -n +2 | sort
}
# The node other than 1 and 2 that has most of them.
fullest() {
	sql "SELECT copies FROM fs_chunk WHERE refs > 0 AND copies IN ('3', '4', '5', '6')
		GROUP BY 1 ORDER BY count(*) DESC LIMIT 1" -d one && echo "$value"
}

start_cluster c --nodes 6
run_is 0 'a file system with one copy is made' d fs create one --copies 1
run_is 0 'and one with two' d fs create two
# One command for each file, because a command packs small files into one chunk.
for dir in one:/files one:/trash two:/files; do
	d fs mkdir "$dir"
	printf '%s\n' "$WORK"/files/* | xargs -P 4 -I FILE "$DROVER" -c "$C/cluster.ini" fs put FILE "$dir/" \
		>"$WORK/puts" 2>&1 || give_up "files are put into $dir"
done
run_is 0 'some files go to the trash' d fs rm -r one:/trash

# --- removals that do not happen ---

node=$(fullest)
before=$(files_on "$node")
run_is 0 'a dry run' d member remove "n$node" --dry-run
like "$out" "would move [0-9]+ chunks from n$node" 'tells what would be moved'
run_is 6 'a removal is interrupted' d member remove "n$node" --yes --timeout 1ms
is "$(role_of "$node") $(files_on "$node")" "voter $before" 'the node is still a member, with its files'
run_is 0 'a file system with a copy on every node is made' d fs create all --copies 6
run_is 0 'and the node accepts chunks again' d fs put "$WORK/files/f1" all:
run d member remove n1 --dry-run
like "$out" 'all keeps 6 copies, but only 5 nodes remain' 'too few nodes for the copies: a warning'
run_is 0 'that file system is dropped' d fs drop all --yes

# --- two nodes at once, while files are written ---

write_files() {
	local n=0
	until [ -e "$WORK/enough" ]; do
		n=$((n + 1))
		head -c 20000 /dev/urandom >"$WORK/next"
		d fs put "$WORK/next" "one:/late/w$n" 2>/dev/null && mv "$WORK/next" "$WORK/late/w$n"
		sleep 0.05
	done
}
remove() { # NODE
	d member remove "$1" --yes >>"$WORK/removed-$1" 2>&1
}
d fs mkdir one:/late
background write_files
writer=$!
wait_for 60 test -e "$WORK/late/w1"
# Another administrator's copy of cluster.ini, so that the two do not edit the same file.
cp "$C/cluster.ini" "$C/other.ini"
remove_other() {
	timeout 240 "$DROVER" -c "$C/other.ini" member remove n2 --yes --no-wait >>"$WORK/removed-n2" 2>&1
}
background until_true 60 remove_other
other=$!
holds 'n1 is removed' until_true 60 remove n1
holds 'and n2 at the same time' wait "$other"
holds 'the same command again stops its agent' until_true 60 remove n2
touch "$WORK/enough"
wait "$writer"
like "$(cat "$WORK"/removed-n?)" 'moving chunks to other nodes: [0-9]+ of [0-9]+' 'progress was shown'
holds 'files with one copy are whole' is_whole one files
holds 'so are those with two' is_whole two files
for file in "$WORK"/late/*; do
	echo "one:/late/${file##*/}"
done | xargs "$DROVER" -c "$C/cluster.ini" fs cat >"$WORK/late-back"
holds 'and all that were acknowledged meanwhile' cmp "$WORK/late-back" <(cat "$WORK"/late/* </dev/null)
sql "SELECT count(*) FROM fs_chunk WHERE refs = 0 AND len > 0 AND copies GLOB '*[3-6]*'" -d one
holds 'the chunks in the trash were moved too' [ "$value" -ge 20 ]
holds 'the cluster is healthy' wait_health healthy

# --- dead nodes ---

node=$(fullest)
run d kill "n$node" --yes
doomed=$(files_on "$node") # until now, its chunks could still be copied
run_is 8 'a dead node with last copies is not removed' d member remove "n$node" --yes
is "$(sed -n 's|^  .*/||p' <<<"$err" | sort)" "$doomed" 'exactly the files that would be lost are named'
like "$err" 'give --force' 'and the flag'
is "$(role_of "$node")" voter 'it is still a member'
run_is 0 'with --force it is removed' d member remove "n$node" --yes --force
is "$(listed one lost)" "$(wc -l <<<"$doomed")" 'fs list counts what is lost'
is "$(listed two lost)" 0 'and nothing else'
reports_loss() {
	run d status
	[ "$code" = 3 ] && grep -q 'file system one: .* have none' <<<"$out"
}
holds 'status reports the loss' until_true 60 reports_loss
run_is 0 'the damaged file system is dropped' d fs drop one --yes
is_healed() {
	[ "$(listed two missing)" = 0 ]
}
holds 'the other one gets its copies back' until_true 60 is_healed

mapfile -t left < <(seq 3 6 | grep -vx "$node")
run d kill "n${left[0]}" --yes
run_is 0 'a dead node whose chunks have other copies needs no flag' d member remove "n${left[0]}" --yes
run_is 0 'the last but one node is removed right after it' d member remove "n${left[1]}" --yes
like "$err" 'two keeps 2 copies, but only 1 node remains' 'with a warning'
holds 'all files are on the last node' is_whole two files

finish
