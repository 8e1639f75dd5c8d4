#!/bin/bash
# The faults that change stored bytes do exactly that, and only where agent.ini allows it.
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

SEGMENT_MB=1 DAMAGES=yes
start_cluster c --nodes 1
must_write 'CREATE TABLE t(x INTEGER PRIMARY KEY, v TEXT)'
must_write "INSERT INTO t WITH RECURSIVE n(i) AS (VALUES(1) UNION ALL SELECT i + 1 FROM n
	WHERE i < 1500) SELECT i, hex(randomblob(50)) FROM n"
for kind in flip-byte zero-page misplace-page lose-write; do
	run d fault add 1 $kind 1
	like "$code $out$err" "^8 .*$kind .* needs damage_faults = yes" "$kind is refused by default"
done

set_key 1 node damage_faults yes
set_key 1 store scrub_mb 0
must restart 1 --yes
wait_for 60 sql_gives 1500 'SELECT count(*) FROM t'
pid=$(pid_of 1)
locks() {
	awk -v pid="$pid" '$2 == "POSIX" && $5 == pid { print $6 }' /proc/locks | sort -u
}
locked=$(locks)
like "$locked" . 'the node has locks on its databases'
# Injects a fault into one page. Leaves the logged place in $file and $offset, and the file as it was
# in $WORK/before.
inject() { # FAULT...
	rm -rf "$WORK/data"
	cp -r "$C/node1/data" "$WORK/data"
	must fault add 1 "$@"
	read -r file offset < <(sed -nE 's/.*injected [a-z-]+ into (.*) at offset ([0-9]+)$/\1 \2/p' \
		"$C/node1/droverd.log" | tail -n 1)
	cp "$WORK/data/${file#*/node1/data/}" "$WORK/before"
}
page_of() { # FILE
	tail -c +$((offset + 1)) "$1" | head -c 4096
}
changed_bytes() {
	cmp -l <(page_of "$WORK/before") <(page_of "$file") | wc -l
}

inject flip-byte 1 --seed 1
like "$file" '/group-[1-9][^/]*/ns-[0-9]+\.db(-wal)?$' 'a database file is chosen by default'
is "$(changed_bytes)" 1 'flip-byte changes one byte'
inject zero-page 1 --seed 2
is "$(page_of "$file" | tr -d '\0' | wc -c) $(($(changed_bytes) > 0))" '0 1' 'zero-page zeroes a used page'
inject misplace-page 1 --seed 3
like "$(changed_bytes)" '^[1-9]' 'misplace-page changes a page'
is "$(comm -23 <(echo "$locked") <(locks))" '' 'the node keeps its locks'
inject flip-byte 1 in log --seed 4
like "$file $(changed_bytes)" '/log/[0-9a-f]+\.seg 1$' 'the log is chosen on request'
run d fault list
is "$out" 'no faults are injected' 'nothing is left to expire'
run d fault add 1 zero-page 1000 in log
like "$code $out$err" '^1 .*changed only [0-9]+ of 1000 pages' 'too few pages are an error'
must kill all --yes

make_cluster three --nodes 3
set_key 3 node damage_faults yes
must start all
must_write 'CREATE TABLE t(x); CREATE TABLE later(x); INSERT INTO t VALUES(1)'
verify_ok 'three nodes agree'
must fault add 3 lose-write 10
must_write 'UPDATE t SET x = 2'
# The loss shows when later writes have reused the WAL.
is_repaired() {
	must_write 'INSERT INTO later VALUES(1)'
	run d verify
	log_has 3 'repaired namespace'
}
holds 'a node that has lost writes is repaired' until_true 60 is_repaired
holds 'and has them again' until_true 60 sql_gives 2 'SELECT x FROM t' 3 --read stale
verify_ok 'like the others'

finish
