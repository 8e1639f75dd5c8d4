/* A column's definition, without the keys that it asks for. */
#include "common/mysql/number.h"
#include "common/mysql/schema/draft.h"

#include <string.h>

/* Reads the type and its collation: COLLATE is a column option, which my_type_read() cannot see. */
static void read_type(struct table_draft *d, const struct ast *def, struct my_column *c)
{
	const struct ast *type = ast_find(def, AST_TYPE), *o;
	const struct my_collation *own = NULL;
	uint16_t collation = d->t.collation;

	for (o = def->first; o; o = o->next) {
		if (o->kind != AST_OPTION || o->word != W_COLLATE)
			continue;
		own = collation_named(o->first->text);
		if (!own) {
			draft_refuse(d, 1273, "HY000", "Unknown collation: '%.*s'",
				     SLICE(o->first->text));
			return;
		}
		collation = own->id;
	}
	if (d->rc)
		return;
	d->rc = my_type_read(type, collation, c->name, d->memory, &c->type, d->e);
	if (own || ast_find(type, AST_OPTION) || type->flags & (AST_F_BINARY | AST_F_NATIONAL))
		c->flags |= MY_OWN_COLLATION;
	if (type->word == W_UUID || type->word == W_INET4 || type->word == W_INET6)
		c->mariadb_type = type->word;
	if (d->rc || !own || !my_type_text(c->type) || c->type.base == MY_JSON)
		return;
	const struct my_collation *set = collation_of(c->type.collation);
	if (set && strcmp(set->charset, own->charset) != 0)
		draft_refuse(d, 1253, "42000", "COLLATION '%s' is not valid for CHARACTER SET '%s'",
			     own->name, set->charset);
	c->type.collation = own->id;
}

/* Of an ENUM or SET. Thousands of members are not compared: it would take too long. */
static void check_members(struct table_draft *d, const struct my_column *c)
{
	const struct my_collation *by = collation_of(c->type.collation);
	const struct slice *v = c->type.values;

	for (uint32_t n = 1; n < c->type.values_n && n < 1000 && !d->rc; n++)
		for (uint32_t i = 0; i < n; i++)
			if (by && by->folds ? my_name_eq(v[i], v[n]) : slice_eq(v[i], v[n]))
				draft_refuse(d, 1291, "HY000",
					     "Column '%.*s' has duplicated value '%.*s' in %s",
					     SLICE(c->name), SLICE(v[n]),
					     c->type.base == MY_SET ? "SET" : "ENUM");
}

/* SRID NULL is drover's own, for a validated column that takes any SRID. */
static void read_srid(struct table_draft *d, const struct ast *value, struct my_column *c)
{
	bool given = value->kind == AST_INTEGER;
	uint64_t srid = given ? (uint64_t)number_read_int(value->text) : 0;

	if (c->type.base != MY_GEOMETRY)
		draft_refuse(d, 1221, "HY000", "Incorrect usage of SRID and non-geometry column");
	else if (given ? srid > UINT32_MAX : value->kind != AST_NULL)
		draft_refuse(d, 1690, "22003", "The SRID of column '%.*s' is out of range",
			     SLICE(c->name));
	c->type.validated = true;
	c->type.has_srid = given;
	c->type.srid = (uint32_t)srid;
}

static void read_option(struct table_draft *d, const struct ast *o, struct my_column *c)
{
	switch (o->word) {
	case W_NULL:
		if (o->flags & AST_F_NOT)
			c->flags |= MY_NOT_NULL;
		else
			c->flags &= ~(unsigned)MY_NOT_NULL;
		break;
	case W_AUTO_INCREMENT:
		c->flags |= MY_AUTO_INCREMENT | MY_NOT_NULL;
		break;
	case W_SERIAL:
		c->flags |= MY_AUTO_INCREMENT | MY_NOT_NULL;
		break;
	case W_DEFAULT:
		draft_read_default(d, o->first, c);
		break;
	case W_UPDATE:
		draft_read_now(d, o->first, c, true);
		break;
	case W_COMMENT:
		c->comment = o->first->text;
		break;
	case W_SRID:
		read_srid(d, o->first, c);
		break;
	case W_INVISIBLE:
		c->flags |= MY_INVISIBLE;
		break;
	default: /* keys are read later; the others change nothing here */
		break;
	}
}

