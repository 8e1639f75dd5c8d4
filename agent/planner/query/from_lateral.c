/* JSON_TABLE and LATERAL: tables in FROM that depend on those before them.
 *
 * SQLite knows only one kind of these, its table-valued functions. So the rows become an array of
 * arrays, and json_each makes a table of it. */
#include "agent/planner/dml/stored.h"
#include "agent/planner/expr/collate.h"
#include "agent/planner/query/from.h"
#include "agent/planner/query/union.h"
#include "common/mysql/collation.h"
#include "common/mysql/json_tree.h"
#include "common/mysql/stored.h"

#include <string.h>

/* json_extract(`t`.value,'$[i]') */
static const struct term *value_at(struct emit *m, struct slice table, uint32_t i)
{
	return TERM(m, "json_extract(%.value,'$[%]')", term_name(m, table), i);
}

/* --- JSON_TABLE --- */

static bool is_text(struct my_type t)
{
	return my_type_text(t) || my_type_binary(t);
}

/* A default is JSON, so '"x"' is x. MariaDB also takes any other text. */
static void put_default(struct buf *b, struct slice text, bool json)
{
	struct json_tree tree;

	json_tree_init(&tree, PLAN_SQL_BYTES_MAX);
	const struct json_node *node = json ? NULL : json_tree_read(&tree, text);
	if (node && node->kind == JSON_NODE_STRING)
		buf_append(b, node->text.p, node->text.n);
	else
		json_escape(text, b);
	json_tree_done(&tree);
}

/* ON EMPTY, ON ERROR */
static void put_instead(struct buf *b, const struct ast *field, enum ast_kind when, bool json)
{
	const struct ast *x = ast_find(field, when);

	buf_append(b, ",", 1);
	if (x && x->word == W_ERROR)
		buf_append(b, "true", 4);
	else if (x && x->word == W_DEFAULT && x->first && x->first->text.p)
		put_default(b, x->first->text, json);
	else
		buf_append(b, "null", 4);
}

struct fields {
	struct emit *m;
	struct buf text; /* for my_json_table */
	struct my_column *columns;
	uint32_t n, room;
};

static void put_field(struct fields *f, const struct ast *x)
{
	const struct ast *type = ast_find(x, AST_TYPE), *path = ast_find(x, AST_TEXT);
	struct emit *m = f->m;
	struct my_column c = {.name = x->text, .type = my_type(MY_INT)};

	if (type && !m->rc)
		m->rc = my_type_read(type, collate_text(m).type.collation, x->text, m->memory,
				     &c.type, m->e);
	c.type.collation = collate_id(m, c.type.collation);
	buf_append(&f->text, "[", 1);
	if (x->flags & AST_F_ORDINALITY) {
		buf_append(&f->text, "\"#\"", 3);
	} else {
		buf_printf(&f->text, "\"%s\",",
			   x->flags & AST_F_EXISTS  ? "?"
			   : c.type.base == MY_JSON ? "j"
			   : is_text(c.type)	    ? "t"
						    : "n");
		json_escape(path ? path->text : slice_str("$"), &f->text);
		put_instead(&f->text, x, AST_ON_EMPTY, c.type.base == MY_JSON);
		put_instead(&f->text, x, AST_ON_ERROR, c.type.base == MY_JSON);
		buf_append(&f->text, ",", 1);
		json_escape(x->text, &f->text);
		buf_append(&f->text, ",", 1);
		size_t at = m->out->len;
		stored_column_print(&(struct stored_column){.type = c.type}, m->out);
		json_escape(emit_take(m, at), &f->text);
	}
	if (f->n == f->room) {
		uint32_t room = f->room ? 2 * f->room : 8;
		struct my_column *columns = emit_memory(m, room * sizeof *columns);
		if (!columns)
			return;
		if (f->n)
			memcpy(columns, f->columns, f->n * sizeof *columns);
		f->columns = columns;
		f->room = room;
	}
	f->columns[f->n++] = c;
}

static void put_fields(struct fields *f, const struct ast *fields)
{
	for (const struct ast *x = fields->first; x && emit_ok(f->m); x = x->next) {
		if (x->kind == AST_FIELDS) {
			buf_append(&f->text, "[\"+\",", 5);
			json_escape(x->text, &f->text);
			buf_append(&f->text, ",", 1);
			put_fields(f, x);
		} else {
			put_field(f, x);
		}
		buf_append(&f->text, x->next ? "]," : "]", x->next ? 2 : 1);
	}
}

