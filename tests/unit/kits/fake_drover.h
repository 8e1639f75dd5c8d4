/* A shell script that replaces drover, for tests of code that starts commands.
 *
 * It records its arguments and answers according to the first one:
 *   kill, partition  with --dry-run "would NAME ..."; exit code 4 if n2 is among the nodes
 *   snapshot         as many lines as its argument says
 *   status           three lines
 *   resume           a notice on standard error that it waits, then a line
 *   verify           one line on standard error, and exit code 1
 *   wal              copies standard input
 *   stress           a line, then waits until it is interrupted
 *   logs             9 MB of lines
 *   help             whether there is a terminal, and NO_COLOR
 */
#ifndef DROVER_TESTS_UNIT_KITS_FAKE_DROVER_H
#define DROVER_TESTS_UNIT_KITS_FAKE_DROVER_H

#include "console/watch/ui/job.h"

/* Creates the script in a new directory under /tmp and returns its path. */
const char *fake_drover_begin(void);
/* Returns the calls so far, one per line: "kill -c x.ini --yes n1". Borrowed. */
const char *fake_drover_calls(void);
void fake_drover_end(void);

/* Waits for an event and passes it to the jobs. */
void fake_drover_await(struct jobs *j);

#endif
