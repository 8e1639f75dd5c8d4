#!/bin/bash
# Fragmented files are compacted in the background, without a trash, beside readers with old maps,
# writers and a restored copy of the file system. With THOROUGH, leaders are killed meanwhile.
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/fs/mounts.sh
. "$(dirname "$0")/mounts.sh"

mounting
seed=${SEED:-$DEFAULT_SEED}
diag "SEED=$seed"
make_cluster c --nodes 3
for n in 1 2 3; do
	set_key $n store files_away_s 1
	set_key $n store files_compact_s 0
done
run d start all
wait_health healthy || give_up 'the cluster starts'
run_is 0 'a file system without a trash is created' d fs create files --trash 0
mount_files "$WORK/a"
mount_files "$WORK/b"
mkdir "$WORK/wanted"

# Makes the same writes on the mount and in wanted/, and compares random ranges.
write_both() { # MOUNT log|image|sparse[SUFFIX] SYNCS WRITES-PER-SYNC
	in_time 200 perl -MIO::Handle -e '
		my ($seed, $wanted, $mount, $name, $syncs, $writes) = @ARGV;
		srand $seed;
		my @files = map { open my $f, "+>", "$_/$name" or die "$_: $!"; $f } $wanted, $mount;
		for my $i (1 .. $syncs * $writes) {
			my $at = $name =~ /log/ ? -s $files[0] : $name =~ /image/ ? int rand 2e6 : $i * 1e6;
			my $bytes = pack "N*", map { rand 2**32 } 0 .. 500 + rand 1000;
			sysseek $_, $at || 0, 0 and syswrite $_, $bytes or die "write: $!" for @files;
			next if $i % $writes;
			$files[1]->sync or die "fsync: $!";
			$at = int rand -s $files[0];
			my @got = map { sysseek $_, $at, 0; defined sysread $_, my $b, 20000 or die "read: $!"; $b } @files;
			$got[0] eq $got[1] or die "wrong bytes at $at";
		}
		close $files[1] or die "close: $!"' "$seed" "$WORK/wanted" "$@"
}
chunk_files() {
	find "$C"/node?/data/chunks -mindepth 3 -name '*-*' ! -name '*-*-*' | wc -l
}
at_most_files() { # COUNT
	[ "$(chunk_files)" -le "$1" ]
}
same_files() { # FILE-SYSTEM
	rm -rf "$WORK/got" && d fs get -r "$1:" "$WORK/got" >/dev/null && diff -r "$WORK/wanted" "$WORK/got"
}
compact_with_reserve() { # MIB
	for n in 1 2 3; do
		set_key $n store files_compact_s 1
		set_key $n store files_reserve_mb "$1"
	done
	run d restart all --yes 7<&- 8<&-
	[ "$code" = 0 ] || give_up 'the nodes restart with compaction on'
}
logged() { # TEXT
	grep -qF "$1" "$C"/node?/droverd.log
}
attributes() {
	d fs ls files: -o json
}

holds 'a log is written' write_both "$WORK/a" log 80 1
holds 'an image is overwritten' write_both "$WORK/a" image 8 100
holds 'a sparse file is written' write_both "$WORK/a" sparse 20 1
holds 'they have many chunks while compaction is off' test "$(chunk_files)" -gt 60
before=$(attributes)
run_is 0 'a backup is made' d backup -d files "$WORK/backup.db"
run_is 0 'and restored beside the original' d restore "$WORK/backup.db" -d sibling

# These two readers have their maps now, and continue after the chunks have been deleted.
exec 7<"$WORK/b/image"
head -c 1 <&7 >"$WORK/from-mount"
mkfifo "$WORK/pipe"
d fs cat files:/image >"$WORK/pipe" 7<&- &
children+=($!)
exec 8<"$WORK/pipe"
head -c 1 <&8 >"$WORK/from-cat"

files=$(chunk_files)
compact_with_reserve 1000000000
holds 'compaction waits while the disks are full' until_true 30 logged 'files: compaction is postponed: too few'
holds 'and writes nothing' at_most_files "$files"
compact_with_reserve 64
holds 'both file systems are compacted, and the old chunks go' until_true 30 at_most_files 16
find "$C"/node?/data/chunks -path '*/trash/*' -type f -delete # or a read would bring them back
cat <&7 >>"$WORK/from-mount"
cat <&8 >>"$WORK/from-cat"
exec 7<&- 8<&-
holds 'a mount with an old map reads the right bytes' cmp "$WORK/from-mount" "$WORK/wanted/image"
holds 'so does fs cat' cmp "$WORK/from-cat" "$WORK/wanted/image"
is "$(attributes)" "$before" 'times, sizes and holes are unchanged'
holds 'the contents are unchanged' same_files files
holds 'also in the restored copy' same_files sibling
run_is 0 'which is dropped' d fs drop sibling --yes

syncs=10
[ -z "${THOROUGH:-}" ] || syncs=1000
write_both "$WORK/a" image2 $syncs 100 &
writers=($!)
write_both "$WORK/b" log2 $((syncs * 5)) 1 &
writers+=($!)
checks_failed=0
while kill -0 "${writers[0]}" 2>/dev/null; do
	if [ -n "${THOROUGH:-}" ]; then
		wait_leader 0 || give_up 'a node leads'
		victim=$(leader)
		d kill "$victim" >/dev/null && d start "$victim" >/dev/null
		sleep 2
	fi
	run d fs check files
	[ "$code" != 7 ] || checks_failed=$((checks_failed + 1))
	sleep 0.3
done
for pid in "${writers[@]}"; do
	wait "$pid"
	is $? 0 'a concurrent writer reads what it wrote'
done
is $checks_failed 0 'fs check takes no replaced chunk for a lost one'

holds 'the mounts end' timeout 60 "$DROVER" fs umount "$WORK/a"
holds 'both of them' timeout 60 "$DROVER" fs umount "$WORK/b"
# A killed leader's session takes a minute or two to expire.
nothing_left_over() {
	run d fs check files -o json
	[ "$code" = 0 ] && [ "$(j '$_->[0]{copies}')" = "$(chunk_files)" ] && at_most_files 40
}
holds 'their files are compacted too, and no chunk is left over' until_true $((syncs > 10 ? 200 : 30)) nothing_left_over
holds 'all contents are right' same_files files

finish
