#!/bin/bash
# Point-in-time recovery from a continuous backup after a clock was wrong for a moment.
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

begin() { # NAME
	start_cluster "$1" --nodes 1
	R=$WORK/$1-repository
	must_write 'CREATE TABLE t(x)'
	must backup enable "$R" --max-lag 1h
}
ship() { # VALUE
	must_write "INSERT INTO t VALUES('$1')"
	must backup now
}
now() { date -u +%FT%T.%6NZ; }
restores() { # VALUES WARNS NAME [FLAG...]
	must restore "$R" --only main -d earlier --yes "${@:4}"
	local warns=no
	[[ $err != *'a clock ran ahead'* ]] || warns=yes
	sql "SELECT group_concat(x, ' ') FROM t" -d earlier
	is "$value, warning: $warns" "$1, warning: $2" "$3"
}

begin ahead
ship a
before=$(now)
must fault add n1 clock 30m --yes
ship fast
must fault clear
must backup now
idle=$(now)
# The timestamps now stay half an hour in the future.
ship b
between=$(now)
ship c
restores 'a fast b' yes 'a time after the correction has what was shipped by then' --until "$between"
restores 'a fast' yes 'also if nothing was written since the correction' --until "$idle"
restores 'a' yes 'a time before the jump has nothing later' --until "$before"
restores 'a' no 'the timestamps decide on request' --until "$between" --by-timestamp
restores 'a fast b c' no 'the latest time has everything'
run_is 2 'that flag needs a time' d restore "$R" --only main -d x --by-timestamp
must kill all --yes

begin retention
must backup enable "$R" --retain 20m
ship a
before=$(now)
ship b
must backup now --base
must fault add n1 clock 30m --yes
must backup now --base
must backup now
must fault clear
must backup now --base -o json
is "$(j '$_->{base_us} <= $_->{time_us}')" 1 'a base copy from the future does not pass for a new one'
restores a no 'a jump beyond the retention deletes no history' --until "$before"
must kill all --yes

begin behind
ship a
before=$(now)
must_write 'DELETE FROM t'
must fault add n1 clock -30m --yes
must backup now --base
must fault clear
ship b
restores a no 'neither log nor base copy from a slow clock passes for an earlier time' --until "$before"
restores b no 'and the latest time has everything'
finish
