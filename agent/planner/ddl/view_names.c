#include "agent/planner/ddl/view_names.h"

#include "agent/planner/expr/typed.h"

/* `text` replaces n bytes. */
struct view_edit {
	struct view_edit *next; /* in the order of the query */
	uint32_t at, n;
	const struct term *text;
};

struct view_names {
	const uint8_t *sql;
	const struct ast *query;
	struct view_edit *first;
};

/* Of edits that overlap, the first one counts. */
static void add(struct emit *m, uint32_t at, uint32_t n, const struct term *text)
{
	struct view_edit **place = &m->view_names->first, *edit;

	while (*place && (*place)->at < at && (*place)->at + (*place)->n <= at)
		place = &(*place)->next;
	if (*place && ((*place)->at <= at || (*place)->at < at + n))
		return;
	if (!(edit = emit_memory(m, sizeof *edit)))
		return;
	*edit = (struct view_edit){*place, at, n, text};
	*place = edit;
}

static void keep(struct emit *m, const struct ast *x)
{
	add(m, x->at, x->n, term_sql(m, slice_of(m->sql.p + x->at, x->n)));
}

/* Protects two things from being rewritten. The star of EXISTS (SELECT * …) stays, so that its
 * columns can be dropped later. So does an expression without an alias in a derived table, because
 * its text is its name. */
static void keep_some(struct emit *m, const struct ast *x, bool derived)
{
	const struct ast *select = x->kind == AST_EXISTS ? x->first : NULL;
	const struct ast *items = select ? ast_find(select, AST_ITEMS) : NULL;
	const struct ast *star = items ? ast_find(items, AST_STAR) : NULL;

	if (star && !(select->flags & AST_F_DISTINCT))
		keep(m, star);
	derived = x->kind == AST_DERIVED || x->kind == AST_CTE ||
		  (derived && x->kind != AST_SUBQUERY);
	for (const struct ast *child = x->first; child; child = child->next) {
		if (derived && x->kind == AST_ITEMS && child->kind != AST_ALIAS &&
		    child->kind != AST_COLUMN && child->kind != AST_STAR)
			keep(m, child);
		else
			keep_some(m, child, derived);
	}
}

/* Without its database's name, a dump of the view can be loaded into another one. */
static void drop_database(struct emit *m, const struct ast *x, struct slice database)
{
	const struct ast *of = x->kind == AST_TABLE || x->kind == AST_QUALIFIER
				       ? ast_find(x, AST_QUALIFIER)
				       : NULL;

	if (of && my_name_eq(of->text, database) && of->n && of->at + of->n < m->sql.n &&
	    m->sql.p[of->at + of->n] == '.')
		add(m, of->at, of->n + 1, NULL);
	for (x = x->first; x; x = x->next)
		drop_database(m, x, database);
}

void view_names_begin(struct emit *m, const struct ast *query, const char *database)
{
	m->view_names = emit_memory(m, sizeof *m->view_names);
	if (!m->view_names)
		return;
	*m->view_names = (struct view_names){.sql = m->sql.p, .query = query};
	keep_some(m, query, false);
	if (!ast_has(query, AST_WITH)) /* a CTE could hide a table once that is unqualified */
		drop_database(m, query, slice_str(database));
}

static bool is_in_query(const struct emit *m, const struct ast *x)
{
	const struct view_names *v = m->view_names;

	return v && v->sql == m->sql.p && !m->views && !m->inlined && x->n &&
	       x->at >= v->query->at && x->at + x->n <= v->query->at + v->query->n;
}

/* from.c makes up the name of a derived table that has none. */
static const struct term *qualifier(struct emit *m, struct slice table)
{
	return table.n && *table.p != ' ' ? TERM(m, "%.", term_name(m, table)) : NULL;
}

void view_names_star(struct emit *m, const struct ast *star, const struct scope_item *columns,
		     uint32_t n)
{
	if (!is_in_query(m, star))
		return;

	struct term *list = term_list(m, ",");
	for (const struct scope_item *c = columns; c < columns + n; c++)
		term_add(m, list,
			 TERM(m, "%%", qualifier(m, c->x->first->text), term_name(m, c->x->text)));
	add(m, star->at, star->n, star->word == W_TABLE ? TERM(m, "SELECT % FROM", list) : list);
}

void view_names_column(struct emit *m, const struct ast *column, const struct scope_table *table)
{
	if (column->first || !table || !is_in_query(m, column))
		return;
	if (!m->scope->outer && m->scope->tables == table && !table->next)
		return;

	/* The node's text can include parentheses. A node that the planner made has another text.
	 */
	struct slice text = slice_of(m->sql.p + column->at, column->n);
	while (text.n > 2 && *text.p == '(')
		text = slice_of(text.p + 1, text.n - 2);
	bool quoted = text.n > 2 && (*text.p == '`' || *text.p == '"');
	if (slice_eq(column->text, quoted ? slice_of(text.p + 1, text.n - 2) : text))
		add(m, (uint32_t)(text.p - m->sql.p), (uint32_t)text.n,
		    TERM(m, "%%", qualifier(m, table->name), term_name(m, column->text)));
}

struct slice view_names_end(struct emit *m, const struct ast *query)
{
	struct term *text = term_list(m, "");
	uint32_t at = query->at;

	for (const struct view_edit *e = m->view_names ? m->view_names->first : NULL; e;
	     e = e->next) {
		term_add(m, text, TERM(m, "%%", slice_of(m->sql.p + at, e->at - at), e->text));
		at = e->at + e->n;
	}
	term_add(m, text, term_sql(m, slice_of(m->sql.p + at, query->at + query->n - at)));
	m->view_names = NULL;
	return term_print(m, text);
}
