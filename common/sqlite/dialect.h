/* Finds the constructs in a definition that not every supported version of SQLite has.
 *
 * It knows what the versions from 3.41 to 3.54 have added or removed: syntax, functions and their
 * argument counts, the literal modifiers and formats of date functions and printf(), and options of
 * virtual tables. It leaves out functions that drover registers itself on every version, such as
 * concat(). A function that merely gives other results in another version is not its subject.
 *
 * The text must be one statement that some version has parsed. Any other is safe to pass, with an
 * arbitrary result.
 *
 * Threads: pure.
 */
#ifndef DROVER_COMMON_SQLITE_DIALECT_H
#define DROVER_COMMON_SQLITE_DIALECT_H

#include "common/buf.h"
#include "common/sqlite/need.h"

int dialect_scan(struct slice sql, sqlite_need_found *found, void *ctx, struct err *e);

/* Whether the statement drops something, or defines tables, columns or indexes without any
 * expression or unfamiliar clause. Only these are assumed to be safe for older members when they
 * come from a library that is newer than this module. */
bool dialect_is_plain(struct slice sql);

/* Finds the next part of a CREATE or ALTER that every node evaluates for each row: the columns and
 * condition of an index, or the expression of a generated column. *at starts at 0. */
bool dialect_next_evaluated(struct slice sql, size_t *at, struct slice *ret_part);

#endif
