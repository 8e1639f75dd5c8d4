#!/bin/bash
# The object store in a directory.
#
# Needs: e2e/objects_client
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/backup/objects.sh
. "$(dirname "$0")/objects.sh"
url=$WORK/deep/store

for verb in put create get has delete; do
	fails UNREACHABLE "$verb fails without the root directory" $verb a/b text
done
fails UNREACHABLE 'and so does list' list ''
CREATE=1 gives '' 'it is created on request' list ''
check_store
url=file://$url/ gives "$MANY" 'a file URL names the same store' purge ''
is "$(ls -A "$url")" '' 'no directory or temporary file is left'

mkdir "$url"/{old,lost+found}
touch "$url"/{README,lost+found/x,new.drover-tmp-1}
touch -d '2 days ago' "$url"/{old/x.drover-tmp-1,notes.txt}
gives '' 'other files are not listed' list ''
is "$(cd "$url" && echo *)" 'README lost+found new.drover-tmp-1 notes.txt' 'only old temporary files are deleted'

gives '' 'an object is written' put d/x old
run env --ignore-signal=XFSZ prlimit --fsize=1000 "$CLIENT" "$url" put d/x "$MANY"
like "$out" '^IO: cannot write .*/d/x: File too large' 'a write that fails halfway is reported'
is "$(cat "$url"/d/*)" old 'and leaves only the old object'

[ "$EUID" != 0 ] || chown 4242 "$url"
gives '' 'another is written' put mine text
is "$(stat -c %u "$url/mine")" "$(stat -c %u "$url")" "it belongs to the directory's owner"

url=s3:/bucket fails 'INVALID: unsupported URL' 'a mistyped URL is not taken for a directory' list ''
finish
