/* Finds the function that an address of this program belongs to, for the report of a crash.
 *
 * dladdr() knows only exported symbols, so this reads the symbol table in the program's own file.
 * A stripped program has none.
 *
 * Threads: one at a time. It uses only system calls, so a signal handler may call it.
 */
#ifndef DROVER_AGENT_BASE_SYMBOLS_H
#define DROVER_AGENT_BASE_SYMBOLS_H

#include <stdint.h>

/* `offset` is counted from where the program was loaded. NULL: not known. The name stays valid. */
const char *symbols_function_at(uintptr_t offset);

#endif
