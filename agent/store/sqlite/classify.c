#include "agent/store/sqlite/classify.h"

#include "agent/store/base/table_hash.h"
#include "agent/store/sqlite/connection.h"
#include "agent/store/sqlite/needs.h"
#include "common/mysql/temporary.h"
#include "common/proto/own_tables.h"
#include "common/sql_token.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

bool classify_reserved(const char *name)
{
	return name && own_table_is(slice_str(name), OWN_DROVER) && !temporary_is(slice_str(name));
}

void classify_init(struct classify *k)
{
	*k = (struct classify){.transaction = -1};
}

void classify_done(struct classify *k)
{
	free(k->object);
	free(k->inserts);
	k->object = k->inserts = NULL;
}

static int deny(struct connection *c, int code, const char *fmt, ...)
	__attribute__((format(printf, 3, 4)));

static int deny(struct connection *c, int code, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(c->refusal, sizeof c->refusal, fmt, ap);
	va_end(ap);
	c->refusal_code = code;
	return SQLITE_DENY;
}

static int deny_reserved(struct connection *c, const char *name)
{
	return deny(c, ERR_REFUSED, "%s: names that start with drover_ are reserved", name);
}

static int deny_temp(struct connection *c)
{
	return deny(c, ERR_UNSUPPORTED,
		    "TEMP tables, views, indexes and triggers are not supported: they would exist "
		    "on one node only");
}

static bool one_of(const char *name, const char *const *list)
{
	for (; *list; list++)
		if (strcasecmp(name, *list) == 0)
			return true;
	return false;
}

static void note_object(struct classify *k, const char *name)
{
	if (!k->object && name)
		k->object = strdup(name);
}

static int authorize_pragma(struct connection *c, const char *name, const char *argument)
{
	/* Pragmas that only query, with or without an argument. */
	static const char *const asking[] = {"table_info",
					     "table_xinfo",
					     "table_list",
					     "index_list",
					     "index_info",
					     "index_xinfo",
					     "collation_list",
					     "function_list",
					     "module_list",
					     "pragma_list",
					     "compile_options",
					     "database_list",
					     "foreign_key_list",
					     "foreign_key_check",
					     "integrity_check",
					     "quick_check",
					     NULL};
	/* Pragmas that only query without an argument; with one they would change settings that
	 * drover controls. */
	static const char *const settings[] = {
		"schema_version", "encoding",	  "page_count",	  "page_size",
		"freelist_count", "data_version", "foreign_keys", "recursive_triggers",
		"journal_mode",	  "synchronous",  "auto_vacuum",  "cache_size",
		"max_page_count", "query_only",	  "busy_timeout", NULL};
	static const char *const stored[] = {"user_version", "application_id", NULL};

	if (c->collect && strcasestr(name, "_check"))
		c->collect->reads_rows = true;
	if (one_of(name, asking))
		return SQLITE_OK;
	if (one_of(name, stored)) {
		if (argument && c->collect)
			c->collect->setting = true;
		return SQLITE_OK;
	}
	if (strcasecmp(name, "defer_foreign_keys") == 0) {
		if (argument && c->collect) {
			c->collect->defer = true;
			note_object(c->collect, argument);
		}
		return SQLITE_OK;
	}
	if (one_of(name, settings) && !argument)
		return SQLITE_OK;
	return deny(c, ERR_UNSUPPORTED, "PRAGMA %s%s is not supported: drover manages it", name,
		    argument ? " with a value" : "");
}

static int authorize_vtable(struct connection *c, const char *name, const char *module)
{
	static const char *const offered[] = {"fts3",	   "fts4",  "fts5",	 "fts3tokenize",
					      "fts4aux",   "rtree", "rtree_i32", "geopoly",
					      "fts5vocab", NULL};

	if (!one_of(module, offered))
		return deny(c, ERR_UNSUPPORTED, "virtual table module %s is not supported (%s)",
			    module, name);
	return SQLITE_OK;
}

