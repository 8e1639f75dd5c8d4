/* The rows of ROUTINES and PARAMETERS, and SHOW CREATE of routines. */
#include "agent/planner/ddl/define.h"
#include "agent/planner/ddl/definer.h"
#include "agent/planner/show/schema.h"

/* Parses the routine's CREATE; offsets refer to *ret_sql. NULL: this node is too old for it. */
static const struct ast *read(struct emit *m, const struct definition *d, struct slice *ret_sql)
{
	unsigned modes = m->modes;

	m->modes = sql_mode_of_parser(sql_mode_read(d->modes, NULL));
	const struct ast *x = define_parse(m, d->sql, ret_sql);
	m->modes = modes;
	return x && x->kind == AST_CREATE_ROUTINE ? x : NULL;
}

/* What a function returns, or NULLs. */
static void put_type(struct schema_rows *r, const struct definition *d, const struct ast *type)
{
	struct my_type read;
	struct err ignored;

	if (!type ||
	    my_type_read(type, d->collation, slice_str(""), r->m->memory, &read, &ignored) < 0) {
		schema_word(r, "");
		schema_skip(r, 8);
		return;
	}
	schema_word(r, my_type_name(read));
	schema_type(r, read);
}

static const char *access_of(const struct ast *x)
{
	return ast_option(x, W_NO)	   ? "NO SQL"
	       : ast_option(x, W_READS)	   ? "READS SQL DATA"
	       : ast_option(x, W_MODIFIES) ? "MODIFIES SQL DATA"
					   : "CONTAINS SQL";
}

static bool is_deterministic(const struct ast *x)
{
	const struct ast *option = ast_option(x, W_DETERMINISTIC);

	return option && !(option->flags & AST_F_NOT);
}

/* Without a stored definer, SQL SECURITY DEFINER in the text has no effect. */
static bool shows_invoker(const struct emit *m, const struct definition *d, const struct ast *x)
{
	return definer_shows_invoker(m, &d->attributes) ||
	       (!d->attributes.definer && ast_option(x, W_SQL));
}

static const char *connection_of(const struct definition *d)
{
	return d->attributes.connection ? collation_of(d->attributes.connection)->name
					: "utf8mb4_bin";
}

/* As MySQL shows it: a string always has its character set. */
static void put_result_type(struct emit *m, const struct definition *d, struct slice sql,
			    const struct ast *type)
{
	struct my_type t;
	struct err ignored;

	if (emit_is_dump(m) || !m->c->session->variables->defaults.compat ||
	    my_type_read(type, d->collation, d->name, m->memory, &t, &ignored)) {
		emit_slice(m, slice_of(sql.p + type->at, type->n));
		return;
	}
	const struct my_collation *c = collation_of(t.collation);
	my_type_show(t, true, m->out);
	if (!my_type_text(t) || t.base == MY_JSON)
		return;
	emit_printf(m, " CHARSET %s", c->charset);
	if (c->id != MYSQL_COLLATION_ID &&
	    (!c->is_default || (c->id == COLLATION_GENERAL_CI &&
				(ast_option(type, W_COLLATE) || !ast_option(type, W_CHARSET)))))
		emit_printf(m, " COLLATE %s", c->name);
}

/* With its characteristics in MySQL's order. */
static struct slice definition_of(struct emit *m, const struct definition *d)
{
	struct slice sql;
	const struct ast *x = read(m, d, &sql);
	size_t at = m->out->len;

	if (!x || (!emit_shows_all(m) && !d->attributes.created_s &&
		   (d->attributes.definer || !ast_option(x, W_SQL))))
		return d->sql;
	const struct ast *part = x->first, *comment = ast_option(x, W_COMMENT);
	while (part->next && part->kind != AST_OPTION)
		part = part->next;
	const struct ast *type = ast_find(x, AST_TYPE);
	struct slice head = slice_of(sql.p, type ? type->at : part->at);
	slice_take(&head, "CREATE ");
	while (!type && (slice_ends(head, " ") || slice_ends(head, "\n")))
		head.n--;
	EMIT(m, "CREATE $s$s", definer_clause(m, &d->attributes), head);
	if (type)
		put_result_type(m, d, sql, type);
	emit_put(m, "\n");
	if (strcmp(access_of(x), "CONTAINS SQL") != 0)
		emit_printf(m, "    %s\n", access_of(x));
	emit_put(m, is_deterministic(x) ? "    DETERMINISTIC\n" : "");
	emit_put(m, shows_invoker(m, d, x) ? "    SQL SECURITY INVOKER\n" : "");
	if (comment && comment->first->text.n)
		EMIT(m, "    COMMENT $s\n",
		     slice_of(sql.p + comment->first->at, comment->first->n));
	while (part->next)
		part = part->next;
	emit_slice(m, slice_from(sql, part->at));
	return emit_take(m, at);
}

void schema_show_routine(struct emit *m, enum word word, const struct ast *name)
{
	const struct catalog *c = emit_catalog(m, name);
	const struct definition *d = c ? catalog_routine(c, word, name->text) : NULL;
	struct slice title = slice_str(word == W_PROCEDURE ? "Procedure" : "Function");

	if (c && !d)
		emit_fail(m, 1305, "42000", "%s %.*s does not exist", word_text(word),
			  (int)(name->text.n < 64 ? name->text.n : 64), (const char *)name->text.p);
	if (!d)
		return;
	EMIT(m, "SELECT $t AS $n,$t AS sql_mode,$t AS `Create $s`,", d->name, title,
	     schema_modes(m, sql_mode_read(d->modes, NULL)), definition_of(m, d), title);
	emit_printf(m,
		    "'%s' AS character_set_client,'%s' AS collation_connection,'%s' AS `Database "
		    "Collation`",
		    schema_client_charset(&d->attributes, d->sql), connection_of(d),
		    collation_of(d->collation)->name);
	emit_end_statement(m);
}

void schema_routine(struct schema_rows *r, const struct definition *d)
{
	struct slice sql;
	const struct ast *x = read(r->m, d, &sql), *body, *option;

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
	put_type(r, d, ast_find(x, AST_TYPE));
	schema_word(r, "SQL");
	schema_text(r, slice_of(sql.p + body->at, body->n));
	schema_skip(r, 2);
	schema_word(r, "SQL");
	schema_word(r, is_deterministic(x) ? "YES" : "NO");
	schema_word(r, access_of(x));
	schema_skip(r, 1);
	schema_word(r, shows_invoker(r->m, d, x) ? "INVOKER" : "DEFINER");
	schema_text(r, d->created);
	schema_text(r, d->created);
	schema_text(r, schema_modes(r->m, sql_mode_read(d->modes, NULL)));
	option = ast_option(x, W_COMMENT);
	schema_text(r, option && option->first->text.n ? option->first->text : slice_str(""));
	schema_text(r, definer_column(r->m, &d->attributes));
	schema_word(r, schema_client_charset(&d->attributes, d->sql));
	schema_word(r, connection_of(d));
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
	put_type(r, d, returns ? x : x->first);
	schema_word(r, word_text(d->word));
}

void schema_parameters(struct schema_rows *r, const struct definition *d)
{
	struct slice sql;
	const struct ast *x = read(r->m, d, &sql), *type = x ? ast_find(x, AST_TYPE) : NULL;
	uint32_t place = 0;

	if (type)
		put_parameter(r, d, 0, type);
	for (x = x ? ast_find(x, AST_PARAMETER) : NULL; x && x->kind == AST_PARAMETER; x = x->next)
		put_parameter(r, d, ++place, x);
}
