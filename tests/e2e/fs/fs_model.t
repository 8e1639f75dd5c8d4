#!/bin/bash
# Several users on one, two and three mounts get only the results that the guarantees allow, with and without
# faults (tests/e2e/fs/fs_model). SEED=7 repeats a run, and REPLAY=FILE runs the steps that a failure printed.
# RELEASED=1 shows instead that the model finds the bugs of release 0.2.0.
# Needs: root fuse pymysql e2e/fs_leave
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

export DROVER FS_LEAVE=${DROVER%/*}/e2e/fs_leave
if [ -n "${RELEASED:-}" ]; then
	OLD=$("$ROOT/scripts/released" 0.2.0) || give_up 'release 0.2.0 is built'
	DROVER=$OLD/drover DROVER_AGENT=$OLD/droverd
fi
# shellcheck source=tests/e2e/fs/mounts.sh
. "$(dirname "$0")/mounts.sh"

model() { # MODE MOUNT... [OPTION...]
	env -C "$WORK" /usr/bin/python3 -B "$ROOT/tests/e2e/fs/fs_model" "$@" --cluster "$C" >"$WORK/model" 2>&1
}

passes() { # MODE MOUNT... [OPTION...]
	local before=$failed status=0
	model "$@" --seed "${SEED:-$DEFAULT_SEED}" || status=$?
	judge_lines <"$WORK/model"
	[ "$status" = 0 ] || [ "$failed" != "$before" ] || fail "the model runs to its end: $*"
	# A mount that hangs or has died would fail all that follows.
	! grep -q '^not ok.*stuck' "$WORK/model" || finish
}

# Searches for a failure of this shape, and shows its seed and reduced steps.
finds() { # NAME PROFILE REGEX MOUNT...
	model steps "${@:4}" --profile "$2" --match "$3" --length 25 --seeds 1000
	like "$(head -n 1 "$WORK/model")" '^not ok .*seed [0-9]+: (wrong|success|ESTALE)' "the model finds that $1"
	sed 's/^/# /' "$WORK/model"
}

[ "$(id -u)" = 0 ] || skip_all 'only root can act as several users'
mounting
make_cluster c --nodes 3
# The model fills the nodes' disks by shrinking these.
for node in 1 2 3; do
	set_key "$node" store files_reserve_mb 16
	[ -z "${THOROUGH:-}" ] || set_key "$node" store files_compact_s 1
	disk=$C/node$node/data/chunks
	mkdir -p "$disk"
	mount -t tmpfs -o size=4g,mode=700 drover-e2e "$disk" || skip_all 'a tmpfs cannot be mounted here'
	mounts+=("$disk")
done
run_is 0 'the cluster starts' d start all
run_is 0 'a file system is made' d fs create files
for letter in A B C; do
	mount_files "$WORK/$letter"
done

if [ -n "${REPLAY:-}" ]; then
	passes replay A B C <"$REPLAY"
	finish
fi

if [ -n "${RELEASED:-}" ]; then
	finds 'a listing makes an append overwrite another' listing 'readdir.*; wrong offset' A
	finds 'appends under a lock overwrite each other' append \
		'^(?!.*open [1-3][^;]*TRUNC).*(A|B)0 lock[^;]*; \1. append.* unlock.*(?!\1).0 lock[^;]*; .. append[^;]*; wrong' A B
	finds 'a small file is saved over the bytes of another lock holder' ranges \
		'^(?!.*open [1-3][^;]*TRUNC)(?=.*A0 lock[^;]*; A0 write)(?=.*B0 lock[^;]*; B0 write).*; wrong' A B
	finds "a user opens another's private file" private ' (\S+) \S+ 600;.* close 9;.* open 9 \1 [^;]*; success' A B
	finds 'a replaced file cannot be opened' replace 'rename.*; ESTALE' A B
	finish
fi

times=1
[ -z "${THOROUGH:-}" ] || times=20

# A local disk must pass, or the model is wrong.
mkdir -m 755 "$WORK/local"
passes steps local --seeds $((28 * times))
passes steps local local local --seeds $((14 * times))

passes replay A B C <"$ROOT/tests/e2e/fs/fs_model/regressions.txt"
is "$(env -C "$WORK" /usr/bin/python3 -B "$ROOT/tests/e2e/fs/fs_missed_name.py" A B "$(pid_of 1)" "$(pid_of 2)" "$(pid_of 3)")" \
	'success success EACCES' "a name that was just missed is another user's file"
passes steps A --seeds $((14 * times))
passes steps A B --seeds $((28 * times))
passes steps A B C --seeds $((14 * times))
passes concurrent A --length 15 --seeds "$times"
passes concurrent A B C --length 15 --seeds "$times"

passes steps A B --fault endsession --seeds $((14 * times))
passes steps A B --fault kill --fault fill --fault restore --profile contents --length 120 --seeds "$times"
passes concurrent A B --fault kill --profile appends --length 15
passes concurrent A B --fault endsession --profile counters --length 15

if [ -n "${THOROUGH:-}" ]; then
	passes steps A B C --pauses 2 --seeds 26
	passes steps A B C --fault kill --fault endsession --fault fill --fault restore --length 200 --seeds 13
	passes concurrent A B C --fault kill --fault endsession --fault fill
	passes steps A B --fault endsession --expire --profile locks --length 200
	passes concurrent A B --fault endsession --expire --profile counters
fi
finish
