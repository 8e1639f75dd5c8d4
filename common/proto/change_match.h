/* Decides whether a change matches the terms of a search (change_finder.h).
 *
 * A schema change matches the tables that it creates, changes, empties, renames or drops, or gives
 * an index or trigger. DROP INDEX and DROP TRIGGER name no table, so they match every table, unless
 * the name has the planner's form TABLE.NAME. Of the steps that rebuild a table, only the one with
 * the new definition matches.
 *
 * A change also matches by the names that its table got later, as far as `renames` has them.
 *
 * Threads: pure.
 */
#ifndef DROVER_COMMON_PROTO_CHANGE_MATCH_H
#define DROVER_COMMON_PROTO_CHANGE_MATCH_H

#include "common/proto/change.h"

#include <jansson.h>

/* Borrowed from the query; empty or 0: not given. */
struct change_terms {
	const char *table, *key, *op, *user, *since, *until;
	const json_t *words;
	/* The newest first: {"namespace_id","namespace","from","to"}, and the change's "seq", "tx"
	 * and "n". */
	const json_t *renames;
	/* The query's "rows" (change_finder.h). If it is not 0, the only schema changes that match
	 * are DROP and TRUNCATE. Rows are not counted here. */
	uint64_t rows;
};

struct change_terms change_match_terms(const json_t *query);
bool change_match(const struct change_terms *t, const struct change_line *l);
/* Whether the terms ask for this table by its name at the change `l`, or by a later one. */
bool change_match_names(const struct change_terms *t, const struct change_line *l,
			const char *table);
/* Appends the statement as its client knows it, if the log has it in another form. */
void change_put_statement(struct buf *b, const struct change_line *l);
/* The name of the database that a change in group 0 drops; empty: it drops none, or the log lacks
 * the name. */
struct slice change_dropped_namespace(const struct change_line *l);

#endif
