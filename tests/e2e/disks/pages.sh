# Changes chosen pages of a database file, as a failing disk would. Source it after lib.sh.
# shellcheck shell=bash

database_file() { # NODE NAMESPACE_ID
	echo "$C/node$1"/data/group-[1-9]*/"ns-$2.db"
}

# The node must be stopped. Afterwards the file itself has every page.
checkpoint() { # FILE
	exits_with 0 sqlite3 "$1" 'PRAGMA wal_checkpoint(TRUNCATE)' || give_up "$1 is checkpointed"
}

# Sets $page to the number of the last leaf of a table or index. The node must be stopped.
find_leaf() { # FILE TREE
	checkpoint "$1"
	page=$(sqlite3 "$1" "SELECT pageno FROM dbstat WHERE name = '$2' AND pagetype = 'leaf' ORDER BY path DESC LIMIT 1")
	[ -n "$page" ] || give_up "$1 has $2"
}

put_page() { # FILE PAGE SOURCE: from the same place in that file
	DAMAGES=yes
	dd if="$3" of="$1" bs=4096 skip=$(($2 - 1)) seek=$(($2 - 1)) count=1 conv=notrunc status=none ||
		give_up "page $2 of $1 is overwritten"
}
