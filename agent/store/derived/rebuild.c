#include "agent/store/derived/rebuild.h"

#include "agent/store/schema/suspend.h"
#include "agent/store/schema/text.h"
#include "agent/store/sqlite/own_sql.h"
#include "common/array.h"
#include "common/mysql/marks.h"
#include "common/sqlite/sql_derived.h"

#include <stdio.h>
#include <stdlib.h>

#define XXH_INLINE_ALL
#include <xxhash.h>

#define TEXT_BYTES_MAX (2 * SQL_REQUEST_BYTES_MAX)
#define REFUSED 1 /* an attempt's result: the rows do not fit the definition */
#define WHOLE_INDEX (SUSPEND_UNIQUE | SUSPEND_VALUES)
#define WHOLE_TABLE (SUSPEND_NOT_NULL | SUSPEND_VALUES)

#define OBJECTS                                                                             \
	"SELECT name, tbl_name, sql, type = 'table' FROM sqlite_schema WHERE rootpage > 0 " \
	"AND sql NOT NULL AND (%s) ORDER BY tbl_name COLLATE NOCASE, type DESC, name"

static const char *const scopes[] = {
	[REBUILD_EVERY] = "?1 IS NULL OR tbl_name = ?1 COLLATE NOCASE",
	[REBUILD_SUSPENDED] =
		"tbl_name COLLATE NOCASE IN (SELECT tbl_name FROM sqlite_schema WHERE sql GLOB "
		"'" SUSPENDED_VERB "*' AND (?1 IS NULL OR ?1 COLLATE NOCASE IN (name, tbl_name)))",
	[REBUILD_INDEX] = "type = 'index' AND name = ?1",
};

/* What is tried, from the least suspension on. The last one accepts any rows. */
static const unsigned index_attempts[] = {0, SUSPEND_UNIQUE, WHOLE_INDEX};
static const unsigned table_attempts[] = {
	0,
	SUSPEND_UNIQUE,
	SUSPEND_NOT_NULL,
	SUSPEND_NOT_NULL | SUSPEND_UNIQUE,
	SUSPEND_NOT_NULL | SUSPEND_JSON,
	SUSPEND_NOT_NULL | SUSPEND_JSON | SUSPEND_UNIQUE,
	WHOLE_TABLE,
};

static int no_memory(struct err *e)
{
	return err_set(e, ERR_NOMEM, "no memory to rebuild indexes");
}

static void object_done(struct rebuild_object *o)
{
	sqlite3_free(o->name);
	sqlite3_free(o->table);
	buf_done(&o->declared);
}

static int add_if_derived(struct derived_rebuild *r, sqlite3_stmt *row, struct err *e)
{
	struct slice sql = value_of_column(row, 2).s;
	struct rebuild_object o = {.name = own_sql_text(row, 0),
				   .table = own_sql_text(row, 1),
				   .is_table = sqlite3_column_int(row, 3),
				   .suspended = marks_is_suspended(sql)};

	buf_init(&o.declared, TEXT_BYTES_MAX);
	marks_put_declared(&o.declared, sql);
	bool complete = o.name && o.table && buf_ok(&o.declared);
	bool derived =
		complete &&
		(o.suspended || (o.is_table ? suspend_has_generated(sql)
					    : sql_derived_index_depends(r->c->db, o.table, sql)));
	if (!derived || !ARRAY_GROW(r->objects, r->n)) {
		object_done(&o);
		return complete && !derived ? 0 : no_memory(e);
	}
	r->objects[r->n++] = o;
	return 0;
}

int rebuild_list(struct derived_rebuild *r, struct connection *c, enum rebuild_scope scope,
		 const char *name, struct err *e)
{
	sqlite3_stmt *stmt = NULL;
	int code = own_sql_prepare(c, &stmt, e, OBJECTS, scopes[scope]);

	*r = (struct derived_rebuild){.c = c};
	if (!code)
		sqlite3_bind_text(stmt, 1, name, -1, SQLITE_STATIC);
	while (!code && (code = own_sql_step(c, stmt, e)) == 1)
		code = add_if_derived(r, stmt, e);
	sqlite3_finalize(stmt);
	return code;
}

