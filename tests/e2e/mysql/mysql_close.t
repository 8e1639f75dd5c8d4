#!/bin/bash
# A MySQL connection gets no events once it is closed, even if something else still holds its socket.
# Needs: pymysql root
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/python.sh
. "$(dirname "$0")/../python.sh"

start_cluster c --nodes 1
python_checks mysql_close.py "$(pid_of 1)"
finish
