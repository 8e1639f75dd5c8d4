#!/bin/bash
# For bench_containers: makes a cluster of three containers and prints "SECONDS MB MIB": from `drover up`
# until it is healthy, what the image adds to a small Debian, and what an idle agent has in memory.
set -u
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../e2e/lib.sh"
# shellcheck source=tests/e2e/hosts/containers.sh
. "$(dirname "$0")/../e2e/hosts/containers.sh"

# The programs and the libraries that they load, but for those of C itself. (The tests' own base image
# has these libraries already.)
added() {
	podman run --rm --no-healthcheck localhost/drover:latest sh -c 'cd /usr/bin && {
		echo drover droverd
		ldd drover droverd | grep -vE "lib(c|m)\.so" | sed -n "s/.*=> \(.*\) (.*/\1/p" | sort -u
	} | xargs du -cbL | tail -n 1 | cut -f 1'
}
containers
SEGMENT_MB=64 # the default
make_cluster c --containers --image localhost/drover:latest
begun=$(date +%s%N)
run d up
[ "$code" = 0 ] || give_up 'the cluster starts'
took=$((($(date +%s%N) - begun) / 1000000))
sleep 3
run d status -o json
# shellcheck disable=SC2016 # Perl in single quotes is meant as it is
echo "containers: $(awk "BEGIN { print $took / 1000 }")" \
	"$(added | awk '{ print $1 / 1000000 }')" \
	"$(j 'my ($most) = sort { $b <=> $a } map { $_->{rss_bytes} } @{$_->{nodes}}; $most / 1048576')"
run d clean --yes
