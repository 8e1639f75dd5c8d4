#!/bin/bash
# Events in a cluster with a node of release 0.4.0, which has no records, as both consoles report them.
# Needs: mariadb 0.4.0
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

OLD=$("$ROOT/scripts/released" 0.4.0) || give_up 'release 0.4.0 is built'

namespaces=0
# Copies are lost until the nodes have connected to each other.
is_copied() { # FROM TO
	mariadb --no-defaults -h 127.0.0.1 -P $((base + 4 * $1 - 1)) -u ann -phunter2 -e "CREATE DATABASE s$((++namespaces))"
	log_has "$2" "event user 'ann' created namespace s[0-9]+ \[n$1 [0-9a-f]{12}\]\$"
}

DROVER=$OLD/drover make_cluster c --nodes 3
DROVER_AGENT=$OLD/droverd must start 1
must start 2 3
wait_health healthy || give_up 'the cluster becomes healthy'
must_write "CREATE USER ann PASSWORD 'hunter2' ROLE admin"
holds 'the old node logs the copy of an action without its record' until_true 60 is_copied 2 1
holds 'a new node logs the copy from the old one' until_true 60 is_copied 1 2
must transfer n3
must kill n3 --yes
wait_for 60 story_has 'member n3 is down'
must fault add n1 disk-slow 1ms

check_report() { # NAME
	must report --since 10m "$WORK/$1.html"
	page=$(cat "$WORK/$1.html")
	like "$page" 'took over from n3 \(killed\); no writes for [0-9]+' "the $1 console reports the failover"
	like "$page" 'n3 has been down for [^<]*its process has ended' 'the absence'
	like "$page" '<td>n1: [^<]*injected disk-slow' "and the old node's fault"
}
DROVER=$OLD/drover check_report old
check_report new
finish
