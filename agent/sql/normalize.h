/* Normalizes a statement, so that all its executions have the same text and no values.
 *
 *	select * from t  where a = -5 and b IN ('x', 'y') -- note
 *	select * from t where a = ? and b IN (...)
 *
 * Strings, numbers and parameters become ?. Lists of them after IN or VALUES become one (...), and
 * repeated rows are dropped. Comments are removed, and white space becomes one blank. Any bytes are
 * accepted: an unterminated string is a literal to the end of the text.
 *
 * Threads: pure.
 */
#ifndef DROVER_AGENT_SQL_NORMALIZE_H
#define DROVER_AGENT_SQL_NORMALIZE_H

#include "common/buf.h"

#define NORMALIZE_BYTES_MAX 1024

enum normalize_syntax {
	NORMALIZE_SQLITE = 0,
	NORMALIZE_MYSQL = 1,	     /* its comments, and variables instead of named parameters */
	NORMALIZE_BACKSLASH = 2,     /* a backslash escapes a quote */
	NORMALIZE_DOUBLE_QUOTES = 4, /* "text" is a string */
};

/* Normalizes up to the first semicolon into NORMALIZE_BYTES_MAX bytes, without a NUL, and returns
 * the length. A longer result is truncated. */
size_t normalize(struct slice sql, unsigned syntax, char *ret_text);

#endif
