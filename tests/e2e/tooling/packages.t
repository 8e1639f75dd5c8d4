#!/bin/bash
# The Debian packages, installed for real: a cluster of three runs from them, they are upgraded, removed
# and purged. All of that on a copy of this machine's own root that is thrown away, an overlay in memory.
# Needs: root debian-tools
if [ "$(id -u)" = 0 ] && [ -z "${E2E_UNSHARED:-}" ]; then
	E2E_UNSHARED=1 exec unshare --mount "$0" "$@"
fi
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

[ "$(id -u)" = 0 ] || skip_all 'only root can install packages'
top=$WORK/top
root=$top/root
mkdir "$top"
mount -t tmpfs drover-e2e "$top" || skip_all 'nothing can be mounted here'
mounts+=("$top")
mkdir "$top/upper" "$top/work" "$root"
mount -t overlay drover-e2e -o "lowerdir=/,upperdir=$top/upper,workdir=$top/work" "$root" ||
	skip_all 'the kernel lays nothing over this root'
mounts=("$root" "$top")
mount -t proc drover-e2e "$root/proc" || give_up 'it has a /proc'
mounts=("$root/proc" "${mounts[@]}")
for device in 'null 3' 'zero 5' 'random 8' 'urandom 9'; do
	[ -e "$root/dev/${device% *}" ] || mknod -m 666 "$root/dev/${device% *}" c 1 "${device#* }"
done
ln -sfn /proc/self/fd "$root/dev/fd"

in_root() {
	run timeout 240 env -u DROVER_AGENT PATH=/usr/bin:/usr/sbin:/bin:/sbin HOME=/root chroot "$root" "$@"
}
d() {
	timeout 240 env -u DROVER_AGENT HOME=/root chroot "$root" /usr/bin/drover -c "$C/cluster.ini" "$@"
}
# What is on the machine of drover's, without the package manager's own notes.
traces() {
	(cd "$root" && find usr lib/systemd etc var/lib -xdev -name '*drover*' ! -path 'var/lib/dpkg/*' |
		sort; grep drover etc/passwd etc/group)
}
traces_before=$(traces)

# The lightest compression takes a fraction of the time.
run env B="$(dirname "$DROVER")" DPKG_DEB_COMPRESSOR_TYPE=gzip DPKG_DEB_COMPRESSOR_LEVEL=1 \
	"$ROOT/scripts/deb/build" "$root/debs"
is "$code" 0 'the packages are built'
run lintian --allow-root --fail-on error,warning "$root"/debs/*.deb
is "$code$out" 0 'lintian finds nothing'
in_root sh -c 'dpkg --no-triggers --force-unsafe-io -i /debs/*.deb'
is "$code" 0 'they are installed'
in_root dpkg --verify drover droverd
is "$code$out" 0 'as they are'

# --- a cluster as droverd@.service runs it ---

C=$WORK/c
base=$(free_base) || give_up 'no free ports'
in_root drover init "$C" --base-port "$base"
is "$code" 0 'a cluster is made'
for n in 1 2 3; do
	sed -i "s|^\[node $n\]\$|&\ncontrol = none|" "$root$C/cluster.ini"
	in_root sh -c "cp -r $C/node$n /var/lib/drover/n$n && chown -R drover:drover /var/lib/drover/n$n"
	background chroot "$root" setpriv --reuid drover --regid drover --init-groups sh -c \
		"cd /var/lib/drover/n$n && droverd --check -c agent.ini && exec droverd -c agent.ini" \
		>"$WORK/n$n.log" 2>&1
done
holds 'its agents run as the user drover' wait_health healthy
must_write 'CREATE TABLE t(x INTEGER PRIMARY KEY); INSERT INTO t VALUES(42)'
in_root drover -c "$C/cluster.ini" sql 3 --read linearizable -o tsv -e 'SELECT x FROM t'
like "$out" '^42$' 'and serve'
in_root sh -c "drover -c $C/cluster.ini backup /debs/b.db && mv /usr/sbin/droverd /debs/droverd &&
	drover -c $C/cluster.ini restore /debs/b.db --changes /dev/null -d copy"
is "$code" 0 'a point-in-time restore does not need the droverd package'
mv "$root/debs/droverd" "$root/usr/sbin/droverd"
in_root drover up "$WORK/up" --nodes 1
is "$code" 0 'drover up finds the packaged agent'

# --- systemd is told what to do with running agents; a stand-in notes it ---

mkdir -p "$root/run/systemd/system"
cat >"$root/debs/systemctl" <<'END'
#!/bin/sh
echo "$*" >>/debs/asked
case "$*" in
list-units*) echo 'droverd@n1.service loaded active running drover agent n1' ;;
*is-enabled*) echo enabled ;;
esac
END
chmod +x "$root/debs/systemctl"
rm -f "$root/usr/bin/systemctl" "$root/usr/sbin/policy-rc.d"
cp "$root/debs/systemctl" "$root/usr/bin/systemctl"
in_root sh -c 'dpkg --no-triggers --force-unsafe-io -i /debs/*.deb'
is "$code" 0 'an upgrade'
asked=$(cat "$root/debs/asked")
like "$asked" ' restart droverd@n1.service$' 'restarts the agents that run'
unlike "$asked" '(^| )stop ' 'and stops none before'

rm "$root/debs/asked"
in_root dpkg --no-triggers --force-unsafe-io --remove droverd drover-mount drover
is "$code" 0 'they are removed'
like "$(cat "$root/debs/asked")" '^stop droverd@\*\.service$' 'which stops the agents'
holds 'configuration and data stay' test -s "$root/var/lib/drover/n1/agent.ini" -a -d "$root/var/lib/drover/n1/data"
kill "${children[@]}"
wait "${children[@]}" # their user is only removed when nothing runs as him
in_root dpkg --no-triggers --force-unsafe-io --purge droverd drover-mount drover
is "$code" 0 'they are purged, without a question'
like "$err" '/var/lib/drover contains nodes; keeping it' 'which leaves data alone'
holds 'as it says' test -s "$root/var/lib/drover/n1/agent.ini" -a -d "$root/var/lib/drover/n1/data"
in_root sh -c 'dpkg --no-triggers --force-unsafe-io -i /debs/droverd_*.deb && rm -r /var/lib/drover/n?'
is "$code" 0 'without nodes'
in_root dpkg --no-triggers --force-unsafe-io --purge droverd
is "$code" 0 'it is purged again'
is "$(traces)" "$traces_before" 'and nothing is left'

finish