static int authorize_schema(struct connection *c, int action, const char *a, const char *b)
{
	struct classify *k = c->collect;

	if (classify_reserved(a))
		return deny_reserved(c, a);
	if (action != SQLITE_CREATE_VTABLE && action != SQLITE_DROP_VTABLE && classify_reserved(b))
		return deny_reserved(c, b);
	if (action == SQLITE_CREATE_VTABLE && authorize_vtable(c, a, b) != SQLITE_OK)
		return SQLITE_DENY;
	if (!k)
		return SQLITE_OK;
	k->schema = true;
	/* For indexes, triggers and ALTER TABLE, the second argument is the table. Nobody uses a
	 * new table, and CREATE TABLE IF NOT EXISTS must not wait for those who use an old one. */
	if (action != SQLITE_ANALYZE && action != SQLITE_REINDEX && action != SQLITE_CREATE_TABLE)
		statement_tables_add(&k->changes,
				     table_hash(b && action != SQLITE_CREATE_VTABLE &&
								action != SQLITE_DROP_VTABLE
							? b
							: a));
	switch (action) {
	case SQLITE_CREATE_TABLE:
		/* Creating the first AUTOINCREMENT table also creates sqlite_sequence. */
		if (!own_table_is(slice_str(a), OWN_SQLITE)) {
			k->create_table = true;
			note_object(k, a);
		}
		break;
	case SQLITE_ALTER_TABLE:
		k->alter = true;
		note_object(k, b);
		break;
	case SQLITE_DROP_TABLE:
		k->drop_table = true;
		note_object(k, a);
		break;
	case SQLITE_ANALYZE:
	case SQLITE_REINDEX:
		k->always = true;
		break;
	default:
		break;
	}
	return SQLITE_OK;
}

/* If a statement only inserts into one table and does not read it, records that table. */
static void note_insert(struct classify *k, int action, const char *table, const char *within)
{
	bool again = k->inserts && strcasecmp(k->inserts, table) == 0;

	if (action == SQLITE_INSERT && !k->inserts && !within)
		k->inserts = strdup(table);
	else if (action != SQLITE_READ || again)
		k->more = true;
}

static int authorize_row(struct connection *c, int action, const char *table, const char *within)
{
	struct classify *k = c->collect;

	if (classify_reserved(table))
		return deny_reserved(c, table);
	if (!k)
		return SQLITE_OK;
	note_insert(k, action, table, within);
	k->writes_permanent |= !temporary_is(slice_str(table));
	k->writes_migration |= own_table_is(slice_str(table), OWN_MIGRATION);
	statement_tables_add(&k->changes, table_hash(table));
	if (strncasecmp(table, "sqlite_stat", 11) == 0) {
		k->stats = true;
	} else if (strcasecmp(table, "sqlite_sequence") == 0) {
		k->sequence = true;
		/* MySQL's triggers insert and delete rows there for their own use. */
		k->sets_counters |= !within || action == SQLITE_UPDATE;
		k->counters = STATEMENT_TABLES_ALL;
	} else if (action == SQLITE_INSERT && c->schema && c->autoincrements(c->schema, table)) {
		k->sequence = k->numbers = true;
		statement_tables_add(&k->counters, table_hash(table));
	}
	return SQLITE_OK;
}

static int authorize_transaction(struct connection *c, const char *what)
{
	if (c->collect)
		c->collect->transaction = strcmp(what, "BEGIN") == 0	? STATEMENT_BEGIN
					  : strcmp(what, "COMMIT") == 0 ? STATEMENT_COMMIT
									: STATEMENT_ROLLBACK;
	return SQLITE_OK;
}

static int authorize_savepoint(struct connection *c, const char *what, const char *name)
{
	struct classify *k = c->collect;

	if (classify_reserved(name))
		return deny_reserved(c, name);
	if (k) {
		k->transaction = strcmp(what, "BEGIN") == 0	? STATEMENT_SAVEPOINT
				 : strcmp(what, "RELEASE") == 0 ? STATEMENT_RELEASE
								: STATEMENT_ROLLBACK_TO;
		note_object(k, name);
	}
	return SQLITE_OK;
}

