#!/bin/sh
# shellcheck disable=SC2154 # facts.c sets $kind: droverd or drover-proxy
# Reports how the service in this directory starts at boot, and whether the host's clock is synchronized.
# Prints one JSON object, and changes nothing. console/cluster/control/boot.sh sets up what this looks for.

has_cron_line() {
	case "$(crontab -l 2>/dev/null | grep '^@reboot ')
" in *"# drover: $PWD
"*) ;; *) return 1 ;; esac
}

# A unit that was installed by hand is found through the running agent.
find_unit() {
	as_owner cat "$kind.unit" ||
		sed -n "s,.*/\($kind@[^/]*\.service\)\$,\1,p" "/proc/$(as_owner cat "$kind.pid")/cgroup"
}

unit=$(find_unit 2>/dev/null | head -n 1)
if [ "$unit" ] && [ "$(systemctl is-enabled -- "$unit" 2>/dev/null)" = enabled ]; then
	boot=enabled
elif ! has_cron_line; then
	boot=missing
elif grep -qsxE 'crond?' /proc/[0-9]*/comm; then
	boot=cron
else
	boot=no_cron
fi

case $(timeout 5 timedatectl show -p NTPSynchronized --value 2>/dev/null) in
yes) synchronized=true ;;
no) synchronized=false ;;
*) synchronized=null ;;
esac
echo "{\"boot\": \"$boot\", \"synchronized\": $synchronized}"
