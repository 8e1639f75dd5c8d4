#include "console/data/backup/copy_rows_rules.h"

#include "common/sql_token.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define SHOWN(s) (int)((s).n < 64 ? (s).n : 64), (const char *)(s).p

size_t copy_rows_rules_find(const struct texts *t, struct slice name)
{
	size_t i = 0;

	while (i < t->n && !my_name_eq(slice_str(t->at[i]), name))
		i++;
	return i;
}

static int read_table(struct copy_rows_rules *r, const char *sql, struct my_table *ret_table,
		      struct err *e)
{
	size_t n = strlen(sql);
	char *kept = ast_allocate(&r->memory, n + 1);

	if (!kept)
		return err_set(e, ERR_NOMEM, "no memory for a table's definition");
	memcpy(kept, sql, n + 1);
	int rc = my_table_of_note(slice_of(kept, n), slice_str(""), NULL, 0, &r->memory, ret_table,
				  e);
	if (rc == 0)
		*ret_table = (struct my_table){0};
	return rc < 0 ? rc : 0;
}

static bool has_check(const struct my_table *t, struct slice expression)
{
	for (uint32_t i = 0; i < t->checks_n; i++) {
		if (!t->checks[i].ignored && slice_eq(t->checks[i].expression, expression))
			return true;
	}
	for (uint32_t i = 0; i < t->columns_n; i++) {
		if (slice_eq(t->columns[i].check, expression))
			return true;
	}
	return false;
}

/* The rows of the file satisfy the checks that they were written under. */
static void examine_check(struct copy_rows_rules *r, const char *sql, struct slice name,
			  struct slice expression)
{
	char in_sqlite[MY_CHECK_NAME_MAX];

	snprintf(in_sqlite, sizeof in_sqlite, "CONSTRAINT `%.*s` CHECK(", (int)name.n,
		 (const char *)name.p);
	if (r->now.legacy && expression.n && !has_check(&r->old, expression) &&
	    !strstr(sql, in_sqlite))
		snprintf(r->obstacle, sizeof r->obstacle, "the new CHECK (%.*s)",
			 SHOWN(expression));
}

/* Whether a value that fits both types is the same in an expression. */
static bool keeps_values(struct my_type old, struct my_type now)
{
	bool integers = old.base >= MY_TINYINT && old.base <= MY_BIGINT && now.base >= MY_TINYINT &&
			now.base <= MY_BIGINT;
	bool same = integers || (old.base == now.base && old.scale == now.scale &&
				 old.collation == now.collation && old.values_n == now.values_n);

	if (old.zerofill || now.zerofill || old.base == MY_BINARY || old.base == MY_BIT)
		same &= old.zerofill == now.zerofill && old.length == now.length;
	for (uint32_t i = 0; same && i < old.values_n; i++)
		same = slice_eq(old.values[i], now.values[i]);
	return same;
}

static bool mentions(struct slice expression, struct slice column)
{
	size_t at = 0;
	char name[MY_CHECK_NAME_MAX];

	for (struct token t; (t = token_next(expression, &at)).kind != TOKEN_END;)
		if (token_name(t, false, name, sizeof name) && my_name_eq(slice_str(name), column))
			return true;
	return false;
}

/* Whether ALTER TABLE may have given a generated column other values by changing the type of
 * a column in its expression. */
static bool has_retyped_input(const struct copy_rows_rules *r, const struct my_column *generated)
{
	for (uint32_t i = 0; i < r->now.columns_n; i++) {
		const struct my_column *c = &r->now.columns[i];
		uint32_t old = my_table_column(&r->old, c->name);
		if (old != UINT32_MAX && !keeps_values(r->old.columns[old].type, c->type) &&
		    mentions(generated->generated, c->name))
			return true;
	}
	return false;
}

/* The leader computes a generated column only after the row is written, which is too late to skip
 * a duplicate. So the file's values are written too, unless they may be outdated. */
