#!/bin/bash
# The archive of `make dist`: its contents, its checks, and its programs on a Debian that lacks their
# libraries. That Debian is a chroot of this machine's essential packages; with DIST_SUITE=bookworm or
# trixie it is a copy of what scripts/debian-root has made. Clients and sshd run outside the chroot.
#
# Needs: full root curl fuse mariadb minio openssl sshd tmux apt:libunistring-dev apt:libcurl4-gnutls-dev
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
unshare_test --mount --propagation private
# sshd wants a chroot below directories that only root can write to. There, too, removing $WORK cannot
# reach what is mounted in the chroot.
mount -t tmpfs -o mode=755 none /run || give_up 'the test has its own /run'
BARE=/run/bare
# shellcheck source=tests/e2e/hosts/ssh.sh
. "$(dirname "$0")/../hosts/ssh.sh"
# shellcheck source=tests/e2e/backup/s3.sh
. "$(dirname "$0")/../backup/s3.sh"
B=$(dirname "$DROVER")
export B TERM=screen-256color
export GZIP=-1 # at its default level, gzip takes a quarter of the test's time

tm() {
	tmux -S "$WORK/tmux" -f /dev/null "$@"
}
trap 'tm kill-server 2>/dev/null; umount -l "$BARE" 2>/dev/null; clean_up' EXIT

# --- the archive ---

run "$ROOT/scripts/dist" "$WORK/dist"
[ "$code" = 0 ] || give_up 'the archive is made'
archive=$out
version=$("$DROVER" --version | awk '{ print $2; exit }')
is "$(ls "$WORK/dist")" "drover-$version-$(uname -m).tar.gz" 'the archive is named after version and processor'

mkdir "$WORK/root" "$BARE"
if [ "${DIST_SUITE:-}" ]; then
	run "$ROOT/scripts/debian-root" "$DIST_SUITE"
	[ "$code" = 0 ] && cp -a "$out/." "$WORK/root"
else
	run "$ROOT/scripts/container/base" --bare
	[ "$code" = 0 ] && tar -C "$WORK/root" -xf "$out"
fi || give_up 'there is a bare Debian'
diag "Debian $(<"$WORK/root/etc/debian_version")"
{
	mkdir -p "$WORK/root$WORK" "$WORK/root/usr/local" && mount --bind "$WORK/root" "$BARE" &&
		mount --bind "$WORK" "$BARE$WORK" && mount --rbind /dev "$BARE/dev" && mount -t proc proc "$BARE/proc"
} || give_up 'the chroot is set up'

bare() { # COMMAND...
	PATH=/usr/local/bin:/usr/local/sbin:/usr/bin:/usr/sbin chroot "$BARE" "$@"
}
run_is 0 'it installs as its README says' \
	bare tar -xzf "$archive" -C /usr/local --strip-components=1 --no-overwrite-dir
installed=$BARE/usr/local
doc=$installed/share/doc/drover

is "$(cd "$installed/share/man" && printf '%s\n' man*/* | cut -d / -f 2 | sort)" "$(ls "$ROOT/man")" \
	'it has the whole manual'
holds "and drover's licence" cmp "$ROOT/LICENSE" "$doc/LICENSE"
for source in sqlite3 nng mbedtls libmicrohttpd curl gnutls28 gmp openssl ncurses fuse3; do
	like "$(<"$doc/libraries.txt")" " $source +[0-9]" "$source is listed with its version"
done
is "$(awk 'NR > 1 { print $3 }' "$doc/libraries.txt" | sort -u)" \
	"$(find "$doc/licenses" -name '*.copyright' -size +0 -printf '%f\n' | sed 's/.copyright$//' | sort)" \
	'every listed library has its licence'
