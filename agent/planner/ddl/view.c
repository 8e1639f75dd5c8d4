#include "agent/planner/ddl/view.h"

#include "agent/planner/authorize.h"
#include "agent/planner/ddl/create.h"
#include "agent/planner/ddl/define.h"
#include "agent/planner/ddl/definer.h"
#include "agent/planner/ddl/trigger.h"
#include "agent/planner/ddl/view_names.h"
#include "agent/planner/ddl/view_text.h"
#include "agent/planner/dml/view_change.h"
#include "agent/planner/expr/typed.h"
#include "agent/planner/query/select.h"
#include "common/sqlite/message.h"

#define VIEWS_ALL_MAX 1000 /* in a statement: views that name others twice double at each level */

static bool is_taken(const struct my_column *columns, uint32_t n, struct slice name)
{
	for (uint32_t i = 0; i < n; i++)
		if (my_name_eq(columns[i].name, name))
			return true;
	return false;
}

static bool has_alias(const struct ast *items, struct slice name)
{
	for (const struct ast *x = items->first; x; x = x->next)
		if (x->kind == AST_ALIAS && slice_eq(x->text, name))
			return true;
	return false;
}

/* An expression without an alias is called by its text, if that is a valid and new name. */
static void name_expressions(struct emit *m, const struct ast *query, struct my_column *columns,
			     uint32_t n)
{
	while (query->kind == AST_COMPOUND)
		query = ast_find_query(query);
	const struct ast *items = ast_find(query, AST_ITEMS);

	for (uint32_t i = 0; items && i < n; i++) {
		struct slice name = columns[i].name;
		bool unnamed = !my_name_is_valid(name) && !has_alias(items, name);
		for (const struct ast *x = items->first; x; x = x->next)
			unnamed |= x->kind != AST_ALIAS && x->kind != AST_COLUMN &&
				   x->kind != AST_STAR && slice_eq(select_name(m, x), name);
		if (unnamed && !my_name_is_valid(name))
			columns[i].name = term_print(m, TERM(m, "Name_exp_%", i + 1));
		else if (unnamed && is_taken(columns, i, name))
			columns[i].name = term_print(m, TERM(m, "Name_exp_%", name));
		for (uint32_t k = 1;
		     unnamed && k <= i && is_taken(columns, i, columns[i].name) && emit_ok(m);
		     k++) {
			emit_spend(m, i);
			columns[i].name = term_print(m, TERM(m, "Name_exp_%_%", k, name));
		}
	}
}

/* Applies the view's column list, if it has one, and rejects duplicate names. */
static void name_columns(struct emit *m, const struct ast *names, struct my_column *columns,
			 uint32_t n)
{
	const struct ast *name = names ? names->first : NULL;
	uint32_t i = 0;

	for (; name && i < n; name = name->next)
		columns[i++].name = name->text;
	if (name || (names && i < n))
		emit_fail(m, 1353, "HY000",
			  "View's SELECT and view's field list have different column counts");
	for (i = 0; i < n; i++)
		if (is_taken(columns, i, columns[i].name))
			emit_fail(m, 1060, "42S21", "Duplicate column name '%.*s'",
				  (int)columns[i].name.n, (const char *)columns[i].name.p);
}

static struct slice comment_of(struct emit *m, const struct ast *x, struct slice query)
{
	size_t at = m->out->len;

	view_text_put_settings(m);
	emit_slice(m, query);
	emit_slice(m, view_option(x));
	return emit_take(m, at);
}

/* ALTER VIEW keeps the SQL SECURITY and, for an admin, the definer. */
static struct attributes attributes_of(struct emit *m, const struct catalog *c, const struct ast *x)
{
	const struct catalog_table *old = catalog_table(c, ast_find(x, AST_TABLE)->text);
	struct attributes a = definer_attributes(m, c, x);

	if (!old || !(x->flags & AST_F_ALTER))
		return a;
	if (!ast_option(x, W_SQL))
		a.invoker = old->table.attributes.invoker;
	if (!ast_option(x, W_DEFINER) && m->c->session->admin)
		m->origin.definer = a.definer = old->table.attributes.definer;
	return a;
}

