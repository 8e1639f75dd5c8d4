#!/bin/bash
# The combined test, on agents with ThreadSanitizer. They have two event loops, so that sessions race too.
# Needs: long threaded pymysql mariadbd curl
here=$(cd "$(dirname "$0")" && pwd)
# An agent that stops during a backup does not wait for its threads, so one may have ended without being joined.
export TSAN_OPTIONS="${TSAN_OPTIONS:-exitcode=99:suppressions=$here/../tsan.supp} report_thread_leaks=0"
AGENT=$here/../../build/tsan/droverd MYSQL_LOOPS=${MYSQL_LOOPS:-2} exec "$here/combined.t"
