#include "common/mysql/schema/draft.h"

static void read_keys(struct table_draft *d, const struct ast *create)
{
	for (const struct ast *n = create->first; n && !d->rc; n = n->next) {
		switch (n->kind) {
		case AST_COLUMN_DEF:
			draft_read_column_keys(d, n);
			break;
		case AST_KEY:
			draft_read_key(d, n);
			break;
		case AST_FOREIGN:
			draft_read_foreign(d, n);
			break;
		case AST_CHECK:
			draft_read_check(d, n);
			break;
		default:
			break;
		}
	}
}

const struct ast *my_table_declaration(const struct ast *create, struct slice name)
{
	for (const struct ast *n = create->first; n; n = n->next)
		if (n->kind == AST_COLUMN_DEF && my_name_eq(n->text, name))
			return n;
	return NULL;
}

/* Reads `def`, or takes the query's column if it is NULL. */
static void add_column(struct table_draft *d, struct slice name, const struct ast *def,
		       const struct my_column *selected)
{
	if (draft_column(d, name) != UINT32_MAX)
		draft_refuse(d, 1060, "42S21", "Duplicate column name '%.*s'", SLICE(name));
	struct my_column *c = draft_add_column(d, d->order_n);
	if (c && def)
		draft_read_column(d, def, c);
	else if (c)
		*c = *selected;
}

int my_table_create_filled(const struct ast *create, struct slice sql, uint16_t collation,
			   const struct my_table *selected, struct ast_memory *memory,
			   struct my_table *ret_table, struct err *e)
{
	struct table_draft d = {.sql = sql,
				.memory = memory,
				.e = e,
				.compat = create->flags & AST_F_COMPAT,
				.stored = create->flags & AST_F_STORED};

	d.t.name = ast_find(create, AST_TABLE)->text;
	d.t.collation = collation;
	draft_check_name(&d, d.t.name);
	for (const struct ast *n = create->first; n; n = n->next) {
		if (n->kind == AST_OPTION)
			draft_read_option(&d, n);
	}
	for (const struct ast *n = create->first; n && !d.rc; n = n->next) {
		if (n->kind == AST_COLUMN_DEF && my_table_column(selected, n->text) == UINT32_MAX)
			add_column(&d, n->text, n, NULL);
	}
	for (uint32_t i = 0; i < selected->columns_n && !d.rc; i++) {
		const struct my_column *c = &selected->columns[i];
		add_column(&d, c->name, my_table_declaration(create, c->name), c);
	}
	if (!d.rc && d.order_n == 0)
		draft_refuse(&d, 1113, "42000", "A table must have at least 1 column");
	read_keys(&d, create);
	draft_read_partitions(&d, ast_find(create, AST_PARTITIONED));
	return draft_finish(&d, ret_table, NULL);
}

int my_table_create(const struct ast *create, struct slice sql, uint16_t collation,
		    struct ast_memory *memory, struct my_table *ret_table, struct err *e)
{
	struct my_table nothing = {0};

	return my_table_create_filled(create, sql, collation, &nothing, memory, ret_table, e);
}

int my_database_collation(const struct ast *define, uint16_t *ret_collation, struct err *e)
{
	struct table_draft d = {.e = e};

	for (const struct ast *o = define->first; o; o = o->next) {
		if (o->word == W_CHARSET || o->word == W_COLLATE)
			draft_read_option(&d, o);
	}
	if (!d.rc)
		*ret_collation = d.t.collation;
	return d.rc;
}
