#include "agent/store/schema/table_needs.h"

#include "agent/store/sqlite/needs.h"
#include "agent/store/sqlite/own_sql.h"
#include "agent/store/sqlite/require.h"
#include "common/mysql/marks.h"
#include "common/sqlite/sql_reads.h"

#define WORDS(...) ((const char *const[]){__VA_ARGS__, NULL})
#define VIEWS_DEEP_MAX 32
#define NAMES_MAX 4096

/* A view's text, '' for a table or a module that acts as one, and no row for a WITH query. */
#define FIND                                                                                     \
	"SELECT iif(type = 'view', sql, '') FROM sqlite_schema WHERE type IN ('table', 'view') " \
	"AND "                                                                                   \
	"name = %Q COLLATE NOCASE UNION ALL SELECT '' FROM pragma_module_list WHERE name = %Q "  \
	"COLLATE NOCASE"

struct needs_search {
	struct connection *c;
	struct statement *st;
	struct slice sql;
	size_t at;
	char name[PRIVILEGES_TABLE_MAX]; /* take_name() */
	struct slice view, definers;	 /* as in struct permission */
	unsigned depth, names_n;
	int code;
	struct err *e;
};

/* `table` "": on the namespace. PRIVILEGES_ALL stands for any privilege. */
static void need(struct needs_search *f, const char *table, uint32_t privileges)
{
	permission_put(
		&f->st->permissions,
		&(struct permission){.privileges = privileges,
				     .flags = privileges == PRIVILEGES_ALL ? PERMISSION_ANY : 0u,
				     .object = slice_str(table),
				     .view = f->view,
				     .definers = f->definers});
}

/* --- reads --- */

static void read_all(struct needs_search *f, struct slice sql);

static void read_view(struct needs_search *f, const char *name, struct slice sql)
{
	struct slice view = f->view, outer = f->definers;
	struct slice definer = marks_runs_as(sql);
	struct buf definers;

	buf_init(&definers, PERMISSIONS_BYTES_MAX);
	if (definer.n) {
		permission_put_definers(&definers, definer, outer);
		f->definers = buf_slice(&definers);
	}
	f->st->permissions.failed |= !buf_ok(&definers);
	f->view = view.n ? view : slice_str(name);
	f->depth++;
	read_all(f, sql);
	f->depth--;
	f->view = view;
	f->definers = outer;
	buf_done(&definers);
}

static void read_table(struct needs_search *f, const char *name)
{
	char *sql = NULL;

	if (++f->names_n > NAMES_MAX || f->depth > VIEWS_DEEP_MAX)
		f->code = err_set(f->e, ERR_LIMIT, "the statement uses too many tables and views");
	if (f->code || (f->code = own_sql_string(f->c, &sql, f->e, FIND, name, name)))
		return;
	if (!needs_select(name))
		need(f, "", PRIVILEGES_ALL);
	else if (sql || !name[0] || slice_begins_nocase(slice_str(name), "sqlite_") ||
		 slice_begins_nocase(slice_str(name), "pragma_"))
		need(f, name, PRIVILEGE_SELECT);
	if (sql && sql[0])
		read_view(f, name, slice_str(sql));
	sqlite3_free(sql);
}

static void read_all(struct needs_search *f, struct slice sql)
{
	for (struct sql_reads r = {.sql = sql}; !f->code && sql_reads_next(&r);)
		read_table(f, r.name);
}

/* --- statements --- */

static bool take(struct needs_search *f, const char *pattern)
{
	return token_take(f->sql, &f->at, pattern);
}

/* "" if it is too long to have a grant. */
static const char *take_name(struct needs_search *f)
{
	if (!take(f, "IF NOT EXISTS"))
		take(f, "IF EXISTS");
	take(f, "_ .");
	if (!token_name(token_next(f->sql, &f->at), true, f->name, sizeof f->name))
		f->name[0] = 0;
	return f->name;
}

static bool find_in_change(struct needs_search *f)
{
	while (!token_is_any(token_peek(f->sql, f->at), WORDS("INSERT", "UPDATE", "DELETE")) &&
	       !token_follows(f->sql, f->at, "REPLACE INTO"))
		if (token_next(f->sql, &f->at).kind == TOKEN_END)
			return false;
	uint32_t needs = needs_of_target(slice_from(f->sql, f->at));
	read_all(f, slice_of(f->sql.p, f->at)); /* WITH */
	token_next(f->sql, &f->at);
	take(f, "OR _");
	if (!take(f, "INTO"))
		take(f, "FROM");
	need(f, take_name(f), needs);
	if (needs & PRIVILEGE_SELECT)
		read_table(f, f->name);
	return true;
}

