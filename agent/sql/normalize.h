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

#define NORMALIZE_SQLITE (~0u) /* instead of MySQL's modes */

/* Normalizes up to the first semicolon into NORMALIZE_BYTES_MAX bytes, without a NUL, and returns
 * the length. A longer result is truncated. `modes`: as in common/mysql/parse/parse.h. */
size_t normalize(struct slice sql, unsigned modes, char *ret_text);

#endif
