/* Updatable views.
 *
 * Such a view selects from one table, or from another such view, and each of its rows is one of the
 * table's. Its query finds them, with the table's rowid after its columns (m->view_rows). */
#ifndef DROVER_AGENT_PLANNER_DML_VIEW_CHANGE_H
#define DROVER_AGENT_PLANNER_DML_VIEW_CHANGE_H

#include "agent/planner/emit.h"

#define VIEW_LIST 0 /* of my_keep, for WITH CHECK OPTION */

struct view_base {
	const struct my_table *table; /* whose rows they are */
	const uint32_t *columns;      /* by the view's: the table's; UINT32_MAX: an expression */
	const struct my_table
		*checked; /* the view whose WITH CHECK OPTION holds; NULL: none has it */
};

/* false: its rows cannot be changed. */
bool view_base(struct emit *m, const struct catalog *c, const struct my_table *view,
	       struct view_base *ret_base);
/* Is it a MySQL view whose writes are not handled by INSTEAD OF triggers? */
bool view_is_planned(const struct catalog *c, const struct catalog_table *t);
/* Makes an INSERT into a view one into its table. */
void view_insert(struct emit *m, struct ast *insert);
/* With m->checked, rows that a statement changes are remembered by my_keep(VIEW_LIST, rowid). These
 * go before and after the statement: the rows must be in the view then. */
void view_forget(struct emit *m, const struct my_table *table);
void view_check(struct emit *m);
/* Does each row of the query belong to one row of a single table? */
bool view_is_plain(const struct ast *query);
/* A view's comment is the client's query, followed by its WITH CHECK OPTION. */
struct slice view_option(const struct ast *create); /* empty: it has none */
/* *ret_check: "CASCADED", "LOCAL" or NULL. */
struct slice view_query(const struct my_table *view, const char **ret_check);

#endif
