#include "common/mysql/schema/catalog_added.h"

#include "common/sql_token.h"

bool catalog_added_is_plain(const struct my_column *c)
{
	return c->type.base == MY_LONGTEXT &&
	       (c->flags & ~(unsigned)MY_OWN_COLLATION) == MY_HAS_DEFAULT && !c->value.p &&
	       !c->check.n;
}

bool catalog_added_is_number(const struct my_column *c)
{
	static const char *const types[] = {"INT",  "INTEGER", "BIGINT", "SMALLINT", "TINYINT",
					    "REAL", "DOUBLE",  "FLOAT",	 "NUMERIC",  "DECIMAL"};
	struct token type = token_peek(c->sqlite, 0);

	for (size_t i = 0; i < sizeof types / sizeof *types; i++)
		if (token_is_word(type, types[i]))
			return true;
	return false;
}

/* Whether this is what the planner's define_column() writes for a real LONGTEXT column. */
static bool is_planners(struct slice definition)
{
	return slice_eq(definition, slice_str(" LONGTEXT DEFAULT NULL")) ||
	       slice_eq(definition, slice_str(" LONGTEXT COLLATE RTRIM DEFAULT NULL")) ||
	       slice_eq(definition, slice_str(" LONGTEXT COLLATE NOCASE DEFAULT NULL"));
}

static bool ignores_case(struct slice definition)
{
	size_t at = 0;

	return token_seek(definition, &at, "COLLATE") && token_follows(definition, at, "NOCASE");
}

void catalog_added_find(struct catalog_table *t)
{
	uint32_t n = t->table.columns_n;
	size_t at = 0;

	while (n && !catalog_added_is_plain(&t->table.columns[n - 1]))
		n--;
	if (!n)
		return;
	token_seek(t->sql, &at, "(");
	for (uint32_t i = 0; i < n && token_take(t->sql, &at, i ? ", _" : "_"); i++) {
		struct slice definition = token_take_item(t->sql, &at); /* after the name */
		struct my_column *c = &t->table.columns[i];

		if (!catalog_added_is_plain(c) || is_planners(definition))
			continue;
		c->sqlite = definition;
		if (ignores_case(definition))
			c->type.collation = COLLATION_GENERAL_CI;
	}
}
