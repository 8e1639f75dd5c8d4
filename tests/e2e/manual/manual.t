#!/bin/bash
# The examples of README.md and the manual, typed in their order on one cluster: each command is done,
# and says what its page says. scripts/examples tells how a page says more of an example than its reader sees.
#
#   PAGES=man/drover.1      only these
#   CONTAINERS=1            on a cluster of containers, which ask everybody for a password
#   E2E_TIMES=1             tells when each was done
# Needs: curl jq mariadb sqlite3
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

read -ra pages <<<"${PAGES:-}"
if [ ${#pages[@]} = 0 ]; then
	for page in "$ROOT"/{README.md,docs/*.md,docs/*/*.md,man/*.[158]}; do
		[[ $page = *runbooks.md ]] || pages+=("${page#"$ROOT"/}")
	done
	pages+=(docs/operations/runbooks.md) # last, because it adds and removes members
fi

export WORK ROOT
if [ -n "${CONTAINERS:-}" ]; then
	# shellcheck source=tests/e2e/hosts/containers.sh
	. "$(dirname "$0")/../hosts/containers.sh"
	containers
	start_cluster c --nodes 3 --containers --image localhost/drover:latest
	echo s3cret >"$WORK/password"
	"$DROVER" -c "$C/cluster.ini" user passwd admin <"$WORK/password" || give_up 'the admin gets a password'
	echo 'user = admin:s3cret' >"$HOME/.curlrc"
else
	start_cluster c --nodes 3
fi
copy_base=$(free_base) || give_up 'no free ports'
export COPY=http://127.0.0.1:$((copy_base + 2)) # where the examples' second cluster serves HTTP
mkdir "$WORK/bin" "$WORK/backups" "$WORK/feed"
ln -s "$DROVER" "$WORK/bin/drover"
ln -s "$DROVERD" "$WORK/bin/droverd"
export PATH=$WORK/bin:$PATH
ln -s . "$C/demo" # for the manual's reader 'drover up demo' made this cluster

# The manual's places, ports and times, as they are here.
here() {
	sed -E -e "s,:8001,:$((base + 2)),g; s,:8002,:$((base + 6)),g; s,:8003,:$((base + 10)),g" \
		-e "s,-P 3307,-P $((base + 3)),g; s,drover (up copy|init [a-z]*),& --base-port $copy_base,g" \
		-e "s,/usr/local/share/drover/load,$ROOT/ini/load,g; s,/usr/local/share/drover,$ROOT/ini,g" \
		-e "s,/usr/local/bin,$WORK/bin,g; s,/etc/drover/,$C/,g" \
		-e "s,/(etc/cron.d|etc/logrotate.d|var/lib)/,$WORK/,g; s,/srv/n1/,$C/node1/,g" \
		-e "s,/backups,$WORK/backups,g; s,/feed/,$WORK/feed/,g" \
		-e "s,'2026-01-31 11:59:00',\"\$(cat $C/accident)\",g; s,2026-01-31,$(date +%F),g"
}

# Nothing is done to the machine's own directories, nor to other hosts: a place that `here` does not know
# is a mistake. (A page may put a program of its own in curl's place.)
stays_here() { # COMMAND
	local rest=${1//$WORK/here}
	rest=${rest//$ROOT/here}
	rest=${rest//:\/\/127.0.0.1:/}
	if [[ $rest =~ (^|[^[:alnum:]_./-])/(etc|usr|var|srv|opt|root|home|backups|feed)(/|$) ]] ||
		{ [[ $rest = *://* ]] && [ ! -e "$WORK/bin/curl" ]; }; then
		give_up "$name: 'here' in tests/e2e/manual/manual.t is to say where that is"
	fi
}

# Is the text in the output? Blanks do not count, nor numbers that are others each time; with "keys"
# only the keys of JSON do, of other output no number.
shown() { # FILE-OF-TEXT [keys]
	perl -e '
		my ($want, $have) = map { open(my $f, "<", $_) or die; local $/; scalar(<$f>) // "" } @ARGV[0, 1];
		my $keys = $ARGV[2] && $want =~ /^[\[{"]/;
		if ($keys) {
			my %had = map { $_ => 1 } $have =~ /"(\w+)":/g;
			$had{$_} or print("not shown: \"$_\"\n"), exit 1 for $want =~ /"(\w+)":/g;
			exit 0;
		}
		$want =~ s/\n +//g;
		for ($want, $have) {
			s/("(?:took|seq|index|term|\w+_(?:ms|us)|ms)":)[\d.]+/$1N/g;
			s/^id: [\d.]+/id: N/mg;
			s/\bseq \d+/seq N/g;
			s/\bn\d+ leads/nN leads/g;
			s/\d+/N/g if $ARGV[2];
		}
		$have =~ s/\s+//g;
		for (split /\n/, $want) {
			my $line = s/\s+//gr;
			my $re = join ".*?", map { quotemeta } split /\.\.\./, $line, -1;
			$have =~ /$re/ or print("not shown: $_\n"), exit 1;
		}
	' "$1" "$WORK/seen" "${2:-}"
}

# As at a terminal, in the directory where the command before has left it; who is asked says yes.
type_it() { # COMMAND [FILE-TO-READ]
	local yes
	for yes in '' ' --yes'; do
		code=0
		timeout -k 10 $((60 * ${E2E_PATIENCE:-1})) bash -c "cd '$(<"$WORK/place")'; $1$yes
			code=\$?; pwd >'$WORK/place'; exit \$code" >"$WORK/seen" 2>&1 <"${2:-/dev/null}" || code=$?
		[ "$code" = 8 ] || break
	done
	{ said="exit code $code: $(<"$WORK/seen")"; } 2>/dev/null
}

# The codes of a status tell how the cluster is, and a feed is ended by the time that it was given.
done_well() { # COMMAND
	case $code:$1 in
	0:* | [34]:*'drover status'* | 28:*--max-time*) ;;
	*) return 1 ;;
	esac
}

look() { # COMMAND [keys]
	type_it "$1"
	done_well "$1" && { [ ! -s "$WORK/text" ] || shown "$WORK/text" "${2:-}" >"$WORK/missing"; }
}

# What only looks is typed again while it does not show what is to come; so is a request of a user
# whom not every node knows yet.
try() { # COMMAND [keys]
	: >"$WORK/missing"
	look "$@" && return
	case $1 in
	*'drover status'* | *'drover logs'*) until_true 60 look "$@" ;;
	*) grep -q INVALID_CREDENTIALS "$WORK/seen" && until_true 60 look "$@" ;;
	esac
}

# One that does not end by itself.
try_for_ever() { # COMMAND CONDITION
	background bash -c "cd '$(cat "$WORK/place")' && $1" >"$WORK/seen" 2>&1
	said=
	(cd "$C" && until_true 60 bash -c "$2")
	code=$?
	kill "$!" $(pgrep -P "$!") 2>/dev/null
	return "$code"
}

judge() { # NAME COMMAND...
	local name=$1
	shift
	if "$@"; then
		pass "$name"
	else
		fail "$name" "$(cat "$WORK/missing")" "$said"
	fi
}

page=
until=
while IFS= read -r -d '' kind && IFS= read -r -d '' command && IFS= read -r -d '' text; do
	name="$page: ${command%%$'\n'*}"
	name=${name//$WORK/}
	stays_here "$command"
	printf %s "$text" >"$WORK/text"
	case $kind in
	page)
		page=$command
		echo "$C" >"$WORK/place"
		;;
	first)
		type_it "$command"
		[ "$code" = 0 ] || fail "$name" "$said"
		;;
	then)
		type_it "$command"
		is "$code" 0 "$name"
		;;
	prints) judge "$name" try "$command" keys ;;
	'given to')
		[[ $command != promtool* ]] || continue # manual_prometheus.t runs these
		type_it "$command" "$WORK/text"
		is "$code" 0 "$name"
		;;
	until) until=$command ;;
	type)
		if [[ $command =~ ^cat\ [^\ ]*$ ]]; then
			cp "$WORK/text" "${command#cat }"
			chmod +x "${command#cat }"
		elif [ -n "$until" ]; then
			judge "$name" try_for_ever "$command" "$until"
			until=
		else
			judge "$name" try "$command"
		fi
		;;
	esac
	[ -z "${E2E_TIMES:-}" ] || diag "$SECONDS s, $(date +%s.%N | cut -c8-14): $kind $name"
done < <(cd "$ROOT" && "$ROOT/scripts/examples" "${pages[@]}" | here)

holds 'the manual has its examples' test "$tests" -gt 0
verify_ok 'all nodes hold the same in the end'
finish
