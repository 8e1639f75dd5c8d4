# Runs `drover doctor` and follows its remedies. Source it after lib.sh.
# shellcheck shell=bash disable=SC2154 # lib.sh sets out and code

has_results() { # 'CHECK=RESULT...' [FLAG...]
	local all pair
	run d doctor -o json "${@:2}"
	said="$out$err"
	all=" $(j 'join " ", map { "$_->{id}=$_->{result}" } @{$_->{checks}}') "
	for pair in $1; do
		[[ $all = *" $pair "* ]] || return 1
	done
}

finds() { # 'CHECK=RESULT...' NAME [FLAG...]
	holds "$2" until_true 30 has_results "$1" "${@:3}"
}

# A field of each finding of the last run, a line each.
findings() { # CHECK FIELD
	j "join qq(\n), map { ref ? qq(@\$_) : \$_ // () } map { \$_->{$2} }
		map { @{\$_->{findings}} } grep { \$_->{id} eq '$1' } @{\$_->{checks}}"
}

# Types the commands that the last run has given for these checks.
follow() { # CHECK...
	local check commands=
	for check; do
		commands+=$(findings "$check" command)$'\n'
	done
	[[ $commands = *drover* ]] || give_up "doctor has a command for $*"
	exits_with 0 env -C "$C" PATH="$(dirname "$DROVER"):$PATH" timeout 600 bash -ec "$commands" ||
		give_up "the commands for $* succeed"
}

other_disk() { # DIRECTORY
	mkdir "$1"
	mount -t tmpfs -o size=8m drover-e2e "$1" || give_up 'a second file system is mounted'
	mounts+=("$1")
}
