#!/bin/bash
# The combined test, on agents with ThreadSanitizer. They have two event loops, so that sessions race too.
# Needs: long threaded pymysql mariadbd curl
here=$(cd "$(dirname "$0")" && pwd)
export TSAN_OPTIONS=${TSAN_OPTIONS:-exitcode=99:suppressions=$here/../../tsan.supp}
AGENT=$here/../../../build/tsan/droverd MYSQL_LOOPS=${MYSQL_LOOPS:-2} exec "$here/combined.t"