run_is 0 'with the texts that those refer to' ls "$doc"/licenses/{LGPL-2.1,LGPL-3,GPL-3,Apache-2.0}
run env -C "$doc/relink" cc -o "$WORK/relinked" @droverd.args
run_is 0 'droverd can be linked again from what the archive has' bare "$WORK/relinked" --version
for program in bin/drover bin/drover-mount sbin/droverd; do
	run bare ldd "/usr/local/$program"
	is "$code $(awk '$2 == "=>" && $1 != "libm.so.6" { print $1 }' <<<"$out")" '0 libc.so.6' "$program needs only glibc"
done

# These do not depend on the Debian in the chroot.
if [ -z "${DIST_SUITE:-}" ]; then
	run "$ROOT/scripts/dist" "$WORK/again"
	holds 'a second archive has the same bytes' cmp "$archive" "$out"

	LDFLAGS='-Wl,--no-as-needed -lcmocka' run_is 1 'a shared library is an error' "$ROOT/scripts/dist" "$WORK/again"
	like "$err" 'droverd needs more than glibc: libcmocka' 'that names it'
	is "$(ls "$WORK/again")" '' 'and leaves no archive, not even the earlier one'

	mount --bind /dev/null /usr/share/doc/libjansson-dev/copyright || give_up 'a licence is hidden from this test'
	run_is 1 'a missing licence is an error' "$ROOT/scripts/dist" "$WORK/again"
	like "$err" 'the licence of .*/libjansson.a is missing' 'that names the library'
fi

# --- a cluster in the chroot ---

ordinary=$DROVERD
unset DROVER_AGENT
DROVER=$WORK/drover
printf '#!/bin/sh\nexec chroot %s /usr/local/bin/drover "$@"\n' "$BARE" >"$DROVER"
chmod +x "$DROVER"

runs_in_chroot() { # PID PROGRAM
	[ "/proc/$1/root" -ef "$BARE" ] && cmp "/proc/$1/exe" "$installed/$2"
}
make_cluster local --tls
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout "$C/node1/http.key" \
	-out "$C/node1/http.crt" -subj /CN=n1 -addext subjectAltName=IP:127.0.0.1 2>/dev/null
run_is 0 'a cluster with TLS starts' d start all
wait_health healthy || give_up 'it becomes healthy'
holds "the nodes are the archive's droverd, in the chroot" runs_in_chroot "$(pid_of 1)" sbin/droverd
must_write "CREATE TABLE t(id INTEGER PRIMARY KEY, v TEXT); INSERT INTO t VALUES(1, 'native')"
must_write "CREATE USER ann PASSWORD 'secret' ROLE admin"
verify_ok 'all nodes have the user'

https() { # PATH ARGUMENT...
	run curl -sS --max-time 60 --cacert "$C/node1/http.crt" "https://127.0.0.1:$((base + 2))/v1/api/$1" "${@:2}"
}
https auth/login -d '{"user":"ann","password":"secret"}'
https sql -H "Authorization: Bearer $(j '$_->{access_token}')" -d "{\"sql\":\"INSERT INTO t VALUES(2, 'https')\"}"
is "$(j '$_->{status}')" success 'SQL over HTTPS, with a token'

mysql() { # STATEMENTS [ARGUMENT...]
	run mariadb --no-defaults --protocol=tcp -h 127.0.0.1 -P $((base + 3)) -u ann -psecret -N \
		--ssl-ca="$C/keys/ca.crt" --ssl-verify-server-cert "${@:2}" main -e "$1"
}
mysql "INSERT INTO t VALUES(3, 'mysql'); SELECT count(*) FROM t WHERE v REGEXP '^[a-z]+\$'"
is "$out" 3 'SQL over the MySQL protocol with TLS'
mysql "SELECT HEX(CONVERT('я' USING koi8r))" --default-character-set=utf8mb4
is "$out" D1 "character sets are converted by the host's glibc"
holds 'SQL over the native protocol' sql_gives native,https,mysql 'SELECT group_concat(v) FROM t' 3 --read linearizable

