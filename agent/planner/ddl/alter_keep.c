/* Which changes leave a table's rows as they are. */
#include "agent/planner/expr/constant.h"
#include "agent/planner/ddl/alter.h"
#include "agent/planner/ddl/define.h"
#include "common/mysql/stored.h"

#include <string.h>

static bool folds(struct my_type t)
{
	const struct my_collation *c = collation_of(t.collation);

	return my_type_text(t) && c && c->folds;
}

/* Are the old values a part of the new ones? */
static bool has_values(struct my_type was, struct my_type now)
{
	for (uint32_t i = 0; i < was.values_n; i++) {
		bool found = false;
		/* The order counts in a SET. */
		uint32_t first = was.base == MY_SET ? i : 0,
			 end = was.base == MY_SET ? i + 1 : now.values_n;
		for (uint32_t k = first; k < end && k < now.values_n && !found; k++)
			found = slice_eq(was.values[i], now.values[k]);
		if (!found)
			return false;
	}
	return true;
}

/* How many bytes a text may have. */
static uint64_t bytes_max(struct my_type t)
{
	return t.base == MY_CHAR || t.base == MY_VARCHAR ? 4 * (uint64_t)t.length : t.length;
}

bool alter_keeps_value(struct my_type was, struct my_type now)
{
	if (was.validated < now.validated ||
	    (now.has_srid && (!was.has_srid || was.srid != now.srid)))
		return false;
	if (stored_letters_of(&was) < stored_letters_of(&now) ||
	    my_type_weights(was) != my_type_weights(now) ||
	    my_type_spills(was) != my_type_spills(now) || was.corrected < now.corrected)
		return false;
	if (was.base == now.base && was.length == now.length && was.scale == now.scale &&
	    was.is_unsigned == now.is_unsigned && was.values_n == now.values_n &&
	    folds(was) == folds(now))
		return has_values(was, now);
	if (folds(was) != folds(now))
		return false;
	if (was.base >= MY_TINYINT && was.base <= MY_BIGINT && now.base <= MY_BIGINT)
		return now.base >= was.base && was.is_unsigned == now.is_unsigned;
	if (was.base == MY_DECIMAL)
		return now.base == was.base && now.scale == was.scale && now.length >= was.length &&
		       !my_type_keyed(now) && (was.is_unsigned || !now.is_unsigned);
	if (was.base == MY_ENUM || was.base == MY_SET)
		return now.base == was.base && has_values(was, now);
	if (was.base >= MY_CHAR && was.base <= MY_LONGTEXT)
		return now.base >= MY_VARCHAR && now.base <= MY_LONGTEXT &&
		       (now.base == MY_VARCHAR ? was.base <= MY_VARCHAR && now.length >= was.length
					       : bytes_max(now) >= bytes_max(was));
	if (was.base >= MY_VARBINARY && was.base <= MY_LONGBLOB)
		return now.base >= MY_VARBINARY && now.base <= MY_LONGBLOB &&
		       now.length >= was.length;
	return false;
}

static bool same_primary(const struct my_table *was, const struct my_table *now)
{
	const struct my_key *a = was->keys_n && was->keys[0].kind == MY_PRIMARY ? was->keys : NULL,
			    *b = now->keys_n && now->keys[0].kind == MY_PRIMARY ? now->keys : NULL;

	if (!a || !b || a->parts_n != b->parts_n)
		return a == b;
	for (uint32_t i = 0; i < a->parts_n; i++)
		if (a->parts[i].column != b->parts[i].column ||
		    a->parts[i].desc != b->parts[i].desc)
			return false;
	return true;
}

static bool same_column(const struct my_column *was, const struct my_column *now)
{
	const uint32_t flags = MY_AUTO_INCREMENT | MY_STORED | MY_VIRTUAL;

	return alter_keeps_value(was->type, now->type) && was->sqlite.p == now->sqlite.p &&
	       (was->flags & flags) == (now->flags & flags) &&
	       (was->flags & MY_NOT_NULL || !(now->flags & MY_NOT_NULL)) &&
	       slice_eq(was->generated, now->generated) &&
	       (!now->check.n || slice_eq(was->check, now->check));
}