/* The values get their columns' types, as they are read. */
static struct slice converted(struct emit *m, struct slice table, const struct my_column *c,
			      uint32_t i)
{
	struct typed v = typed_with(typed_of(MY_VARCHAR), value_at(m, table, i));
	bool lax = m->lax;

	m->lax = true;
	if (c->type.base != MY_JSON)
		v.term = stored_convert(m, v, &(struct my_table){.name = table}, c, 0);
	m->lax = lax;
	return term_print(m, my_type_keyed(c->type) || my_type_spills(c->type)
				     ? TERM(m, "my_exact(%)", v)
				     : v.term);
}

struct scope_table *lateral_json(struct emit *m, const struct ast *x, const struct scope *before,
				 const struct term **ret_term)
{
	const struct ast *alias = ast_find(x, AST_ALIAS), *document = x->first,
			 *path = document->next;
	struct fields f = {.m = m};
	const struct scope *outer = m->scope;
	struct scope_table *t = emit_memory(m, sizeof *t);

	if (!alias) {
		emit_fail(m, 4177, "HY000", "Every table function must have an alias.");
		return NULL;
	}
	buf_init(&f.text, PLAN_SQL_BYTES_MAX);
	buf_append(&f.text, "[", 1);
	put_fields(&f, ast_find(x, AST_FIELDS));
	buf_append(&f.text, "]", 1);
	m->scope = before;
	*ret_term = TERM(m, "json_each(my_json_table(%,%,%))", resolve_shown(m, document),
			 resolve_value(m, path), term_text(m, emit_keep(m, buf_slice(&f.text))));
	m->scope = outer;
	buf_done(&f.text);
	struct scope_column *columns = emit_memory(m, (f.n + 1) * sizeof *columns);
	if (!t || !columns)
		return NULL;
	for (uint32_t i = 0; i < f.n && emit_ok(m); i++)
		columns[i] =
			(struct scope_column){.name = f.columns[i].name,
					      .type = f.columns[i].type,
					      .as = converted(m, alias->text, &f.columns[i], i)};
	*t = (struct scope_table){.name = alias->text, .columns = columns, .columns_n = f.n};
	return t;
}

/* --- LATERAL (SELECT …) --- */

/* Forms for TERM. SQLite's JSON has no binary strings, and only 15 digits of a double. */
struct transport {
	const char *encode, *decode;
};

static struct transport transport_of(const struct emit *m, struct my_type t)
{
	if (!m->function_limit && my_type_binary(t))
		return (struct transport){"my_hex(%)", "my_unhex(%)"};
	if (!m->function_limit && typed_is_large((struct typed){.type = t}))
		return (struct transport){"my_digits(%)", "my_unsigned(%)"};
	if (!m->function_limit && t.base == MY_DOUBLE)
		return (struct transport){"my_as_char(my_double(%))", "my_double(%)"};
	return (struct transport){"%",
				  !m->function_limit && union_has_forms(t) ? "my_exact(%)" : "%"};
}

struct scope_table *lateral_query(struct emit *m, const struct ast *x, const struct scope *before,
				  const struct term **ret_term)
{
	const struct ast *alias = ast_find(x, AST_ALIAS);
	struct slice name = alias ? alias->text : term_print(m, TERM(m, " %", m->names++));
	struct plan_columns columns;
	const struct term *query = queries_resolve_apart(
		m, x->first, alias ? ast_find(alias, AST_NAMES) : NULL, before, false, &columns);
	/* Its keys hold only for one row of the other tables. */
	columns.select = columns.parts = NULL;
	struct scope_table *t = scope_of_columns(m, &columns, name);
	struct term *values = term_list(m, ",");

	for (uint32_t i = 0; t && i < columns.n; i++) {
		struct transport how = transport_of(m, columns.columns[i].type);
		term_add(m, values, TERM(m, how.encode, term_name(m, columns.columns[i].name)));
		((struct scope_column *)t->columns)[i].as =
			term_print(m, TERM(m, how.decode, value_at(m, name, i)));
	}
	*ret_term = TERM(m, "json_each((SELECT json_group_array(json_array(%)) FROM (%)))", values,
			 query);
	return t;
}