static void leave_to_leader(struct copy_rows_rules *r, struct copy_rows_table *t,
			    const struct my_column *generated)
{
	size_t i = copy_rows_rules_find(&t->columns, generated->name);
	uint32_t old = i < t->columns.n ? my_table_column(&r->old, slice_str(t->file_columns.at[i]))
					: UINT32_MAX;

	if (old != UINT32_MAX && slice_eq(r->old.columns[old].generated, generated->generated) &&
	    keeps_values(r->old.columns[old].type, generated->type) &&
	    !has_retyped_input(r, generated))
		return;
	if (r->keeps_timestamps)
		snprintf(r->obstacle, sizeof r->obstacle,
			 "the new or changed expression %.*s when rows with ON UPDATE timestamps "
			 "are overwritten",
			 SHOWN(generated->generated));
	texts_remove(&t->columns, i);
	texts_remove(&t->file_columns, i);
	texts_remove(&t->added, copy_rows_rules_find(&t->added, generated->name));
}

int copy_rows_rules_new(struct copy_rows_rules **ret_rules, const struct copy_rows_options *o,
			struct copy_rows_table *t, const char *old_sql, const char *new_sql,
			struct err *e)
{
	struct copy_rows_rules *r = calloc(1, sizeof *r);

	if (!r)
		return err_set(e, ERR_NOMEM, "no memory for a table's definition");
	int rc = read_table(r, old_sql, &r->old, e);
	if (!rc)
		rc = read_table(r, new_sql, &r->now, e);
	if (rc) {
		copy_rows_rules_free(r);
		return rc;
	}
	for (uint32_t i = 0; o->overwrite && !o->run_triggers && i < r->now.columns_n; i++)
		r->keeps_timestamps |= !r->now.legacy && r->now.columns[i].flags & MY_NOW_ON_UPDATE;
	for (uint32_t i = 0; i < r->now.checks_n; i++) {
		const struct my_check *c = &r->now.checks[i];
		if (!c->ignored)
			examine_check(r, new_sql, c->name, c->expression);
	}
	for (uint32_t i = 0; i < r->now.columns_n; i++) {
		const struct my_column *c = &r->now.columns[i];
		examine_check(r, new_sql, c->name, c->check);
		if (c->generated.n)
			leave_to_leader(r, t, c);
	}
	*ret_rules = r;
	return 0;
}

void copy_rows_rules_lack_default(struct copy_rows_rules *r, struct slice column)
{
	snprintf(r->lacking, sizeof r->lacking,
		 "only MySQL's dialect can evaluate the default of the new column %.*s",
		 SHOWN(column));
}

void copy_rows_rules_lack_generated(struct copy_rows_rules *r, struct slice column)
{
	snprintf(r->lacking, sizeof r->lacking,
		 "the new column %.*s was generated, and no longer has its expression",
		 SHOWN(column));
}

void copy_rows_rules_check_defaults(const struct copy_rows_table *t,
				    const struct texts *without_default)
{
	struct copy_rows_rules *r = t->rules;

	for (uint32_t i = 0; i < r->now.columns_n; i++) {
		const struct my_column *c = &r->now.columns[i];
		if (c->flags & MY_AUTO_INCREMENT || c->generated.n ||
		    copy_rows_rules_find(&t->added, c->name) == t->added.n ||
		    copy_rows_rules_find(&t->filled, c->name) < t->filled.n ||
		    copy_rows_rules_find(without_default, c->name) == without_default->n)
			continue;
		if (c->flags & MY_DEFAULT_IS_SQL)
			copy_rows_rules_lack_default(r, c->name);
		else if (c->flags & MY_NOT_NULL)
			snprintf(r->lacking, sizeof r->lacking,
				 "the new column %.*s is NOT NULL and has no default",
				 SHOWN(c->name));
	}
}

void copy_rows_rules_free(struct copy_rows_rules *r)
{
	if (!r)
		return;
	ast_release(&r->memory);
	free(r);
}
