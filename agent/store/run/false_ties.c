#include "agent/store/run/false_ties.h"

#include "agent/store/footprint/footprint.h"
#include "agent/store/sqlite/own_sql.h"
#include "common/proto/wire.h"

#include <string.h>

#define TIES_BYTES_MAX (1u << 20)
#define COLLATED_UNIQUE_COLUMNS                                                                \
	"SELECT DISTINCT t.name, x.name FROM sqlite_schema t, pragma_index_list(t.name) l, "   \
	"pragma_index_xinfo(l.name) x WHERE t.type = 'table' AND l.\"unique\" AND x.name NOT " \
	"NULL AND upper(x.coll) NOT IN ('BINARY', 'NOCASE', 'RTRIM')"

static thread_local bool watching;
static thread_local struct buf ties; /* one string per false tie, as wire_bytes() */

static bool differ_beyond_case(const char *a, const char *b, int n)
{
	for (int i = 0; i < n; i++)
		if (sqlite3_strnicmp(a + i, b + i, 1))
			return true;
	return false;
}

static int nocase(void *ctx, int a_n, const void *a, int b_n, const void *b)
{
	int n = a_n < b_n ? a_n : b_n, order = n ? sqlite3_strnicmp(a, b, n) : 0;

	(void)ctx;
	if (order || a_n != b_n)
		return order ? order : a_n - b_n;
	if (watching && n && memchr(a, 0, (size_t)n) && differ_beyond_case(a, b, n))
		wire_bytes(&ties, slice_of(a, (size_t)n));
	return 0;
}

int false_ties_register(struct connection *c, struct err *e)
{
	int rc = sqlite3_create_collation(c->db, "NOCASE", SQLITE_UTF8, NULL, nocase);

	return rc == SQLITE_OK ? 0 : connection_error(c, e);
}

void false_ties_begin(void)
{
	buf_init(&ties, TIES_BYTES_MAX);
	watching = true;
}

static int check_column(struct connection *c, const char *table, const char *column, struct err *e)
{
	sqlite3_stmt *stmt = NULL;
	int code = own_sql_prepare(c, &stmt, e, "SELECT 1 FROM \"%w\" WHERE \"%w\" = ?1", table,
				   column);
	int rc = buf_ok(&ties) ? SQLITE_DONE : SQLITE_ROW;

	for (struct rd r = rd_of(buf_slice(&ties)); !code && rc == SQLITE_DONE && rd_left(&r);) {
		struct value v = value_text(rd_bytes(&r));
		sqlite3_reset(stmt);
		connection_bind(stmt, 1, &v);
		rc = sqlite3_step(stmt);
	}
	if (!code && rc == SQLITE_ROW)
		code = err_set(e, ERR_UNSUPPORTED,
			       "a unique key that ignores case cannot hold strings that differ "
			       "only after a zero byte; give %s.%s a binary collation or type",
			       table, column);
	else if (!code && rc != SQLITE_DONE)
		code = connection_error(c, e);
	sqlite3_finalize(stmt);
	return code;
}

static int check_keys(struct connection *c, const struct statement *st, struct err *e)
{
	sqlite3_stmt *columns = NULL;
	bool internal = c->internal;
	int code = connection_prepare(c, COLLATED_UNIQUE_COLUMNS, &columns, e);

	c->internal = true;
	while (own_sql_next(c, columns, &code, e)) {
		const char *table = (const char *)sqlite3_column_text(columns, 0);
		if (table && statement_tables_include(&st->changes, 0, table_hash(table)))
			code = check_column(c, table, (const char *)sqlite3_column_text(columns, 1),
					    e);
	}
	sqlite3_finalize(columns);
	c->internal = internal;
	return code;
}

static int check_write(struct run *run, struct statement *st, bool failed, struct err *e)
{
	if (failed)
		return run->refusal == SQLITE_CONSTRAINT_UNIQUE ||
				       run->refusal == SQLITE_CONSTRAINT_PRIMARYKEY
			       ? check_keys(run->c, st, e)
			       : 0;
	int code = footprint_of(&run->ns->schema, st, &run->descriptor, e);
	if (code)
		return code;
	const struct footprint *f = st->footprint;
	bool resolves = st->replaces || f->ignores || f->upserts || f->trigger_tables.n;
	return resolves ? check_keys(run->c, st, e) : 0;
}

int false_ties_end(struct run *run, struct statement *st, int code, struct err *e)
{
	watching = false;
	if (!ties.len && buf_ok(&ties))
		return code;
	int refusal = !code || code == ERR_SQL ? check_write(run, st, code, e) : 0;
	buf_done(&ties);
	return refusal ? refusal : code;
}
