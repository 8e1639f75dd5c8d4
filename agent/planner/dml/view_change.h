/* Updatable views.
 *
 * Such a view selects from a table, another such view, or an inner join that has one of these. A
 * statement changes only one table through it, which is chosen by the columns that it assigns. The
 * view's query finds the rows, and has that table's rowid after its columns, as ` row`. */
#ifndef DROVER_AGENT_PLANNER_DML_VIEW_CHANGE_H
#define DROVER_AGENT_PLANNER_DML_VIEW_CHANGE_H

#include "agent/planner/emit.h"

#define VIEW_LIST 0 /* the number of the my_keep() list of changed rows: see view_check() */

#define VIEW_ANY UINT32_MAX
#define VIEW_EXPRESSION UINT32_MAX
#define VIEW_OTHER_TABLE (UINT32_MAX - 1)

/* The tables of a FROM whose rowids are needed. */
struct view_rows {
	struct slice name;	       /* the alias, if it has one */
	const struct view_rows *inner; /* of a view: the one table in its own FROM */
	const struct view_rows *next;
};

struct view_base {
	const struct my_table *view, *table;
	/* By column of the view: the table's column, VIEW_EXPRESSION or VIEW_OTHER_TABLE. */
	const uint32_t *columns;
	const struct view_rows *rows;	 /* in the view's FROM */
	const struct view_base *checked; /* the outermost view WITH CHECK OPTION, or NULL */
	bool joins;
	bool filters; /* it, or a view below it, has a WHERE */
};

/* Finds the table to which a column of the view belongs; for VIEW_ANY or an expression, the first
 * one that can be changed. false: there is none, and *ret_base is untouched. */
bool view_base(struct emit *m, const struct catalog *c, const struct my_table *view,
	       uint32_t column, struct view_base *ret_base);
/* The table's column for an assignment to the view's. UINT32_MAX: an error was set. */
uint32_t view_column(struct emit *m, const struct view_base *base, const struct ast *name,
		     const char *clause);
const struct term *view_rowid(struct emit *m, const struct view_rows *rows);
/* Sets an error if the view is a join. */
void view_check_delete(struct emit *m, const struct view_base *base);
/* Is it a MySQL view whose writes are not handled by INSTEAD OF triggers? */
bool view_is_planned(const struct catalog *c, const struct catalog_table *t);
/* Makes an INSERT into a view one into its table. */
void view_insert(struct emit *m, struct ast *insert);
/* With m->checked, my_keep(VIEW_LIST, rowid) records the rows that a statement changes. Call
 * view_forget() before the statement to clear that list, and view_check() after it to fail unless
 * those rows are in the view. `checked` may be NULL. */
void view_forget(struct emit *m, const struct view_base *checked);
void view_check(struct emit *m, const struct view_base *checked);
/* A view's comment is the client's query, followed by its WITH CHECK OPTION. */
struct slice view_option(const struct ast *create); /* empty: it has none */
/* *ret_check: "CASCADED", "LOCAL" or NULL. */
struct slice view_query(const struct my_table *view, const char **ret_check);

#endif