void draft_check_column(struct table_draft *d, const struct my_column *c)
{
	bool has_value = c->flags & MY_HAS_DEFAULT;

	if (c->flags & MY_AUTO_INCREMENT && (!my_type_number(c->type) || c->type.base == MY_BIT ||
					     c->type.base == MY_YEAR || c->type.base == MY_DECIMAL))
		draft_refuse(d, 1063, "42000", "Incorrect column specifier for column '%.*s'",
			     SLICE(c->name));
	if (c->type.validated && c->value.p && !(c->flags & MY_DEFAULT_IS_SQL))
		draft_refuse(d, 1101, "42000",
			     "The default of geometry column '%.*s' must be an expression, such as "
			     "(POINT(0, 0))",
			     SLICE(c->name));
	if (has_value && (c->flags & MY_AUTO_INCREMENT || (c->flags & MY_NOT_NULL && !c->value.p)))
		draft_refuse(d, 1067, "42000", "Invalid default value for '%.*s'", SLICE(c->name));
	if (c->flags & MY_INVISIBLE && c->flags & MY_NOT_NULL && !has_value &&
	    !(c->flags & MY_AUTO_INCREMENT) && !d->compat && !d->stored)
		draft_refuse(d, 4108, "HY000", "Invisible column `%.*s` must have a default value",
			     SLICE(c->name));
}

bool draft_is_own_check(const struct table_draft *d, const struct ast *def,
			const struct ast *option)
{
	/* A table with SQLite's rules (MY_FREE) can get a check only as part of a new column, so a
	 * named check stays with its column there. */
	bool nameless = !option->text.n || (d->old_n && d->old->columns[0].flags & MY_FREE);

	return option == ast_find(def, AST_CHECK) && nameless && !d->compat &&
	       !(option->flags & AST_F_NOT_ENFORCED);
}

void draft_read_column(struct table_draft *d, const struct ast *def, struct my_column *ret)
{
	const struct ast zero = {.kind = AST_INTEGER, .text = slice_str("0")};
	struct my_column c = {.name = def->text};

	draft_check_column_name(d, c.name);
	read_type(d, def, &c);
	check_members(d, &c);
	if (d->rc)
		return;
	if (ast_find(def, AST_TYPE)->word == W_SERIAL)
		c.flags = MY_AUTO_INCREMENT | MY_NOT_NULL;
	for (const struct ast *o = def->first; o && !d->rc; o = o->next) {
		if (o->kind == AST_OPTION)
			read_option(d, o, &c);
		else if (draft_is_own_check(d, def, o))
			c.check = draft_expression(d, o->first, "CHECK", c.name, false);
		if (o->kind != AST_GENERATED)
			continue;
		c.generated = draft_expression(d, o->first, "GENERATED ALWAYS AS", c.name, false);
		c.flags |= o->word == W_STORED ? MY_STORED : MY_VIRTUAL;
	}
	if (c.flags & MY_AUTO_INCREMENT && !c.value.p) /* DEFAULT NULL also generates a number */
		c.flags &= ~(unsigned)MY_HAS_DEFAULT;
	draft_check_column(d, &c);
	bool open = !c.generated.p && !(c.flags & MY_HAS_DEFAULT);
	if (open && !(c.flags & MY_NOT_NULL))
		c.flags |= MY_HAS_DEFAULT;
	else if (open && c.flags & MY_NOW_ON_UPDATE && !d->compat && !d->stored)
		draft_read_default(d, &zero, &c);
	if (!d->rc)
		*ret = c;
}