background "$DROVER" -c "$C/cluster.ini" proxy --socket "$WORK/proxy.sock" --metrics "127.0.0.1:$((base + 39))" \
	2>"$WORK/proxy.log"
proxy=$!
holds 'a proxy reports its health' until_true 60 exits_with 0 curl -fsS "http://127.0.0.1:$((base + 39))/health"
run mariadb --no-defaults --skip-ssl -S "$WORK/proxy.sock" -u ann -psecret -N main -e 'SELECT count(*) FROM t'
is "$out" 3 'and reaches the nodes with TLS'
kill "$proxy"
wait "$proxy"

# tzdata is not essential, but debootstrap installs it.
if [ ! -d "$BARE/usr/share/zoneinfo" ]; then
	mysql "SET time_zone = 'Asia/Tokyo'"
	like "$err" 'ERROR 1298' 'without tzdata a named time zone is refused'
	cp -r /usr/share/zoneinfo "$BARE/usr/share"
fi
mysql "SELECT CONVERT_TZ('2024-07-01 00:00:00', 'UTC', 'Asia/Tokyo')"
is "$out" '2024-07-01 09:00:00' "time zones come from the host's tzdata"

shows() { # REGEX
	said=$(tm capture-pane -p)
	grep -Eq -- "$1" <<<"$said"
}
tm new-session -d -x 100 -y 30 "$DROVER -c $C/cluster.ini --view nodes; $DROVER -c $C/cluster.ini sql"
holds 'the console shows the cluster' until_true 60 shows 'healthy: all 3 nodes are up'
tm send-keys q
holds 'after it the SQL prompt appears' until_true 60 shows '^main.*>'
tm send-keys 'ELECT 6 * 7 + 1000; ' C-a S Enter
holds 'where a line can be edited' until_true 60 shows 1042
tm kill-server

run_is 0 'a file system is made' d fs create files
mkdir "$WORK/files"
run_is 0 'root mounts it without fusermount3' bare drover-mount -c "$C/cluster.ini" files "$WORK/files"
echo hello >"$BARE$WORK/files/greeting"
run_is 0 'and unmounts it' umount "$BARE$WORK/files"
run d fs cat files:/greeting
is "$out" hello 'what was written there is in the cluster'
verify_ok 'all nodes hold the same'
run_is 0 'the cluster stops' d stop all --yes

# --- deploy to the chroot ---

# Only what deploy uploads is to run there.
mv "$installed" "$WORK/unpacked"
installed=$WORK/unpacked
DROVER=$installed/bin/drover
port=$(free_base)
make_cluster remote --tls
start_sshd bare "$port" "ChrootDirectory $BARE"
know "$port"
for id in 1 2 3; do
	put_far "$id" "127.0.0.1:$port"
done

DROVER_AGENT=$ordinary run_is 1 'the droverd of the ordinary build cannot be deployed' d deploy n1
like "$err" "error while loading shared libraries.*'make dist'" 'and the message points to make dist'
run_is 0 "the archive's drover deploys its droverd" d deploy all
holds 'which runs on the bare host' runs_in_chroot "$(<"$FAR/node1/droverd.pid")" sbin/droverd
must_write 'CREATE TABLE t(id INTEGER PRIMARY KEY); INSERT INTO t VALUES(1)'
verify_ok 'the deployed nodes replicate'

start_s3 https
url="s3://bucket/dist?endpoint=$S3"
run d backup enable "$url"
like "$err" 'certificate is not trusted.*ca-certificates' 'without a CA bundle, they trust no S3 server'
install -D "$S3_CA" "$BARE/etc/pki/tls/certs/ca-bundle.crt"
rm -f "$BARE/etc/ssl/certs/ca-certificates.crt"
run_is 0 "with one at Red Hat's path, they back up over HTTPS" d backup enable "$url"
AWS_CA_BUNDLE=$S3_CA run_is 0 'and the backup verifies' d backup verify "$url" --key-file "$C/keys/backup.key"

finish