/* The columns, with MySQL's types and the client's query in a comment, as tables have it. */
static struct my_table put_columns(struct emit *m, const struct catalog *c, const struct ast *x,
				   const struct ast *parsed, struct slice query,
				   const struct plan_columns *columns)
{
	struct my_column *all = emit_memory(m, columns->n * sizeof *all);
	struct my_table t = {.name = ast_find(x, AST_TABLE)->text,
			     .columns = all,
			     .columns_n = columns->n,
			     .collation = COLLATION_UTF8MB4_BIN,
			     .attributes = attributes_of(m, c, x),
			     .comment = comment_of(m, x, query)};

	for (uint32_t i = 0; i < columns->n && emit_ok(m); i++)
		all[i] = define_view_column_of(m, c, &columns->columns[i]);
	if (emit_ok(m))
		name_expressions(m, parsed, all, columns->n);
	if (emit_ok(m))
		name_columns(m, ast_find(x, AST_NAMES), all, columns->n);
	if (!emit_ok(m))
		return t;
	emit_put(m, "(");
	t.legacy = true; /* a view has the rules of its tables */
	define_note(m, &t);
	attributes_write(&t.attributes, m->out);
	for (uint32_t i = 0; i < t.columns_n; i++) {
		emit_put(m, i ? "," : "");
		emit_name(m, all[i].name);
	}
	emit_put(m, ")");
	t.is_view = true;
	return t;
}

/* For a view that SQLite cannot express: writes a query with columns_n columns that fails when it
 * is read, with a message that says to use the MySQL protocol. */
static void put_apology(struct emit *m, uint32_t columns_n)
{
	emit_put(m, "SELECT json_extract('{}','" SQLITE_MYSQL_VIEW "')");
	for (uint32_t i = 1; i < columns_n; i++)
		emit_put(m, ",NULL");
}

/* A table that the query names and the database lacks; NULL: there is none, or it may be a name
 * that WITH gives. */
static const struct ast *lacking(const struct catalog *c, const struct ast *x)
{
	const struct ast *found = NULL;

	if (x->kind == AST_TABLE)
		return ast_find(x, AST_QUALIFIER) || catalog_table(c, x->text) || c->partial ? NULL
											     : x;
	if (ast_find(x, AST_WITH))
		return NULL;
	for (x = x->first; x && !found; x = x->next)
		found = lacking(c, x);
	return found;
}

static const struct ast *names_of(struct emit *m, const struct my_table *view)
{
	struct ast *names = emit_memory(m, (view->columns_n + 1) * sizeof *names), **last;

	if (!names)
		return NULL;
	names->kind = AST_NAMES;
	last = &names->first;
	for (uint32_t i = 0; i < view->columns_n; i++) {
		struct ast *name = &names[i + 1];
		name->kind = AST_NAME;
		name->text = view->columns[i].name;
		*last = name;
		last = &name->next;
	}
	return names;
}

static bool is_current(const struct emit *m, const struct catalog *c)
{
	return my_name_eq(slice_str(c->database), slice_str(m->c->session->database));
}

/* Resolves a view's query, whose unqualified names belong to the view's database. */
static const struct term *resolve_in(struct emit *m, const struct catalog *c,
				     const struct my_table *view, const struct ast *query,
				     const struct ast *names, struct plan_columns *ret_columns)
{
	const struct plan_context *outer = m->c;
	struct plan_context context = *outer;
	struct plan_session session = *outer->session;

	const char *definer = authorize_definer(m, &view->attributes);
	session.account = definer ? definer : session.account;
	session.database = is_current(m, c) ? session.database : c->database;
	context.session = &session;
	m->c = &context;
	const struct term *term = queries_resolve_apart(m, query, names, NULL, false, ret_columns);
	m->c = outer;
	return term;
}