void rebuild_done(struct derived_rebuild *r)
{
	while (r->n)
		object_done(&r->objects[--r->n]);
	free(r->objects);
	r->objects = NULL;
}

/* --- one object --- */

static int write_definition(struct connection *c, const char *name, const char *sql, struct err *e)
{
	int defensive = define_unlock_schema(c);
	int code = own_sql_run(c, e,
			       "UPDATE sqlite_schema SET sql = %Q WHERE name = %Q AND rootpage > 0 "
			       "AND sql <> %Q",
			       sql, name, sql);
	bool changed = !code && sqlite3_changes(c->db);

	if (changed)
		code = define_raise_version(c, e);
	define_lock_schema(c, defensive);
	/* Loads the new schema, which pragmas would not do. */
	return code || !changed ? code
				: connection_exec(c, "SELECT 1 FROM sqlite_schema LIMIT 1", e);
}

/* Returns N in sqlite_autoindex_TABLE_N, the primary key index of a WITHOUT ROWID table. That index
 * is the table itself, so if an edit of the definition changed N, SQLite would take another index's
 * B-tree for the table. */
static int key_number(struct connection *c, const char *table, int64_t *ret_number, struct err *e)
{
	return own_sql_int(c, ret_number, e,
			   "SELECT substr(l.name, length('sqlite_autoindex_' || t.name) + 2) FROM "
			   "pragma_table_list(%Q) t, pragma_index_list(t.name) l WHERE t.wr AND "
			   "l.origin = 'pk'",
			   table);
}

static int set_definition(struct connection *c, struct rebuild_object *o, unsigned flags,
			  struct err *e)
{
	bool moves_keys = o->is_table && (o->suspended || flags & SUSPEND_UNIQUE);
	int64_t key_before = 0, key_after = 0;
	struct buf sql;

	buf_init(&sql, TEXT_BYTES_MAX);
	(o->is_table ? suspend_table : suspend_index)(&sql, buf_slice(&o->declared), flags);
	const char *text = buf_str(&sql);
	int code = buf_ok(&sql) ? 0 : no_memory(e);
	if (!code && moves_keys)
		code = key_number(c, o->name, &key_before, e);
	if (!code)
		code = write_definition(c, o->name, text, e);
	if (!code && moves_keys)
		code = key_number(c, o->name, &key_after, e);
	if (!code && key_before != key_after)
		code = err_set(e, ERR_SQL, "its UNIQUE constraint cannot be suspended");
	if (!code)
		o->suspended = marks_is_suspended(buf_slice(&sql));
	buf_done(&sql);
	return code;
}

/* Runs the statements that `query` returns as one text, if any. */
static int run_result(struct connection *c, const char *query, const char *table, struct err *e)
{
	char *sql = NULL;
	int code = own_sql_string(c, &sql, e, query, table);

	if (!code && sql)
		code = connection_exec(c, sql, e);
	sqlite3_free(sql);
	return code;
}

#define REINDEX_CONSTRAINTS                                                                  \
	"SELECT group_concat(printf('REINDEX main.\"%%w\"', name), ';') FROM sqlite_schema " \
	"WHERE tbl_name = %Q AND type = 'index' AND sql IS NULL"
/* Setting any column computes all generated ones. The cheapest is one that no index has. */
#define UPDATE_ROWS                                                                               \
	"SELECT printf('UPDATE OR ABORT main.\"%%w\" SET \"%%w\" = \"%%w\"', t, c.name, c.name) " \
	"FROM (SELECT %Q t), pragma_table_xinfo(t) c WHERE NOT c.hidden ORDER BY c.pk, "          \
	"EXISTS(SELECT 1 FROM pragma_index_list(t) l, pragma_index_info(l.name) i WHERE i.cid = " \
	"c.cid) LIMIT 1"

