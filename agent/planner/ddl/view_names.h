/* The names in a view's query keep their meaning when its tables get more columns. So the stored
 * text has columns in place of each *, and a table before each column that another table could
 * capture.
 *
 * Resolving the query finds them; a part that is resolved several times counts once.
 */
#ifndef DROVER_AGENT_PLANNER_DDL_VIEW_NAMES_H
#define DROVER_AGENT_PLANNER_DDL_VIEW_NAMES_H

#include "agent/planner/expr/scope.h"

/* Call it before the query is resolved. */
void view_names_begin(struct emit *m, const struct ast *query, const char *database);
/* These do nothing unless the node belongs to the query of a new view. */
void view_names_star(struct emit *m, const struct ast *star, const struct scope_item *columns,
		     uint32_t n);
void view_names_column(struct emit *m, const struct ast *column, const struct scope_table *table);
/* Returns the text to be stored. */
struct slice view_names_end(struct emit *m, const struct ast *query);

#endif
