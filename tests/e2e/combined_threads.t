#!/bin/bash
# The combined test, on agents with ThreadSanitizer. They have two event loops, so that sessions race too.
# Needs: long threaded pymysql mariadbd curl
here=$(dirname "$0")
AGENT=$here/../../build/tsan/droverd MYSQL_LOOPS=${MYSQL_LOOPS:-2} exec "$here/combined.t"