static void need_on_table_of(struct needs_search *f, const char *type, uint32_t privileges)
{
	char *table = NULL;

	f->code = own_sql_string(
		f->c, &table, f->e,
		"SELECT tbl_name FROM sqlite_schema WHERE type = %Q AND name = %Q COLLATE NOCASE",
		type, take_name(f));
	need(f, table && f->name[0] ? table : "", privileges);
	sqlite3_free(table);
}

static bool find_in_definition(struct needs_search *f)
{
	uint32_t needs = f->st->needs;

	if (token_occurs(f->sql, "REFERENCES"))
		return false;
	if (take(f, "CREATE TABLE") || take(f, "CREATE VIEW")) {
		need(f, take_name(f), needs & ~(uint32_t)PRIVILEGE_SELECT);
	} else if (take(f, "ALTER TABLE")) {
		need(f, take_name(f), needs & (PRIVILEGE_ALTER | PRIVILEGE_DROP));
		if (take(f, "RENAME TO"))
			need(f, take_name(f), PRIVILEGE_CREATE | PRIVILEGE_INSERT);
	} else if (take(f, "DROP INDEX")) {
		need_on_table_of(f, "index", needs);
	} else if (take(f, "DROP TRIGGER")) {
		need_on_table_of(f, "trigger", needs);
	} else if (take(f, "DROP") ? take(f, "_")
				   : take(f, "ANALYZE") || (needs == PRIVILEGE_INDEX &&
							    token_seek(f->sql, &f->at, "ON"))) {
		need(f, take_name(f), needs);
	} else {
		return false;
	}
	return true;
}

/* Finds all but the reads from f->at on. false: the needs cannot be attributed to tables. */
static bool find_in_statement(struct needs_search *f)
{
	while (take(f, ";"))
		;
	struct token verb = token_peek(f->sql, f->at);
	if (f->st->needs == PRIVILEGES_OF_SQL)
		return false;
	if (f->st->kind >= STATEMENT_DEFER)
		return true;
	if (token_is_any(verb, WORDS("SELECT", "VALUES", "WITH", "INSERT", "REPLACE", "UPDATE",
				     "DELETE")))
		return f->st->kind == STATEMENT_READ || find_in_change(f);
	if (!take(f, "PRAGMA"))
		return !token_is_word(verb, "EXPLAIN") && find_in_definition(f);
	if (!token_is_any(token_next(f->sql, &f->at),
			  WORDS("table_info", "table_xinfo", "index_list", "foreign_key_list")) ||
	    !take(f, "("))
		return false;
	need(f, take_name(f), PRIVILEGES_ALL);
	return true;
}

/* A reader keeps its statements when the schema changes. */
static int update(struct connection *c, struct statement *st, struct err *e)
{
	struct needs_search f = {.c = c, .st = st, .sql = slice_str(sqlite3_sql(st->stmt)), .e = e};
	int64_t version;

	f.code = own_sql_schema_version(c, &version, e);
	if (f.code || (version && version == st->permissions_version))
		return f.code;
	buf_done(&st->permissions);
	buf_init(&st->permissions, PERMISSIONS_BYTES_MAX);
	if (find_in_statement(&f))
		read_all(&f, slice_from(f.sql, f.at));
	else
		need(&f, "", st->needs ? st->needs : PRIVILEGES_ALL);
	if (!f.code && !buf_ok(&st->permissions))
		f.code = err_set(e, ERR_NOMEM, "no memory to check the statement's privileges");
	st->permissions_version = f.code ? 0 : version;
	return f.code;
}

/* Routines are stored as views. Replacing one would give its author the privileges of its callers.
 */
static uint32_t needs_for_routine(const struct statement *st)
{
	struct needs_search f = {.sql = slice_str(sqlite3_sql(st->stmt))};

	while (take(&f, ";"))
		;
	bool drops = take(&f, "DROP VIEW");
	if (!drops && !take(&f, "CREATE VIEW"))
		return 0;
	struct slice name = slice_str(take_name(&f));
	if (slice_begins_nocase(name, "EVENT "))
		return PRIVILEGE_EVENT;
	if (!slice_begins_nocase(name, "PROCEDURE ") && !slice_begins_nocase(name, "FUNCTION "))
		return 0;
	return drops ? PRIVILEGE_ALTER_ROUTINE : PRIVILEGE_CREATE_ROUTINE;
}

int table_needs_check(struct connection *c, struct statement *st, const struct store_request *r,
		      struct err *e)
{
	if (st->kind == STATEMENT_SCHEMA && needs_refuse(needs_for_routine(st), r->sql->lacks, e))
		return e->code;
	if (!r->sql->denied)
		return 0;
	int code = needs_check(st, r->sql->denied, e);
	if (code ? !r->sql->table_grants.n : PRIVILEGES_WRITER & ~r->sql->lacks)
		return code;
	code = update(c, st, e);
	return code ? code : require_check(r, buf_slice(&st->permissions), e);
}
