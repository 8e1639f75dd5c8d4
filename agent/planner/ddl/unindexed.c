#include "agent/planner/ddl/unindexed.h"

#include "agent/planner/ddl/define.h"
#include "agent/planner/dml/stored.h"
#include "agent/planner/expr/call/call.h"
#include "common/mysql/hint.h"
#include "common/mysql/stored.h"

#include <string.h>

#define MEMBER_LENGTH_MAX 512 /* of a string */
#define NAME(key) (int)(key)->name.n, (const char *)(key)->name.p

bool unindexed_is_array(const struct ast *x)
{
	return x && x->kind == AST_CAST && x->flags & AST_F_ARRAY;
}

struct json_place unindexed_place(const struct ast *x, const struct ast *path)
{
	if (!path && ((x->kind == AST_OP && x->word == S_ARROW) ||
		      (x->kind == AST_CALL && call_is(x, "JSON_EXTRACT") && ast_count(x) == 2))) {
		x = x->first;
		path = x->next;
	}
	if (x->kind != AST_COLUMN ||
	    (path && (path->kind != AST_TEXT || !slice_begins(path->text, "$") ||
		      path->text.n >= HINT_NAME_MAX || slice_has(path->text, "*/") ||
		      memchr(path->text.p, 0, path->text.n))))
		return (struct json_place){0};
	return (struct json_place){x, path ? path->text : slice_str("$")};
}

struct json_place unindexed_array_of(struct emit *m, const struct my_column *hidden)
{
	struct slice sql;
	const struct ast *x = my_column_is_hidden(hidden)
				      ? define_parse_expression(m, hidden->generated, &sql)
				      : NULL;

	return unindexed_is_array(x) ? unindexed_place(x->first, NULL) : (struct json_place){0};
}

/* Without mysql_defaults, earlier releases accepted any spatial key. */
static void check_spatial(struct emit *m, const struct my_table *t, const struct my_key *key)
{
	uint32_t i = key->parts[0].column;

	emit_warning(m, 1235,
		     "Spatial index '%.*s' is kept in the definition, but speeds up no query",
		     NAME(key));
	if (!m->c->session->variables->defaults.mysql)
		return;
	if (key->parts_n > 1)
		emit_fail(m, 1070, "42000", "Too many key parts specified; max 1 parts allowed");
	else if (i >= t->columns_n || t->columns[i].type.base != MY_GEOMETRY)
		emit_fail(m, 1687, "42000", "Spatial index '%.*s' needs a geometry column",
			  NAME(key));
	else if (!(t->columns[i].flags & MY_NOT_NULL))
		emit_fail(m, 1252, "42000", "Spatial index '%.*s' needs a NOT NULL column",
			  NAME(key));
}

/* Only the parts of a new key still have expressions. */
static void check_arrays(struct emit *m, const struct my_table *t, const struct my_key *key)
{
	unsigned arrays = 0;
	bool searched = false;
	struct slice sql;

	for (const struct my_part *p = key->parts; p < key->parts + key->parts_n; p++) {
		const struct ast *x =
			p->expression.n ? define_parse_expression(m, p->expression, &sql) : NULL;
		if (!unindexed_is_array(x))
			continue;
		arrays++;
		searched = unindexed_place(x->first, NULL).column;
		if (p->desc)
			emit_fail(m, 1221, "HY000", "The array in index '%.*s' cannot be DESC",
				  NAME(key));
	}
	if (!arrays)
		return;

	const char *problem =
		!m->c->session->applications ? "needs feature level 4; finish the upgrade first"
		: t->legacy ? "needs a newer table; convert it with ALTER TABLE ... FORCE"
		: key->kind != MY_KEY
			? "must be a plain KEY; keep unique members in a table of their own"
		: arrays > 1 ? "can have only one array"
			     : NULL;
	if (problem)
		emit_fail(m, 1235, "42000", "Multi-valued index '%.*s' %s", NAME(key), problem);
	else if (!searched)
		emit_warning(m, 1235,
			     "Multi-valued index '%.*s' speeds up no query, because its array is "
			     "neither a column nor a path in one",
			     NAME(key));
}

void unindexed_check(struct emit *m, const struct my_table *t, const struct my_table *was)
{
	for (uint32_t i = 0; i < t->keys_n; i++) {
		const struct my_key *key = &t->keys[i],
				    *old = was ? my_table_key(was, key->name) : NULL;
		if (key->kind == MY_SPATIAL && (!old || old->kind != MY_SPATIAL))
			check_spatial(m, t, key);
		check_arrays(m, t, key);
	}
}

static struct my_type member_type(struct emit *m, const struct ast *type, struct slice key)
{
	bool string = type->word == W_CHAR || type->word == W_BINARY;
	bool valid = string ? ast_find(type, AST_INTEGER) && !ast_find(type, AST_OPTION)
			    : type->word == W_BIGINT || type->word == W_DECIMAL ||
				      type->word == W_DATE || type->word == W_TIME ||
				      type->word == W_DATETIME;
	struct my_type t = my_type(MY_UNKNOWN);
	struct ast as = *type;

	if (string)
		as.word = type->word == W_CHAR ? W_VARCHAR : W_VARBINARY;
	if (valid && emit_ok(m))
		m->rc = my_type_read(&as, COLLATION_UTF8MB4_BIN, key, m->memory, &t, m->e);
	if (!valid || t.length > MEMBER_LENGTH_MAX)
		emit_fail(m, 1235, "42000",
			  "A multi-valued index takes SIGNED, UNSIGNED, DECIMAL, DATE, TIME, "
			  "DATETIME, or CHAR or BINARY with a length of up to %d",
			  MEMBER_LENGTH_MAX);
	return t;
}

void unindexed_put_array(struct emit *m, const struct ast *cast, const struct my_table *t,
			 const struct my_column *hidden)
{
	uint32_t column = my_table_column(t, hidden->name);
	struct slice key = hidden->name;

	for (uint32_t k = 0; k < t->keys_n; k++)
		for (uint32_t i = 0; i < t->keys[k].parts_n; i++)
			if (t->keys[k].parts[i].column == column)
				key = t->keys[k].name;

	struct stored_column member = {.type = member_type(m, cast->first->next, key)};
	struct typed array = resolve_shown(m, cast->first);
	emit_term(m, TERM(m, "my_check_members(%,%,%)", array, stored_description(m, &member),
			  term_text(m, key)));
}
