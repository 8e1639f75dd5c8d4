#!/bin/bash
# A machine that has nothing yet: what `make` and `make up` say there, what `make install` puts on it,
# and that `make uninstall` leaves it as it was.
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
cd "$ROOT" || exit 1

# --- a machine without any package, as its own package manager sees it; no sudo, no root ---

bare=$WORK/bare
mkdir -p "$bare/bin" "$bare/dpkg/updates" "$bare/dpkg/info"
chmod 755 "$WORK"
ln -s /usr/bin/* "$bare/bin"
rm -f "$bare/bin/sudo"
touch "$bare/dpkg/status"
cp scripts/deps "$bare"
echo "Dir::State::status \"$bare/dpkg/status\";" >"$bare/apt.conf"
on_bare() { # ARGUMENT OF scripts/deps...
	local as=()
	[ "$(id -u)" != 0 ] || as=(setpriv --reuid 65534 --regid 65534 --clear-groups)
	run env PATH="$bare/bin" DPKG_ADMINDIR="$bare/dpkg" APT_CONFIG="$bare/apt.conf" \
		${as[@]+"${as[@]}"} "$bare/deps" "$@"
}

# shellcheck disable=SC2016 # make's variable
read -ra need < <(make -n deps DEBS='$(DEBS_BUILD)' | sed 's/.*scripts.deps //')
if ! type dpkg-query apt-get >/dev/null 2>&1; then
	skip packages 'this is no Debian'
else
	holds 'building needs at most 19 packages by name' [ "${#need[@]}" -le 19 ]
	on_bare "${need[@]}"
	is "$code" 1 'who is not root and has no sudo cannot install them'
	like "$out" 'as root:$' 'and is told what root has to run'
	like "$out" "^  apt-get update && apt-get install -y --no-install-recommends ${need[*]}\$" 'in one line'
	if apt-cache show libnng-dev >/dev/null 2>&1; then
		like "$out" '[0-9]+ packages including dependencies, [0-9.]+ [kM]?B to download, [0-9.]+ MB on disk' \
			'and how much that is'
		all=$(sed -nE 's/.* ([0-9]+) packages including.*/\1/p' <<<"$out")
		holds 'which is at most 150 packages, with those that every Debian has' [ "${all:-999}" -le 150 ]
	else
		skip 'the size of the packages' 'apt has no package lists'
	fi
	printf 'Package: %s\nStatus: install ok installed\nVersion: 1\nArchitecture: all\n\n' gcc make \
		>"$bare/dpkg/status"
	on_bare --tell gcc libnng-dev make
	like "$out" '^  apt-get .* --no-install-recommends libnng-dev$' 'only what is missing is named'
	on_bare gcc make
	is "$code$out" 0 'nothing is said where nothing is missing'
	printf 'Package: libcurl4t64\nStatus: install ok installed\nVersion: 1\nArchitecture: all\n\n' \
		>"$bare/dpkg/status"
	on_bare libcurl4
	is "$code$out" 0 'a library is found under the name that Debian 13 gave it'
fi

# --- another distribution, which lacks three libraries ---

rm -f "$bare"/bin/{dpkg-query,apt-get,pkg-config}
cat >"$bare/bin/pkg-config" <<END
#!/bin/bash
[[ " \$* " != *' libsodium '* && " \$* " != *' yaml-0.1 '* ]] && exec $(type -P pkg-config) "\$@"
END
chmod +x "$bare/bin/pkg-config"
mkdir -p "$WORK/include/mbedtls"
echo '#error not installed' >"$WORK/include/mbedtls/ssl.h"
build_with() { # COMPILER
	run env -u MAKEFLAGS PATH="$bare/bin" make B="$WORK/build" CC="$1" CPPFLAGS="-I$WORK/include"
}
compiler=$(type -P "${CC:-cc}")
build_with "$compiler"
is "$code" 2 'the build stops'
like "$err" 'are missing: libsodium yaml-0.1 mbedtls$' 'and names each missing library'
build_with "$compiler -U__GNUC__ -U__clang_major__ -D__GNUC__=15"
is "$code" 2 'it also stops if the compiler says that it is GCC 15'
like "$err" 'needs GCC 16 or clang 22' 'and names those that work'

# --- install and uninstall ---

root=$WORK/a\ root
mkdir -p "$root/usr/local/share/man/man1" "$root/usr/local/bin"
touch "$root/usr/local/bin/other"
contents() {
	(cd "$root" && find . | sort)
}
before=$(contents)
target() { # put|remove
	run env B="$(dirname "$DROVER")" DESTDIR="$root" PREFIX=/usr/local scripts/install "$1"
}
target put
is "$code" 0 'everything is installed'
run_is 0 'and runs' "$root/usr/local/bin/drover" --version
like "$(cat "$root/usr/local/share/bash-completion/completions/drover")" 'complete .* drover' 'completion is there'
is "$(readlink -e "$root/usr/local/share/man/man7/drover-promises.7")" \
	"$(realpath "$root")/usr/local/share/man/man7/drover-guarantees.7" "a man page's former name is a link to it"
first=$(contents)
touch "$root/usr/local/share/drover/of-another-version"
echo /usr/local/share/drover/of-another-version >>"$root/usr/local/share/drover/installed"
target put
is "$(contents)" "$first" 'once more: what only another version had is gone'
target remove
is "$code" 0 'everything is removed'
is "$(contents)" "$before" 'and all is as it was'
target remove
is "$code" 1 'there is nothing to remove twice'
like "$err" 'share/drover/installed' 'and it says how it knows'

finish
