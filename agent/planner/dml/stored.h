/* Values as columns store them: literals are converted here and become plain literals, what is only
 * known when the statement runs goes through my_store (agent/store/functions/functions.h). */
#ifndef DROVER_AGENT_PLANNER_DML_STORED_H
#define DROVER_AGENT_PLANNER_DML_STORED_H

#include "agent/planner/expr/typed.h"

/* Writes an expression's value as the column stores it: converted, or refused with MySQL's error
 * when the statement runs. `row`: from 1, for the errors; 0: there are many. */
void emit_stored(struct emit *m, const struct ast *x, const struct my_table *t,
		 const struct my_column *column, uint32_t row);
/* The same for an UPDATE or upsert, where AUTO_INCREMENT generates nothing. */
void stored_assigned(struct emit *m, const struct ast *x, const struct my_table *t,
		     const struct my_column *column);
/* The value that emit_stored() would write, with the same errors and warnings. It may point into
 * *space. false: it is known only when the statement runs. The column must not be MY_FREE. */
bool stored_literal(struct emit *m, const struct ast *x, const struct my_table *t,
		    const struct my_column *column, uint32_t row, struct buf *space,
		    struct value *ret);
/* The column's default value, as stored; false: it has none. */
bool emit_default(struct emit *m, const struct my_table *t, const struct my_column *column);
/* The same as a value; it is an error if there is none. */
struct typed stored_default(struct emit *m, const struct my_table *t,
			    const struct my_column *column);
/* Whether x is DEFAULT or a literal for which this AUTO_INCREMENT column generates an id. The
 * converted value decides, so '0' and 0.4 count as 0. */
bool stored_generates_id(struct emit *m, const struct ast *x, const struct my_column *column);
/* The AUTO_INCREMENT column's value: NULL, and 0 unless sql_mode says otherwise, become SQLite's
 * next number. Returns which id is reported to the client. */
enum plan_ids stored_numbered(struct emit *m, const struct ast *x, const struct my_table *t,
			      const struct my_column *column, uint32_t row);
/* The same as a term, which converts also a literal only when the statement runs. */
const struct term *stored_resolve(struct emit *m, const struct ast *x, const struct my_table *t,
				  const struct my_column *column, uint32_t row);
/* The second argument of my_store. */
struct stored_column;
const struct term *stored_description(struct emit *m, const struct stored_column *to);
/* Converts a resolved value. */
const struct term *stored_convert(struct emit *m, struct typed v, const struct my_table *t,
				  const struct my_column *column, uint32_t row);

/* Values that do not fit are cut: with IGNORE, or without strict sql_mode. */
bool stored_lax(const struct emit *m, const struct ast *statement);

/* The current time as the column stores it. */
void stored_now(struct emit *m, const struct my_column *column);
/* Converts a value that another protocol may have written to the column. */
struct slice stored_conform(struct emit *m, struct slice value, const struct my_table *t,
			    const struct my_column *column);

#endif
