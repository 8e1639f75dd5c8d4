/* Publishes the address of a running load test's coordinator in the state file `load`, so that
 * other programs of the same user can query the test's progress.
 *
 * The file is locked while the test runs, so a leftover file is recognized and ignored. If several
 * tests run at once, only the first is published.
 *
 * Threads: any.
 */
#ifndef DROVER_CONSOLE_CLI_RUNNING_LOAD_H
#define DROVER_CONSOLE_CLI_RUNNING_LOAD_H

#include <stddef.h>

/* Returns a descriptor for running_load_end. -1: the file cannot be written, or another test has
 * locked it; the caller can run its test anyway. */
int running_load_begin(const char *address);
void running_load_end(int fd);

/* Returns the address, host:port; false: no test is running. */
bool running_load_find(char *ret_address, size_t size);

#endif
