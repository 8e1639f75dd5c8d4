#!/bin/bash
# A missing, truncated, altered or swapped object of each kind, and a wrong key: restore and verify say
# what is wrong, and leave nothing behind.
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
good=$WORK/good repository=$WORK/repository
export TMPDIR=$WORK/tmp
mkdir "$TMPDIR"
RANDOM=${SEED:-$DEFAULT_SEED}

add_data() { # NAME
	must_write 'INSERT INTO t VALUES(randomblob(50000))' -d shop
	must_write "CREATE USER $1 PASSWORD 'secret' ROLE reader"
	seq -f "$1 %g" 9000 >"$WORK/$1"
	must fs put "$WORK/$1" docs:
}
start_cluster old --nodes 1 --shards 2
key=$C/keys/backup.key
must_write 'CREATE NAMESPACE shop; USE shop; CREATE TABLE t(x)'
must fs create docs --copies 1
add_data before
must backup enable "$good"
add_data after
must backup now
must verify
has_digests() {
	must backup now
	compgen -G "$good/digests/*/*" >/dev/null
}
wait_for 60 has_digests
must stop all --yes

make_cluster unstarted --nodes 1
unstarted=$(find "$C" | sort)
start_cluster running --nodes 1

# Both clusters must be as they were created.
leftovers() {
	ls -A "$TMPDIR"
	diff <(echo "$unstarted") <(find "$WORK/unstarted" | sort)
	d sql -o tsv -e 'SHOW NAMESPACES' 2>&1 | grep -vx 'name\|namespace\|main'
	d user list 2>&1 | grep 'before\|after'
}
rejects() { # REGEX NAME COMMAND...
	run d "${@:3}" "$repository" --key-file "$key"
	like "$code ${err//$'\n'/ }" "^$1" "$2"
}
all_reject() { # REGEX NAME
	rejects "$1" "$2: restore fails" restore
	C=$WORK/unstarted rejects "$1" 'also into a cluster that has never run' restore
	rejects "$1" 'and so does verify' backup verify
	is "$(leftovers)" '' 'nothing is left'
}
by_size() { # PATTERN: the objects, the largest first
	find "$good" -type f -path "$good/$1" -printf '%s %P\n' | sort -rn | cut -d ' ' -f 2
}
damage() { # HOW OBJECT OTHER
	local file=$repository/$2
	rm -rf "$repository" && cp -r "$good" "$repository"
	case $1 in
	missing) rm "$file" ;;
	truncated) truncate -s $((RANDOM % $(stat -c %s "$file"))) "$file" ;;
	altered) perl -0777 -pi -e 'substr($_, length() / 2, 1) ^= "\1"' "$file" ;;
	swapped) cp "$good/$3" "$file" ;;
	esac
}

for kind in repository 'state/*' 'base/*-manifest' 'base/*/*-*-*' 'log/*' 'chunks/*'; do
	mapfile -t objects < <(by_size "$kind")
	[ ${#objects[@]} -gt 0 ] || give_up "there is an object $kind"
	for how in missing truncated altered swapped; do
		damage $how "${objects[0]}" "${objects[1]:-state-copy}"
		case $how:$kind in
		missing:state*) message='state/ is missing' ;;
		missing:log*) message='entries [0-9]+ to [0-9]+ of group [12] are missing' ;;
		missing:*) message="${objects[0]}'? is missing" ;;
		*) message="${objects[0]} .*is damaged" ;;
		esac
		all_reject "[18] .*$message" "$kind $how"
	done
done

# Only verify reads the digests, and of each group only the last.
digest=$(by_size 'digests/*' | sort | tail -n 1)
for how in truncated altered swapped; do
	damage $how "$digest" state-copy
	rejects "[18] .*$digest .*is damaged" "digests/* $how: verify fails" backup verify
done

damage none repository
printf '%064d\n' 7 >"$WORK/wrong.key"
chmod 600 "$WORK/wrong.key"
key=$WORK/wrong.key all_reject '8 .*wrong key' 'a wrong key'

run_is 0 'the undamaged repository verifies' d backup verify "$repository" --key-file "$key"
rm -r "$repository"/{digests,refs,state-copy}
run_is 0 'and is restored, even without its auxiliary objects' d restore "$repository" --key-file "$key"
holds 'with the rows' sql_gives 2 'SELECT count(*) FROM t' -d shop
holds 'and the files' cmp <(d fs cat docs:/before docs:/after) <(cat "$WORK"/{before,after})

# --- a damaged base copy after a good one ---

C=$WORK/old
must start all
write_after_fault 'INSERT INTO t VALUES(3)' -d shop
must backup now --base
must_write 'INSERT INTO t VALUES(4)' -d shop
must backup now
must stop all --yes
C=$WORK/running
damage truncated "$(by_size 'base/2-*/*-*-*' | head -n 1)"
rejects '1 .*base/2-.* is damaged' 'verify fails' backup verify
rejects '0 .*base/2-.* is damaged.* an earlier base copy' 'restore uses the earlier one, with a warning' restore --yes
holds 'and reaches the latest time' sql_gives 4 'SELECT count(*) FROM t' -d shop
rm -r "$repository"/log/1-*
rejects '[18] .*is damaged.* an earlier base copy fails too.* missing' 'but not without its log' restore --yes
finish
