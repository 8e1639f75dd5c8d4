/* Reads lines of an ini file as editors save them: with a byte order mark, any line ends,
 * indented. */
#ifndef DROVER_COMMON_CONFIG_CONF_LINE_H
#define DROVER_COMMON_CONFIG_CONF_LINE_H

#include "common/config/conf.h"

/* Reads the next line into ret_line (room for CONF_LINE_MAX bytes and a NUL), without line end,
 * byte order mark and indentation. Returns its length, or -1 at the end of the file or if the line
 * is invalid; *ret_wrong then says why. `first`: this is the file's first line. */
int conf_line_read(FILE *f, bool first, char *ret_line, const char **ret_wrong);

#endif
