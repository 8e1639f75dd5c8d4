#include "agent/store/run/read_only.h"

#include "agent/store/run/statistics.h"
#include "common/mysql/temporary.h"
#include "common/proto/own_tables.h"
#include "common/proto/privileges.h"
#include "common/sql_token.h"

int read_only_refuse(struct slice namespace, struct err *e)
{
	struct slice name = namespace.n ? namespace : slice_str("main");

	return err_because(
		e, ERR_REFUSED, REASON_ACCESS, NULL,
		"database '%.*s' is read-only, as before an import's cutover or after an export's; "
		"outside of a migration, run ALTER NAMESPACE %.*s WITH (ACCESS = 'READ_WRITE')",
		(int)name.n, (const char *)name.p, (int)name.n, (const char *)name.p);
}

static int refuse_migration_table(struct err *e)
{
	return err_set(e, ERR_AUTH,
		       "only an admin may change the tables named " MIGRATION_TABLE
		       "*, which belong to 'drover import'");
}

static bool names_migration_table(struct slice sql)
{
	struct token t;

	for (size_t at = 0; (t = token_next(sql, &at)).kind != TOKEN_END;)
		if (own_table_is(slice_from(t.text, t.kind != TOKEN_WORD), OWN_MIGRATION))
			return true;
	return false;
}

/* LOCK TABLES … WRITE, as agent/store/schema/held.h stores it. */
static bool locks_for_writing(struct slice sql)
{
	return temporary_locks(sql) && slice_has(sql, ",`w ");
}

int read_only_check_schema(const struct store_request *r, struct slice sql, struct err *e)
{
	bool defines = r->sql->flags & SQL_DEFINE;

	if (r->read_only && (!defines || !temporary_is_defined(sql) || locks_for_writing(sql)))
		return read_only_refuse(r->sql->namespace, e);
	if (r->sql->lacks & PRIVILEGE_AS_ADMIN && !temporary_locks(sql) &&
	    names_migration_table(sql))
		return refuse_migration_table(e);
	return 0;
}

int read_only_check(const struct store_request *r, const struct statement *st, struct err *e)
{
	const struct sql_request *q = r->sql;

	/* Its locks would hold up the import. */
	if (st->kind == STATEMENT_READ)
		return r->read_only && q->flags & SQL_LOCK ? read_only_refuse(q->namespace, e) : 0;
	if (st->kind > STATEMENT_SETTING ||
	    (st->kind == STATEMENT_SCHEMA && statistics_is_analyze(st)))
		return 0;
	if (st->kind != STATEMENT_WRITE || st->idle || q->flags & SQL_DEFINE)
		return read_only_check_schema(r, slice_str(sqlite3_sql(st->stmt)), e);
	if (r->read_only && st->writes_permanent)
		return read_only_refuse(q->namespace, e);
	return st->writes_migration && q->lacks & PRIVILEGE_AS_ADMIN ? refuse_migration_table(e)
								     : 0;
}
