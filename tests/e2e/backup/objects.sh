# The checks that every kind of object store must pass, on the store at $url. Source it after lib.sh.
# shellcheck shell=bash disable=SC2154
CLIENT=$(dirname "$DROVER")/e2e/objects_client

gives() { # OUTPUT NAME ARGUMENT...
	run "$CLIENT" "$url" "${@:3}"
	is "$code $(sort <<<"$out")" "0 $1" "$2"
}

fails() { # REGEX NAME ARGUMENT...
	run "$CLIENT" "$url" "${@:3}"
	like "$out" "^$1" "$2"
}

# Leaves $MANY in the store.
MANY=$(seq -f many/%g 0 1009 | sort)
check_store() {
	local seed=${SEED:-$DEFAULT_SEED} steps=100
	[ -z "${THOROUGH:-}" ] || steps=5000
	gives '' "concurrent random operations agree with the model (SEED=$seed)" model "$seed" $steps
	gives won 'of concurrent creations, one succeeds' race a/first
	fails INVALID 'a name cannot leave the store' put ../x text
	run_is 0 'a listing may delete what it finds' "$CLIENT" "$url" purge ''
	gives '' 'which empties the store' list ''
	gives '' 'more objects than fit a page of a listing are written' fill 1010
	gives "$MANY" 'and each is listed once' list many/
}
