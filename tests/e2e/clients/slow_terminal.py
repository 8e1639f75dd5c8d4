"""Runs the console behind a line of 1,000 bytes a second with an unlimited buffer, as ssh has.

Prints the largest backlog after the first screen, and what `y` put into the clipboard.
"""
import base64
import os
import pty
import re
import select
import sys
import time

REQUEST, ANSWER = b'\033[5n', b'\033[0n'
STEPS, STEP_BYTES = 240, 50

pid, terminal = pty.fork()
if pid == 0:
    os.environ.pop('TMUX', None)
    os.environ.pop('STY', None)
    os.environ.update(TERM='xterm-256color', LINES='24', COLUMNS='80')
    os.execv(sys.argv[1], sys.argv[1:])

sent, shown, answered, backlogs = b'', 0, 0, []
for _ in range(STEPS):
    time.sleep(STEP_BYTES / 1000)
    while select.select([terminal], [], [], 0)[0]:
        sent += os.read(terminal, 65536)
    shown = min(len(sent), shown + STEP_BYTES)
    while answered < sent[:shown].count(REQUEST):
        os.write(terminal, ANSWER)
        answered += 1
    backlogs.append(len(sent) - shown)
print(max(backlogs[-STEPS // 4:]))

os.write(terminal, b'y')
while not (copied := re.search(rb'\033]52;c;(.*?)\a', sent)):
    sent += os.read(terminal, 65536)
print(base64.b64decode(copied[1]).decode())
