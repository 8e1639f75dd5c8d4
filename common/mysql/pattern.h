/* Regular expressions as MariaDB has them: PCRE2's, on UTF-8.
 *
 * Bounds: PATTERN_BYTES_MAX, and the steps and memory of a search (about a second, 64 MiB); beyond
 * them a search fails. So does it when the statement's allowance ends (common/allowance.h).
 *
 * Threads: a pattern may be used by one at a time. */
#ifndef DROVER_COMMON_MYSQL_PATTERN_H
#define DROVER_COMMON_MYSQL_PATTERN_H

#include "common/buf.h"
#include "common/err.h"

#define PATTERN_BYTES_MAX 65536

struct pattern;

/* fold: case does not matter. ERR_INVALID: not a sound pattern; ERR_LIMIT; ERR_NOMEM. */
int pattern_new(struct pattern **ret_pattern, struct slice text, bool fold, struct err *e);
void pattern_free(struct pattern *p);
/* Appends a pattern that means what `text` means to ICU, which MySQL uses: CR ends a line too,
 * \u00e9 is a character, [:punct:] has no symbols, and with `fold`, [:upper:] and [:lower:] have
 * both cases. Nested classes are not translated. */
void pattern_from_icu(struct slice text, bool fold, struct buf *b);

/* Finds the first match that begins at byte `from` or later: 1, 0, or ERR_LIMIT. */
int pattern_search(struct pattern *p, struct slice text, size_t from, size_t *ret_begin,
		   size_t *ret_end);
/* The same for the n-th match from there on; less than 1 means the first. */
int pattern_search_nth(struct pattern *p, struct slice text, size_t from, int64_t n,
		       size_t *ret_begin, size_t *ret_end);
/* Replaces the n-th match, or with less than 1 all of them. In `with`, MySQL's $1 and ${name} and
 * MariaDB's \1 stand for groups; group 0 is the whole match. */
int pattern_replace(struct pattern *p, struct slice text, size_t from, int64_t n, struct slice with,
		    struct buf *b);

#endif
