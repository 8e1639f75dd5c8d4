/* The values of sql_mode, as bits. Pure. */
#ifndef DROVER_AGENT_PLANNER_CONTEXT_SQL_MODE_H
#define DROVER_AGENT_PLANNER_CONTEXT_SQL_MODE_H

#include "common/buf.h"

/* In the order in which MySQL lists them. */
enum my_mode {
	MODE_REAL_AS_FLOAT = 1 << 0,
	MODE_PIPES_AS_CONCAT = 1 << 1,
	MODE_ANSI_QUOTES = 1 << 2,
	MODE_IGNORE_SPACE = 1 << 3,
	MODE_ONLY_FULL_GROUP_BY = 1 << 4,
	MODE_NO_UNSIGNED_SUBTRACTION = 1 << 5,
	MODE_NO_DIR_IN_CREATE = 1 << 6,
	MODE_ANSI = 1 << 7,
	MODE_NO_AUTO_VALUE_ON_ZERO = 1 << 8,
	MODE_NO_BACKSLASH_ESCAPES = 1 << 9,
	MODE_STRICT_TRANS_TABLES = 1 << 10,
	MODE_STRICT_ALL_TABLES = 1 << 11,
	MODE_NO_ZERO_IN_DATE = 1 << 12,
	MODE_NO_ZERO_DATE = 1 << 13,
	MODE_ALLOW_INVALID_DATES = 1 << 14,
	MODE_ERROR_FOR_DIVISION_BY_ZERO = 1 << 15,
	MODE_TRADITIONAL = 1 << 16,
	MODE_NO_AUTO_CREATE_USER = 1 << 17,
	MODE_HIGH_NOT_PRECEDENCE = 1 << 18,
	MODE_NO_ENGINE_SUBSTITUTION = 1 << 19,
	MODE_PAD_CHAR_TO_FULL_LENGTH = 1 << 20,
	MODE_SIMULTANEOUS_ASSIGNMENT = 1 << 21,
	MODE_TIME_TRUNCATE_FRACTIONAL = 1 << 22,
	MODE_SQLITE = 1 << 23, /* drover's own: drover-mysql(7) */

	MODE_STRICT = MODE_STRICT_TRANS_TABLES | MODE_STRICT_ALL_TABLES, /* either one */
};

/* Reads a list with commas. ANSI and TRADITIONAL include the modes that they stand for.
 * *ret_unknown, which may be NULL, gets the first name that is not a mode, or an empty slice. */
unsigned sql_mode_read(struct slice list, struct slice *ret_unknown);
void sql_mode_write(unsigned modes, struct buf *to);
/* What the modes mean for the parser: enum parse_mode. */
unsigned sql_mode_of_parser(unsigned modes);

#endif