/* A table's other derived indexes must be empty. */
static int fill(struct connection *c, const struct rebuild_object *o, struct err *e)
{
	if (!o->is_table)
		return own_sql_run(c, e, "REINDEX main.\"%w\"", o->name);
	/* Reindex before the UPDATE too: it may look up index entries of VIRTUAL columns. */
	int code = run_result(c, REINDEX_CONSTRAINTS, o->name, e);
	if (!code)
		code = run_result(c, UPDATE_ROWS, o->name, e);
	return code ? code : run_result(c, REINDEX_CONSTRAINTS, o->name, e);
}

/* Returns 0, REFUSED after undoing the attempt, or an error. */
static int attempt(struct connection *c, struct rebuild_object *o, unsigned flags, struct err *e)
{
	bool suspended = o->suspended;
	int code = connection_exec(c, "SAVEPOINT drover_rebuild", e);

	if (code)
		return code;
	code = set_definition(c, o, flags, e);
	if (!code)
		code = fill(c, o, e);
	if (code && code != ERR_SQL)
		return code;
	if (code && !o->reason[0])
		snprintf(o->reason, sizeof o->reason, "%.159s", e->text);
	if (code)
		o->suspended = suspended;
	if (connection_exec(c,
			    code ? "ROLLBACK TO drover_rebuild; RELEASE drover_rebuild; SELECT 1 "
				   "FROM sqlite_schema LIMIT 1"
				 : "RELEASE drover_rebuild",
			    e))
		return e->code;
	return code ? REFUSED : 0;
}

static int fill_best(struct connection *c, struct rebuild_object *o, struct err *e)
{
	const unsigned *flags = o->is_table ? table_attempts : index_attempts;
	size_t n = (o->is_table ? sizeof table_attempts : sizeof index_attempts) / sizeof *flags;
	int code = REFUSED;

	for (size_t i = 0; i < n && code == REFUSED; i++) {
		code = attempt(c, o, flags[i], e);
		/* Keys may have collided only while old and new values were mixed. */
		if (!code && o->is_table && flags[i] & SUSPEND_UNIQUE)
			code = attempt(c, o, flags[i] & ~(unsigned)SUSPEND_UNIQUE, e) < 0 ? e->code
											  : 0;
	}
	o->rebuilt = !code;
	return code == REFUSED ? err_wrap(e, "cannot rebuild %s", o->name) : code;
}

static int suspend_whole(struct connection *c, struct rebuild_object *o, struct err *e)
{
	int code = attempt(c, o, o->is_table ? WHOLE_TABLE : WHOLE_INDEX, e);

	return code == REFUSED ? err_wrap(e, "cannot suspend %s", o->name) : code;
}

/* --- tables --- */

/* *ret_hash stays 0 if the table has no STORED column. */
static int hash_stored(struct connection *c, const char *table, uint64_t *ret_hash, struct err *e)
{
	sqlite3_stmt *stmt = NULL;
	char *columns = NULL;
	int code = own_sql_string(c, &columns, e,
				  "SELECT group_concat(printf('\"%%w\"', name)) FROM "
				  "pragma_table_xinfo(%Q) WHERE hidden = 3",
				  table);

	if (!code && columns)
		code = own_sql_prepare(c, &stmt, e, "SELECT %s FROM main.\"%w\" NOT INDEXED",
				       columns, table);
	*ret_hash = columns != NULL;
	while (stmt && (code = own_sql_step(c, stmt, e)) == 1) {
		for (int i = 0; i < sqlite3_column_count(stmt); i++) {
			struct value v = value_of_column(stmt, i);
			struct slice bytes = v.type == VALUE_NULL   ? slice_str("")
					     : v.type == VALUE_INT  ? slice_of(&v.i, sizeof v.i)
					     : v.type == VALUE_REAL ? slice_of(&v.r, sizeof v.r)
								    : v.s;
			*ret_hash = XXH3_64bits_withSeed(bytes.p, bytes.n, *ret_hash + v.type);
		}
	}
	sqlite3_finalize(stmt);
	sqlite3_free(columns);
	return code;
}

