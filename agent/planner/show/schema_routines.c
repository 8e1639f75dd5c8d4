/* The rows of ROUTINES and PARAMETERS. */
#include "agent/planner/ddl/define.h"
#include "agent/planner/show/schema.h"

/* Its CREATE, whose places are in *ret_sql; NULL: it does not parse, since this node is older. */
static const struct ast *read(struct schema_rows *r, const struct definition *d,
			      struct slice *ret_sql)
{
	unsigned modes = r->m->modes;

	r->m->modes = sql_mode_of_parser(sql_mode_read(d->modes, NULL));
	const struct ast *x = define_parse(r->m, d->sql, ret_sql);
	r->m->modes = modes;
	return x && x->kind == AST_CREATE_ROUTINE ? x : NULL;
}

static const struct ast *option_of(const struct ast *x, enum word word)
{
	for (x = x->first; x; x = x->next)
		if (x->kind == AST_OPTION && x->word == word)
			return x;
	return NULL;
}

/* What a function returns, or NULLs. */
static void put_type(struct schema_rows *r, const struct ast *type)
{
	struct my_type read;
	struct err ignored;

	if (!type || my_type_read(type, COLLATION_UTF8MB4_BIN, slice_str(""), r->m->memory, &read,
				  &ignored) < 0) {
		schema_word(r, "");
		schema_skip(r, 8);
		return;
	}
	schema_word(r, my_type_name(read));
	schema_type(r, read);
}

static const char *access_of(const struct ast *x)
{
	return option_of(x, W_NO)	  ? "NO SQL"
	       : option_of(x, W_READS)	  ? "READS SQL DATA"
	       : option_of(x, W_MODIFIES) ? "MODIFIES SQL DATA"
					  : "CONTAINS SQL";
}

void schema_routine(struct schema_rows *r, const struct definition *d)
{
	struct slice sql;
	const struct ast *x = read(r, d, &sql), *body, *option;

	if (!x || (r->wish->routine && r->wish->routine != d->word))
		return;
	for (body = x->first; body->next;)
		body = body->next;
	schema_row(r);
	schema_text(r, d->name);
	schema_word(r, "def");
	schema_text(r, r->database);
	schema_text(r, d->name);
	schema_word(r, word_text(d->word));
	put_type(r, ast_find(x, AST_TYPE));
	schema_word(r, "SQL");
	schema_text(r, slice_of(sql.p + body->at, body->n));
	schema_skip(r, 2);
	schema_word(r, "SQL");
	option = option_of(x, W_DETERMINISTIC);
	schema_word(r, option && !(option->flags & AST_F_NOT) ? "YES" : "NO");
	schema_word(r, access_of(x));
	schema_skip(r, 1);
	option = option_of(x, W_SQL);
	schema_word(r, option && option->first->word == W_INVOKER ? "INVOKER" : "DEFINER");
	schema_text(r, d->created);
	schema_text(r, d->created);
	schema_text(r, d->modes);
	option = option_of(x, W_COMMENT);
	schema_text(r, option && option->first->text.n ? option->first->text : slice_str(""));
	schema_word(r, "");
	schema_word(r, "utf8mb4");
	schema_word(r, "utf8mb4_bin");
	schema_word(r, collation_of(d->collation)->name);
}

static void put_parameter(struct schema_rows *r, const struct definition *d, uint32_t place,
			  const struct ast *x)
{
	bool returns = x->kind == AST_TYPE;

	schema_row(r);
	schema_word(r, "def");
	schema_text(r, r->database);
	schema_text(r, d->name);
	schema_number(r, place);
	schema_word(r, returns ? NULL : word_text((enum word)x->word));
	schema_text(r, returns ? slice_of(NULL, 0) : x->text);
	put_type(r, returns ? x : x->first);
	schema_word(r, word_text(d->word));
}

void schema_parameters(struct schema_rows *r, const struct definition *d)
{
	struct slice sql;
	const struct ast *x = read(r, d, &sql), *type = x ? ast_find(x, AST_TYPE) : NULL;
	uint32_t place = 0;

	if (type)
		put_parameter(r, d, 0, type);
	for (x = x ? ast_find(x, AST_PARAMETER) : NULL; x && x->kind == AST_PARAMETER; x = x->next)
		put_parameter(r, d, ++place, x);
}