static bool had_check(const struct my_table *was, const struct my_check *check)
{
	for (uint32_t i = 0; i < was->checks_n; i++)
		if (slice_eq(was->checks[i].expression, check->expression) &&
		    was->checks[i].ignored <= check->ignored)
			return true;
	return check->ignored;
}

/* Whether SQLite's RENAME COLUMN is safe: no new name belonged to another column, and there are no
 * views. SQLite parses all views and triggers for it, and these may be invalid. */
static bool may_rename(const struct alteration *a)
{
	for (uint32_t i = 0; i < a->catalog->tables_n; i++)
		if (a->catalog->tables[i].table.is_view)
			return false;
	for (uint32_t i = 0; i < a->now.columns_n; i++) {
		uint32_t had = my_table_column(a->was, a->now.columns[i].name);
		if (had != UINT32_MAX && had != i)
			return false;
	}
	return true;
}

static bool is_indexed(const struct my_table *t, uint32_t column)
{
	for (uint32_t k = 0; k < t->keys_n; k++)
		for (uint32_t i = 0; i < t->keys[k].parts_n; i++)
			if (t->keys[k].parts[i].column == column)
				return true;
	return false;
}

/* Whether the column can be added without rewriting the rows. For a stored row that lacks it,
 * SQLite returns the default, provided that is a literal in SQLite's definition. */
static bool may_be_missing(const struct my_table *t, uint32_t column)
{
	const struct my_column *c = &t->columns[column];
	bool has_value = c->flags & MY_HAS_DEFAULT && c->value.p;

	if (c->flags & (MY_DEFAULT_IS_SQL | MY_AUTO_INCREMENT) || c->generated.p || c->check.n ||
	    is_indexed(t, column) || constant_is_misread_default(c))
		return false;
	return has_value ? my_type_binary(c->type) || !memchr(c->value.p, 0, c->value.n)
			 : !(c->flags & MY_NOT_NULL);
}

bool alter_keeps_rows(const struct alteration *a, bool may_append)
{
	const struct my_table *was = a->was, *now = &a->now;
	bool renames = false;

	if (was->legacy != now->legacy || was->columns_n > now->columns_n ||
	    define_rowid(was) != define_rowid(now) || !same_primary(was, now))
		return false;
	for (uint32_t i = 0; i < was->columns_n; i++) {
		if (a->from[i] != i || !same_column(&was->columns[i], &now->columns[i]))
			return false;
		renames |= !slice_eq(was->columns[i].name, now->columns[i].name);
	}
	for (uint32_t i = was->columns_n; i < now->columns_n; i++)
		if (!may_append || !may_be_missing(now, i))
			return false;
	for (uint32_t i = 0; i < now->checks_n; i++)
		if (!had_check(was, &now->checks[i]))
			return false;
	return !renames || may_rename(a);
}

uint32_t alter_added_from(const struct alteration *a)
{
	uint32_t from = 0;

	while (from < a->was->columns_n && !a->was->columns[from].sqlite.p &&
	       (from == 0 || from != a->was->added_from))
		from++;
	return from < a->now.columns_n ? from : 0;
}

bool alter_keeps_missing(const struct alteration *a)
{
	const uint32_t flags = MY_HAS_DEFAULT | MY_DEFAULT_IS_SQL;

	/* Release 0.2.0 did not record which columns rows may lack, so a legacy table has all its
	 * columns checked. */
	if (!a->was->legacy && !a->now.added_from)
		return true;
	for (uint32_t i = a->was->legacy ? 0 : a->now.added_from; i < a->was->columns_n; i++) {
		const struct my_column *was = &a->was->columns[i], *now = &a->now.columns[i];
		if ((was->flags ^ now->flags) & flags || !was->value.p != !now->value.p ||
		    !slice_eq(was->value, now->value))
			return false;
	}
	return true;
}

bool alter_keeps_generated(const struct alteration *a)
{
	for (uint32_t i = 0; i < a->now.columns_n; i++) {
		const struct my_column *c = &a->now.columns[i];
		uint32_t had = my_table_column(a->was, c->name);
		if (had != UINT32_MAX && had != a->from[i]) /* the name means another column now */
			return false;
		if (a->from[i] != UINT32_MAX ? !same_column(&a->was->columns[a->from[i]], c)
					     : c->generated.p != NULL)
			return false;
	}
	return !a->was->legacy;
}