const struct catalog_table *emit_known(struct emit *m, const struct catalog *c,
				       const struct catalog_table *t)
{
	struct slice text;
	const struct ast *create = t->table.is_view && !t->ours ? define_parse(m, t->sql, &text)
								: NULL,
			 *query = create && create->kind == AST_CREATE_VIEW ? ast_find_query(create)
									    : NULL,
			 *names = create ? ast_find(create, AST_NAMES) : NULL;
	struct plan_columns columns = {0};
	struct emit inner = *m;
	struct err ignored;

	if (!query || m->views >= VIEWS_MAX || lacking(c, query))
		return t;
	inner.sql = text;
	inner.e = &ignored;
	inner.views++;
	inner.collation = 0;
	resolve_in(&inner, c, &t->table, query, names, &columns);
	struct catalog_table *known = emit_memory(m, sizeof *known);
	struct my_column *all = emit_memory(m, (columns.n + 1) * sizeof *all);
	if (!known || !all || !emit_ok(&inner))
		return t;
	for (uint32_t i = 0; i < columns.n; i++)
		all[i] = (struct my_column){.name = columns.columns[i].name,
					    .type = my_type(MY_LONGTEXT),
					    .flags = MY_FREE};
	*known = *t;
	known->table.columns = all;
	known->table.columns_n = columns.n;
	known->table.collation = COLLATION_UTF8MB4_BIN;
	return known;
}

/* What the view selects from is gone, or has other columns now. */
static void refuse_view(struct emit *m, const struct catalog *c, const struct my_table *view)
{
	m->rc = 0;
	emit_fail(m, 1356, "HY000",
		  "View '%s.%.*s' references invalid table(s) or column(s) or function(s) or "
		  "definer/invoker of view lack rights to use them",
		  c->database, (int)view->name.n, (const char *)view->name.p);
}

const struct term *view_resolve(struct emit *m, const struct catalog *c,
				const struct my_table *view, struct plan_columns *ret_columns)
{
	struct slice sql = m->sql, text;
	const char *check;
	const struct ast *query = view_text_parse(m, view, &check, &text);

	if (!c)
		return NULL;
	if (!query || m->views == VIEWS_MAX || lacking(c, query)) {
		refuse_view(m, c, view);
		return NULL;
	}
	if (m->views_n++ == VIEWS_ALL_MAX) {
		m->rc = err_set(m->e, ERR_LIMIT,
				"the statement's views reference too many other views");
		return NULL;
	}
	struct view_text settings = view_text_of(view);
	unsigned modes = m->modes;
	uint16_t collation = m->collation;
	bool older = m->older;
	m->modes = settings.modes;
	m->collation = settings.collation;
	m->older = false;
	m->sql = text;
	m->views++;
	m->optimizer.height += query->height + 1;
	bool right = emit_ok(m);
	const struct term *term = resolve_in(m, c, view, query, names_of(m, view), ret_columns);
	if (right && m->rc == ERR_REFUSED &&
	    (m->e->detail.number == 1054 || m->e->detail.number == 1356))
		refuse_view(m, c, view);
	m->optimizer.height -= query->height + 1;
	m->views--;
	m->sql = sql;
	m->modes = modes;
	m->collation = collation;
	m->older |= older;
	return TERM(m, "(%)", term);
}

const struct catalog_table *view_as_selected(struct emit *m, const struct catalog *c,
					     const struct catalog_table *view,
					     const struct plan_columns *selected)
{
	struct catalog_table *now = emit_memory(m, sizeof *now);
	struct my_column *all = emit_memory(m, selected->n * sizeof *all);

	if (!now || !all || !emit_ok(m) || selected->n != view->table.columns_n)
		return view;
	for (uint32_t i = 0; i < selected->n; i++) {
		all[i] = define_view_column_of(m, c, &selected->columns[i]);
		all[i].name = view->table.columns[i].name;
	}
	*now = *view;
	now->table.columns = all;
	return now;
}

/* Resolves the view without any effect on the statement. */
static bool try_view(struct emit *m, const struct catalog *c, const struct my_table *view,
		     struct plan_columns *ret_columns, struct err *e)
{
	struct emit inner = *m;
	struct plan unused = *m->d;

	inner.e = e;
	inner.d = &unused;
	inner.scope = NULL;
	inner.ctes = NULL;
	inner.types_only = true;
	size_t at = m->out->len;
	view_resolve(&inner, c, view, ret_columns);
	buf_cut(m->out, at);
	return emit_ok(&inner);
}

