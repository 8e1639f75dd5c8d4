/* Makes the planning decisions at run time that depend on the query's values and on
 * the table's rows. The MySQL planner marks the places (common/mysql/hint.h), and the marked query
 * is rewritten here into one with the same result:
 *
 *   - keys: SQLite knows only how many rows an average value has, and guesses for ranges. So the
 *     rows that each index would find are counted, and SQLite is told (race.h).
 *   - dense: a search that skips from one value of an index to the next is enabled if the
 *     statistics show many rows for each value.
 *   - few: an EXISTS is answered from the side of its subquery if that has few rows.
 *   - many: rows are read in the order of the index on an ENUM column if the other indexes find
 *     many rows.
 *   - probe: an IN runs its subquery for each outer row if there are few (probe_choice.h).
 *   - words: MATCH is tried only on the rows that a full-text index names (word_index.h).
 *   - totals: that index supplies the figures for the relevance, in place of a scan.
 *   - members: MEMBER OF, JSON_CONTAINS and JSON_OVERLAPS are tried only on the rows that a
 *     multi-valued index names (word_index.h).
 *   - filter: in a large join, conditions that no index serves are sampled, and SQLite is told how
 *     many rows meet them (filter.h).
 *
 * A query is correct without this: on the writer, and whenever anything fails here. Any client can
 * write hints in the form of release 0.3.0. They are ignored for tables that the client might not
 * be allowed to read, and what is run for them is checked like its own statements.
 *
 * Threads: the connection's.
 */
#ifndef DROVER_AGENT_STORE_HINTS_HINTS_H
#define DROVER_AGENT_STORE_HINTS_HINTS_H

#include "agent/store/sqlite/connection.h"

/* Owns the text and parameters of `statement`. */
struct hinted {
	struct sql_statement statement;
	struct buf text, params;
};

/* false: the query stays as it is, and *ret needs no hints_done(). */
bool hints_apply(struct connection *c, const struct sql_statement *q, uint32_t denied,
		 struct hinted *ret);
void hints_done(struct hinted *h);

#endif