static int authorize_rest(struct connection *c, int action)
{
	switch (action) {
	case SQLITE_CREATE_TEMP_TABLE:
	case SQLITE_CREATE_TEMP_INDEX:
	case SQLITE_CREATE_TEMP_VIEW:
	case SQLITE_CREATE_TEMP_TRIGGER:
	case SQLITE_DROP_TEMP_TABLE:
	case SQLITE_DROP_TEMP_INDEX:
	case SQLITE_DROP_TEMP_VIEW:
	case SQLITE_DROP_TEMP_TRIGGER:
		return deny_temp(c);
	case SQLITE_ATTACH:
	case SQLITE_DETACH:
		return deny(c, ERR_UNSUPPORTED,
			    "ATTACH and DETACH are not supported: use a namespace");
	default:
		return deny(c, ERR_UNSUPPORTED, "this statement is not supported");
	}
}

int classify_authorize(void *ctx, int action, const char *a, const char *b, const char *db,
		       const char *within)
{
	struct connection *c = ctx;

	/* On every node, for clients and records alike: the size of drover's own tables differs
	 * between nodes, so it must not be in the statistics. */
	if (action == SQLITE_ANALYZE && classify_reserved(a))
		return SQLITE_IGNORE;
	if (c->compiles_no_write &&
	    (action == SQLITE_INSERT || action == SQLITE_UPDATE || action == SQLITE_DELETE) &&
	    !own_table_is(slice_str(a), OWN_SQLITE))
		return SQLITE_DENY;
	if (c->internal)
		return SQLITE_OK;
	switch (action) {
	case SQLITE_SELECT:
		if (c->collect) {
			c->collect->select = true;
			c->collect->reads_rows |= within != NULL; /* of a view */
		}
		return SQLITE_OK;
	case SQLITE_READ:
		if (classify_reserved(a))
			return deny_reserved(c, a);
		if (strcasecmp(a, "sqlite_stmt") == 0)
			return deny(c, ERR_REFUSED, "sqlite_stmt shows other clients' statements");
		if (c->collect) {
			c->collect->reads_rows = c->collect->reads_rows || needs_select(a);
			note_insert(c->collect, action, a, within);
		}
		return SQLITE_OK;
	case SQLITE_RECURSIVE:
		return SQLITE_OK;
	case SQLITE_INSERT:
	case SQLITE_UPDATE:
	case SQLITE_DELETE:
		return authorize_row(c, action, a, within);
	case SQLITE_FUNCTION:
		if (strcasecmp(b, "load_extension") == 0 || strcasecmp(b, "fts3_tokenizer") == 0 ||
		    (!within && strcasecmp(b, CLASSIFY_FIRES) == 0))
			return deny(c, ERR_UNSUPPORTED, "%s() is not supported", b);
		if (c->collect &&
		    (strcasecmp(b, "my_trigger") == 0 || strcasecmp(b, "my_call") == 0)) {
			c->collect->more = true;
			c->collect->calls |= !within;
		}
		return SQLITE_OK;
	case SQLITE_PRAGMA:
		return authorize_pragma(c, a, b);
	case SQLITE_TRANSACTION:
		return authorize_transaction(c, a);
	case SQLITE_SAVEPOINT:
		return authorize_savepoint(c, a, b);
	case SQLITE_CREATE_TABLE:
	case SQLITE_CREATE_INDEX:
	case SQLITE_CREATE_VIEW:
	case SQLITE_CREATE_TRIGGER:
	case SQLITE_CREATE_VTABLE:
	case SQLITE_DROP_TABLE:
	case SQLITE_DROP_INDEX:
	case SQLITE_DROP_VIEW:
	case SQLITE_DROP_TRIGGER:
	case SQLITE_DROP_VTABLE:
	case SQLITE_ALTER_TABLE:
	case SQLITE_REINDEX:
	case SQLITE_ANALYZE:
		/* CREATE TABLE temp.x is not reported as CREATE_TEMP_TABLE. For ALTER the database
		 * is the first argument. */
		if (strcasecmp(action == SQLITE_ALTER_TABLE ? a : db ? db : "main", "temp") == 0)
			return deny_temp(c);
		return authorize_schema(c, action, a, b);
	default:
		return authorize_rest(c, action);
	}
}