static int suspend_indexes(struct derived_rebuild *r, const struct rebuild_object *table,
			   struct err *e)
{
	int code = 0;

	for (size_t i = 0; i < r->n && !code; i++) {
		struct rebuild_object *o = &r->objects[i];
		if (!o->is_table && (!table || sqlite3_stricmp(o->table, table->name) == 0))
			code = suspend_whole(r->c, o, e);
	}
	return code;
}

static int rebuild_table(struct derived_rebuild *r, struct rebuild_object *o, struct err *e)
{
	uint64_t before = 0, after = 0;
	int64_t constrained = 0;
	int code = hash_stored(r->c, o->name, &before, e);

	if (!code)
		code = own_sql_int(
			r->c, &constrained, e,
			"SELECT 1 FROM pragma_index_list(%Q) l, pragma_index_info(l.name) "
			"i, pragma_table_xinfo(%Q) c WHERE l.origin = 'u' AND i.cid = "
			"c.cid AND c.hidden",
			o->name, o->name);
	if (code || (!before && !constrained && !o->suspended))
		return code;
	if (suspend_indexes(r, o, e) || fill_best(r->c, o, e) ||
	    hash_stored(r->c, o->name, &after, e))
		return e->code;
	o->values_changed = before != after;
	return 0;
}

/* Rows are rewritten here, which must have no other effect. */
struct rules {
	int triggers, foreign_keys;
	int64_t ignores_checks;
};

static int swap_rules(struct connection *c, struct rules *rules, struct err *e)
{
	struct rules wanted = *rules;

	sqlite3_db_config(c->db, SQLITE_DBCONFIG_ENABLE_TRIGGER, -1, &rules->triggers);
	sqlite3_db_config(c->db, SQLITE_DBCONFIG_ENABLE_FKEY, -1, &rules->foreign_keys);
	sqlite3_db_config(c->db, SQLITE_DBCONFIG_ENABLE_TRIGGER, wanted.triggers, NULL);
	sqlite3_db_config(c->db, SQLITE_DBCONFIG_ENABLE_FKEY, wanted.foreign_keys, NULL);
	if (connection_int(c, "PRAGMA ignore_check_constraints", 0, &rules->ignores_checks, e))
		return e->code;
	return own_sql_run(c, e, "PRAGMA ignore_check_constraints=%d", (int)wanted.ignores_checks);
}

static int without_rules(struct derived_rebuild *r,
			 int (*work)(struct derived_rebuild *r, struct err *e), struct err *e)
{
	struct rules rules = {.ignores_checks = true};
	struct err later;

	if (!r->n)
		return 0;
	int code = swap_rules(r->c, &rules, e);
	if (!code)
		code = work(r, e);
	int restored = swap_rules(r->c, &rules, code ? &later : e);
	return code ? code : restored;
}

static int suspend_each(struct derived_rebuild *r, struct err *e)
{
	int code = suspend_indexes(r, NULL, e);

	for (size_t i = 0; i < r->n && !code; i++) {
		struct rebuild_object *o = &r->objects[i];
		if (o->is_table)
			code = suspend_whole(r->c, o, e);
	}
	return code;
}

int rebuild_suspend_all(struct derived_rebuild *r, struct err *e)
{
	return without_rules(r, suspend_each, e);
}

static int rebuild_each(struct derived_rebuild *r, struct err *e)
{
	int code = 0;

	for (size_t i = 0; i < r->n && !code; i++) {
		struct rebuild_object *o = &r->objects[i];
		code = o->is_table ? rebuild_table(r, o, e) : fill_best(r->c, o, e);
	}
	return code;
}

int rebuild_all(struct derived_rebuild *r, struct err *e)
{
	return without_rules(r, rebuild_each, e);
}
