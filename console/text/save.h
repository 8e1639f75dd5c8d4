/* Writes files that the user asks the console to save. Never overwrites an existing file.
 *
 * Threads: any.
 */
#ifndef DROVER_CONSOLE_TEXT_SAVE_H
#define DROVER_CONSOLE_TEXT_SAVE_H

#include "common/err.h"

#include <stdio.h>

/* "~/" means the home directory. ERR_EXISTS, ERR_IO */
int save_begin(const char *path, FILE **ret_file, struct err *e);
/* Closes the file. ERR_IO: it was not written completely. */
int save_end(const char *path, FILE *take_file, struct err *e);

#endif