bool classify_is_vacuum(const char *text, size_t n)
{
	size_t at = 0;
	struct token t;

	do
		t = token_next(slice_of(text, n), &at);
	while (t.kind != TOKEN_END && t.kind != TOKEN_WORD);
	return token_is_word(t, "VACUUM");
}

/* SQLite calls DROP TRIGGER IF EXISTS and the like read-only if there is nothing to do. But that
 * may only be so in a reader's outdated schema, or on a node that is behind. */
static bool may_define(const char *text, size_t n)
{
	static const char *const verbs[] = {"create", "drop", "reindex", NULL};
	size_t at = 0;
	struct token t;

	do
		t = token_next(slice_of(text, n), &at);
	while (token_is_char(t, ';'));
	return token_is_any(t, verbs);
}

static int check_keywords(struct statement *st, const char *text, size_t n, struct err *e)
{
	size_t at = 0;
	struct slice sql = slice_of(text, n);
	struct token w;

	while ((w = token_next(sql, &at)).kind != TOKEN_END) {
		if (w.text.p[0] == '#') /* #name is a parameter */
			token_next(sql, &at);
		if (w.kind != TOKEN_WORD)
			continue;
		if (token_is_word(w, "ROLLBACK"))
			return err_set(e, ERR_UNSUPPORTED,
				       "OR ROLLBACK, ON CONFLICT ROLLBACK and RAISE(ROLLBACK) are "
				       "not supported: use ABORT, which fails the request (a name "
				       "spelled rollback needs quotes)");
		if (token_is_word(w, "FAIL"))
			st->keeps = true;
		st->replaces |= token_is_word(w, "REPLACE");
	}
	return 0;
}

int classify_statement(struct classify *k, struct statement *st, const char *text, size_t n,
		       struct err *e)
{
	st->params_n = (uint32_t)sqlite3_bind_parameter_count(st->stmt);
	st->columns_n = (uint32_t)sqlite3_column_count(st->stmt);
	st->changes = k->changes;
	st->reads_rows = k->reads_rows;
	st->calls = k->calls;
	if (sqlite3_stmt_isexplain(st->stmt)) {
		st->kind = STATEMENT_READ;
		return 0;
	}
	if (k->transaction >= 0) {
		st->kind = (enum statement_kind)k->transaction;
	} else if (k->schema || token_follows(slice_of(text, n), 0, "ANALYZE")) {
		st->kind = STATEMENT_SCHEMA;
		st->select = k->create_table && k->select;
		st->drop = k->drop_table;
		st->alter = k->alter;
		st->always = k->always;
	} else if (k->setting) {
		st->kind = STATEMENT_SETTING;
	} else if (k->defer) {
		st->kind = STATEMENT_DEFER;
	} else if (sqlite3_stmt_readonly(st->stmt) && !may_define(text, n)) {
		st->kind = STATEMENT_READ;
	} else {
		st->kind = STATEMENT_WRITE;
		st->idle = may_define(text, n);
		st->writes_permanent = k->writes_permanent;
		st->writes_migration = k->writes_migration;
		st->sequence = k->sequence;
		st->numbers = k->numbers;
		st->sets_counters = k->sets_counters;
		st->keeps = k->calls;
		st->counters = k->counters;
		st->is_insert = token_follows(slice_of(text, n), 0, "INSERT") ||
				token_follows(slice_of(text, n), 0, "REPLACE");
		st->inserts_or_ignores = token_follows(slice_of(text, n), 0, "INSERT OR IGNORE");
		st->inserts = k->inserts;
		k->inserts = NULL;
		if (!k->more && st->inserts)
			k->object = strdup(st->inserts);
		if (k->stats)
			return err_set(e, ERR_UNSUPPORTED,
				       "only ANALYZE can write to SQLite's statistics tables");
	}
	st->object = k->object;
	k->object = NULL;
	if (st->kind == STATEMENT_WRITE || st->kind == STATEMENT_SCHEMA)
		return check_keywords(st, text, n, e);
	return 0;
}
