#include "agent/store/merge/policy.h"

#include "agent/store/sqlite/own_sql.h"
#include "common/proto/merge.h"

#include <stdio.h>
#include <strings.h>

#define NAME_BYTES_MAX 512

static const char *const names[POLICIES] = {
	[POLICY_LAST_WRITER] = "LAST_WRITER_WINS",
	[POLICY_ADD] = "ADD",
	[POLICY_REJECT] = "REJECT",
};

/* POLICIES: there is none of this name. */
static enum policy policy_named(struct slice name)
{
	enum policy p = 0;

	while (p < POLICIES && (strlen(names[p]) != name.n ||
				strncasecmp(names[p], (const char *)name.p, name.n) != 0))
		p++;
	return p;
}

static void inherit(struct target *s, enum policy policy)
{
	s->policy = policy;
	for (struct target_column *c = s->columns; c < s->columns + s->columns_n; c++) {
		c->policy = policy != POLICY_ADD || c->countable ? policy : POLICY_LAST_WRITER;
		c->inherits = true;
	}
}

int policies_load(struct namespace *ns, struct target *s, struct err *e)
{
	const char *owner = strchr(s->name, '@');
	size_t length = owner ? (size_t)(owner + 1 - s->name) : strlen(s->name);
	sqlite3_stmt *stmt = NULL;

	inherit(s, POLICY_LAST_WRITER);
	if (!merge_tables_have(ns, MERGE_POLICIES))
		return 0;
	int code = merge_sql_rows(ns, MERGE_POLICIES_GET, slice_of(s->name, length), &stmt, e);
	while (code >= 0 && (code = own_sql_step(&ns->connection, stmt, e)) == 1) {
		struct value column = value_of_column(stmt, 0), name = value_of_column(stmt, 1);
		if (column.type != VALUE_TEXT || name.type != VALUE_TEXT)
			continue;
		enum policy policy =
			policy_named(name.s) < POLICIES ? policy_named(name.s) : POLICY_REJECT;
		/* A user may have renamed the column in their own table. */
		struct schema_walk w =
			schema_log_after(&s->all->log, slice_str(s->name), owner ? 0 : UINT64_MAX);
		struct slice own = column.s;
		if (target_column(s, own) < 0)
			schema_walk_finish(&w, &own);
		int at = target_column(s, own);
		if (column.s.n == 0) {
			inherit(s, policy);
		} else if (at >= 0) {
			s->columns[at].policy = policy;
			s->columns[at].inherits = false;
		}
	}
	sqlite3_reset(stmt);
	return code;
}

/* A shared table, or else the definition of a per-user table. */
static int find_table(struct targets *all, struct slice table, struct target **ret_target,
		      struct err *e)
{
	char definition[NAME_BYTES_MAX + 1];
	int code = targets_find(all, table, ret_target, e);

	snprintf(definition, sizeof definition, "%.*s@", (int)table.n, (const char *)table.p);
	if (!code && !*ret_target)
		code = targets_find(all, slice_str(definition), ret_target, e);
	if (code)
		return code;
	if (!*ret_target)
		return err_set(e, ERR_SQL, "there is no table %.*s", (int)table.n,
			       (const char *)table.p);
	const char *owner = strchr((*ret_target)->name, '@');
	if (owner && owner[1])
		return err_set(e, ERR_SQL,
			       "a policy applies to all users of a per-user table; omit the @");
	return target_admit(*ret_target, ROW_UPDATE, e);
}

static int check_policy(const struct target *s, const struct target_column *c, enum policy policy,
			struct err *e)
{
	bool countable = c && c->countable;

	if (policy == POLICIES)
		return err_set(e, ERR_SQL,
			       "CONFLICTS must be 'LAST_WRITER_WINS', 'ADD' or 'REJECT'");
	if (c && c->derived)
		return err_set(e, ERR_SQL, "column %s is computed, and never conflicts", c->name);
	for (uint32_t i = 0; !c && i < s->columns_n; i++)
		countable |= s->columns[i].countable;
	if (policy == POLICY_ADD && !countable)
		return err_set(
			e, ERR_SQL,
			"'ADD' needs a numeric column that is in neither the primary key nor "
			"a foreign key; %s %s %s",
			c ? "column" : "table", c ? c->name : s->name,
			c ? "is not one" : "has none");
	return 0;
}

int policy_set(struct targets *all, struct slice table, struct slice column, struct slice policy,
	       struct err *e)
{
	struct target *s;
	int code = find_table(all, table, &s, e);

	if (code)
		return code;
	int at = target_column(s, column);
	if (column.n && at < 0)
		return err_set(e, ERR_SQL, "table %.*s has no column %.*s", (int)table.n,
			       (const char *)table.p, (int)column.n, (const char *)column.p);
	const struct target_column *c = column.n ? &s->columns[at] : NULL;
	if (policy.n && (code = check_policy(s, c, policy_named(policy), e)))
		return code;

	const struct value params[] = {
		value_text(slice_str(s->name)), value_text(slice_str(c ? c->name : "")),
		value_text(slice_str(policy.n ? names[policy_named(policy)] : ""))};
	return merge_sql_run(all->ns, policy.n ? MERGE_POLICY_PUT : MERGE_POLICY_DELETE, params,
			     NULL, e);
}

/* A table's policies are copied, not moved: a rebuilt table may take its old name again. */
int policies_follow(struct namespace *ns, struct slice table, const struct table_change *change,
		    struct err *e)
{
	struct value params[3] = {value_text(table), value_text(change->new_name)};
	struct column_change c;
	int code = 0;

	if (!merge_tables_have(ns, MERGE_POLICIES))
		return 0;
	if (change->new_name.n &&
	    !(code = merge_sql_run(ns, MERGE_POLICIES_VACATE, params, NULL, e)))
		code = merge_sql_run(ns, MERGE_POLICIES_RENAME_TABLE, params, NULL, e);
	for (struct rd r = change->columns; !code && column_change_next(&r, &c);) {
		params[1] = value_text(c.from);
		params[2] = value_text(c.to);
		if (c.from.n && !slice_eq(c.from, c.to))
			code = merge_sql_run(
				ns, c.to.n ? MERGE_POLICIES_RENAME_COLUMN : MERGE_POLICY_DELETE,
				params, NULL, e);
	}
	return code ? code : merge_sql_run(ns, MERGE_POLICIES_UNMARK, params, NULL, e);
}

int policies_expire(struct namespace *ns, struct err *e)
{
	return merge_tables_have(ns, MERGE_POLICIES)
		       ? merge_sql_run(ns, MERGE_POLICIES_EXPIRE, NULL, NULL, e)
		       : 0;
}