const struct catalog_table *view_as_now(struct emit *m, const struct catalog *c,
					const struct catalog_table *view)
{
	struct plan_columns selected = {0};
	struct err ignored;

	return view->table.is_view && view->ours &&
			       try_view(m, c, &view->table, &selected, &ignored)
		       ? view_as_selected(m, c, view, &selected)
		       : view;
}

bool view_is_valid(struct emit *m, const struct catalog *c, const struct catalog_table *view,
		   struct err *ret_why)
{
	struct plan_columns selected = {0};
	struct err e = {0};

	if (!view->ours)
		return emit_known(m, c, view) != view;
	bool valid = try_view(m, c, &view->table, &selected, &e);
	if (!valid && e.detail.number == 1356)
		*ret_why = e;
	return valid;
}

/* With mysql_compat, rejects WITH CHECK OPTION on a view that is not updatable. Views with WITH or
 * a derived table are exempt, since MySQL considers some of them updatable. */
static void check_option(struct emit *m, const struct catalog *c, const struct ast *x,
			 const struct my_table *view)
{
	struct view_base base;

	if (emit_ok(m) && view_option(x).n && m->c->session->variables->defaults.compat &&
	    !ast_has(x, AST_WITH) && !ast_has(x, AST_DERIVED) &&
	    !view_base(m, c, view, VIEW_ANY, &base))
		emit_fail(m, 1368, "HY000", "CHECK OPTION on non-updatable view '%s.%.*s'",
			  c->database, (int)view->name.n, (const char *)view->name.p);
}

static void create(struct emit *m, const struct ast *x, const struct ast *query)
{
	const struct ast *name = ast_find(x, AST_TABLE);
	const struct catalog *c = emit_catalog(m, name);
	const struct catalog_table *old = c ? catalog_table(c, name->text) : NULL;
	struct plan_columns columns = {0};

	if (!c)
		return;
	if (old && !old->table.is_view && x->flags & (AST_F_OR_REPLACE | AST_F_ALTER)) {
		emit_fail(m, 1347, "HY000", "'%s.%.*s' is not of type 'VIEW'", c->database,
			  (int)name->text.n, (const char *)name->text.p);
		return;
	}
	if (ast_has(query, AST_VARIABLE) || ast_has(query, AST_SYSTEM) ||
	    ast_has(query, AST_PARAM)) {
		emit_fail(m, 1351, "HY000", "View's SELECT contains a variable or parameter");
		return;
	}
	const struct ast *missing = lacking(c, query);
	if (missing) {
		emit_fail(m, 1146, "42S02", "Table '%s.%.*s' doesn't exist", c->database,
			  (int)missing->text.n, (const char *)missing->text.p);
		return;
	}
	view_names_begin(m, query, c->database);
	struct slice sql = term_print(m, queries_resolve(m, query, &columns));
	struct slice text = view_names_end(m, query);
	if (emit_ok(m) && !define_is_portable(sql)) {
		size_t at = m->out->len;
		if (!define_portable_query(m, query))
			put_apology(m, columns.n);
		sql = emit_take(m, at);
	}
	if (x->flags & (AST_F_OR_REPLACE | AST_F_ALTER)) {
		emit_put(m, x->flags & AST_F_ALTER ? "DROP VIEW " : "DROP VIEW IF EXISTS ");
		emit_name(m, name->text);
		emit_end_statement(m);
	}
	emit_put(m, x->flags & AST_F_IF_NOT_EXISTS ? "CREATE VIEW IF NOT EXISTS " : "CREATE VIEW ");
	emit_name(m, name->text);
	struct my_table view = put_columns(m, c, x, query, text, &columns);
	if (query ==
	    ast_find_query(x)) /* else it is from a dump, which defines views in any order */
		check_option(m, c, x, &view);
	EMIT(m, " AS $s", sql);
	emit_end_statement(m);
	if (emit_ok(m) && !(old && x->flags & AST_F_IF_NOT_EXISTS))
		trigger_refresh(m, c, &view, TABLE_CREATED);
}

void plan_create_view(struct emit *m, const struct ast *x)
{
	struct slice sql = m->sql;

	create(m, x, view_text_restore(m, x));
	m->sql = sql;
}
