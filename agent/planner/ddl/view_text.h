/* A view's query as its creator wrote it, with the settings that give the text its meaning.
 *
 * The text is the comment of the view's definition. It begins with an SQL comment that has the
 * parser's modes and the collation of literals, unless these are the defaults of release 0.2.0.
 * Nodes of that release skip it.
 */
#ifndef DROVER_AGENT_PLANNER_DDL_VIEW_TEXT_H
#define DROVER_AGENT_PLANNER_DDL_VIEW_TEXT_H

#include "agent/planner/emit.h"

struct view_text {
	struct slice sql; /* with its CHECK OPTION */
	unsigned modes;	  /* enum parse_mode */
	uint16_t collation;
};

struct view_text view_text_of(const struct my_table *view);
/* Writes the comment with the current settings, if one is needed. */
void view_text_put_settings(struct emit *m);
/* NULL: it does not parse. *ret_check: as of view_query(). */
const struct ast *view_text_parse(struct emit *m, const struct my_table *view,
				  const char **ret_check, struct slice *ret_sql);

/* A dump does not record a view's sql_mode. So SHOW CREATE VIEW prints quotes, backslashes and ||
 * for the default modes, and the CREATE VIEW of a dump is read with PIPES_AS_CONCAT. Given the
 * parsed query, it also prints || as concat() and leaves out comments, so that MySQL reads the
 * same. */
void view_text_print(struct emit *m, const struct my_table *view, const struct ast *query,
		     struct buf *out);
/* Returns its query, parsed again if it is from a dump. Then m->sql and m->modes change too. */
const struct ast *view_text_restore(struct emit *m, const struct ast *create);

#endif
