/* Tells other programs of the same user where a running load test can be asked how it goes: the
 * address of its coordinator, in the state file `load`.
 *
 * The file is locked as long as the test runs, so that one that is left over is not believed. Of
 * several tests at once the first has the file.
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
