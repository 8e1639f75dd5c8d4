#include "common/mysql/parse/parse.h"
#include "common/mysql/schema/table_alter.h"

#include <string.h>

/* Sets *ret_gone to a dropped column that `x` names, and *ret_there if it names any other. */
static void look_for_columns(const struct table_draft *d, const struct ast *x,
			     struct slice *ret_gone, bool *ret_there)
{
	if (x->kind == AST_COLUMN) {
		uint32_t i = my_table_column(d->old, x->text);
		if (i != NO_COLUMN && !alter_has(d, i))
			*ret_gone = x->text;
		else
			*ret_there = true;
	}
	for (const struct ast *n = x->first; n; n = n->next)
		look_for_columns(d, n, ret_gone, ret_there);
}

/* Reparses an expression with the new column names. *ret_gone is a dropped column that it names.
 * Returns false if all of its columns were dropped, so that a check can be dropped too. */
static bool read_again(struct table_draft *d, struct slice *text, const char *clause,
		       struct slice of, bool enclosed, struct slice *ret_gone)
{
	static const struct parse_options options = {.version = LEXER_VERSION};
	uint8_t *sql = draft_memory(d, text->n + 3);
	struct slice gone = {0}, before = d->sql;
	struct ast *statement = NULL;
	bool there = false;
	size_t at = 0;

	if (!sql)
		return true;
	memcpy(sql, "DO ", 3);
	memcpy(sql + 3, text->p, text->n);
	d->sql = slice_of(sql, text->n + 3);
	int rc = parse_statement(d->sql, &options, &at, d->memory, &statement, d->e);
	if (rc == 1) {
		look_for_columns(d, statement->first, &gone, &there);
		if (gone.p && there)
			draft_refuse(d, strcmp(clause, "CHECK") == 0 ? 3959 : 3108, "HY000",
				     "Unknown column '%.*s' in '%s'", SLICE(gone), clause);
		d->renamed = d->old;
		*text = draft_expression(d, statement->first, clause, of, enclosed);
		d->renamed = NULL;
	} else {
		d->rc = rc;
	}
	d->sql = before;
	*ret_gone = gone;
	return !gone.p || there;
}

static void column_again(struct table_draft *d, struct my_column *c)
{
	const char *clause = c->generated.p ? "GENERATED ALWAYS AS" : "DEFAULT";
	struct slice gone;
	bool fine = true;

	if (c->generated.p)
		fine = read_again(d, &c->generated, clause, c->name, false, &gone);
	else if (c->flags & MY_DEFAULT_IS_SQL && c->value.n && *c->value.p == '(')
		fine = read_again(d, &c->value, clause, c->name, true, &gone);
	if (!fine)
		draft_refuse(d, 3108, "HY000", "Unknown column '%.*s' in '%s'", SLICE(gone),
			     clause);
	if (c->check.p && !read_again(d, &c->check, "CHECK", c->name, false, &gone))
		c->check = (struct slice){0};
}

static bool anything_changed(const struct table_draft *d)
{
	for (uint32_t i = 0; i < d->old_n; i++) {
		if (!slice_eq(d->t.columns[i].name, d->old->columns[i].name))
			return true;
	}
	return d->order_n < d->old_n;
}

void alter_read_again(struct table_draft *d)
{
	struct slice gone;
	uint32_t n = 0;

	if (d->rc || !anything_changed(d))
		return;
	for (uint32_t i = 0; i < d->order_n && !d->rc; i++)
		column_again(d, &d->t.columns[d->order[i]]);
	for (uint32_t i = 0; i < d->t.checks_n && !d->rc; i++) {
		struct my_check *c = &d->t.checks[i];
		uint32_t column = my_table_column(d->old, c->column);
		if (column != NO_COLUMN)
			c->column = d->t.columns[column].name;
		if (read_again(d, &c->expression, "CHECK", c->name, false, &gone))
			d->t.checks[n++] = *c;
	}
	d->t.checks_n = n;
	for (uint32_t k = 0; k < d->t.keys_n; k++) {
		const struct my_key *key = &d->t.keys[k];
		for (uint32_t i = 0; i < key->parts_n && !d->rc; i++) {
			if (key->parts[i].column == NO_COLUMN &&
			    !read_again(d, &key->parts[i].expression, "KEY", key->name, true,
					&gone))
				draft_refuse(d, 1072, "42000",
					     "Key column '%.*s' doesn't exist in table",
					     SLICE(gone));
		}
	}
}

/* A TEXT column must still hold as many characters, so it may need the next larger type. */
static void convert_column(struct table_draft *d, struct my_column *c,
			   const struct my_collation *to)
{
	const struct my_collation *from = collation_of(c->type.collation);
	enum my_base base = c->type.base;

	if (!my_type_text(c->type) || base == MY_JSON)
		return;
	c->type.collation = to->id;
	if (base == MY_VARCHAR && c->type.length > 65535u / to->bytes_max)
		draft_refuse(d, 1074, "42000",
			     "Column length too big for column '%.*s' (max = %u); use BLOB or TEXT "
			     "instead",
			     SLICE(c->name), 65535u / to->bytes_max);
	if (base >= MY_TINYTEXT && base < MY_LONGTEXT && from && to->bytes_max > from->bytes_max) {
		c->type = my_type(base + 1);
		c->type.collation = to->id;
	}
	if (to->id == COLLATION_BINARY && base <= MY_LONGTEXT)
		c->type.base = (uint8_t)(MY_BINARY + (base - MY_CHAR));
}

void alter_convert(struct table_draft *d, const struct ast *option)
{
	for (const struct ast *o = option->first; o && !d->rc; o = o->next)
		draft_read_option(d, o);
	const struct my_collation *to = collation_of(d->t.collation);
	for (uint32_t i = 0; i < d->order_n && !d->rc && to; i++)
		convert_column(d, &d->t.columns[d->order[i]], to);
}
