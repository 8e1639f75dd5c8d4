/* Takes the literals out of a statement's text, so that statements which differ in nothing else
 * share one prepared statement: clients that do not prepare send a new text each time, and SQLite
 * needs longer to prepare most of them than to run them.
 *
 * Only where a parameter means the same as the literal. Not taken are
 *   - what SQLite reports or compares by its text: columns of a result, and all that follows ORDER;
 *     statements with GROUP, HAVING, OVER, set operations, RETURNING or further SELECTs;
 *   - blobs, and numbers other than 64-bit integers and, before FROM and WHERE, positive decimals;
 *   - after FROM and WHERE, possible index expressions: arguments of built-in functions, and
 *     operands of + or ->. SQLite uses the index only where the same literal occurs. Functions
 *     whose names begin with my_ are in no definition.
 * Where a literal is needed, as in a type's length, the new text cannot be prepared; the caller
 * then uses the old one.
 *
 * Threads: pure.
 */
#ifndef DROVER_AGENT_STORE_SQLITE_LITERALS_H
#define DROVER_AGENT_STORE_SQLITE_LITERALS_H

#include "common/buf.h"

#define LITERALS_MAX 32
#define LITERALS_TEXT_MAX 4096

/* Returns how many were taken; 0: the text stays as it is. Writes the text with parameters in their
 * places to *text, and their encoded values to *values. */
uint32_t literals_take(struct slice sql, struct buf *text, struct buf *values);

#endif
