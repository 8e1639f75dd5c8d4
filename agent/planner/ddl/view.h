/* CREATE VIEW and ALTER VIEW, and views in FROM. MySQL's clients get the original text with MySQL's
 * semantics; SQLite's definition serves all others, as far as its functions go. */
#ifndef DROVER_AGENT_PLANNER_DDL_VIEW_H
#define DROVER_AGENT_PLANNER_DDL_VIEW_H

#include "agent/planner/expr/term.h"

#define VIEWS_MAX 20 /* maximum nesting depth of views */

void plan_create_view(struct emit *m, const struct ast *x);
/* A view's query as a table in FROM, without a name. `c`: its database; NULL after an error.
 */
const struct term *view_resolve(struct emit *m, const struct catalog *c,
				const struct my_table *view, struct plan_columns *ret_columns);
/* The view with the types that its columns have now: its tables may have been altered since it was
 * created. `selected`: from view_resolve. */
const struct catalog_table *view_as_selected(struct emit *m, const struct catalog *c,
					     const struct catalog_table *view,
					     const struct plan_columns *selected);
/* The same without a query. A table, or a view that is no longer valid, is returned as it is. */
const struct catalog_table *view_as_now(struct emit *m, const struct catalog *c,
					const struct catalog_table *view);
/* Whether its query is valid in MySQL. Sets *ret_why only if it certainly cannot be used. */
bool view_is_valid(struct emit *m, const struct catalog *c, const struct catalog_table *view,
		   struct err *ret_why);
/* Returns the table unchanged. A view without a MySQL definition gets the columns of its query, if
 * that is also valid in MySQL; they are MY_FREE. */
const struct catalog_table *emit_known(struct emit *m, const struct catalog *c,
				       const struct catalog_table *t);

#endif
