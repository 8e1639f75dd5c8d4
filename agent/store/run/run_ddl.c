#include "agent/store/derived/derived.h"
#include "agent/store/namespace/state.h"
#include "agent/store/run/define.h"
#include "agent/store/schema/gate.h"
#include "agent/store/schema/references.h"
#include "agent/store/sqlite/increment.h"
#include "agent/store/sqlite/own_sql.h"
#include "common/mysql/marks.h"
#include "common/proto/merge.h"
#include "common/sql_object.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

/* Captures CREATE TABLE … AS SELECT as the resulting table and its rows, since the SELECT may
 * depend on the time or on random numbers. */
static int send_created(struct run *run, const char *table, struct err *e)
{
	char *sql = NULL;
	int code = own_sql_string(run->c, &sql, e,
				  "SELECT sql FROM sqlite_schema WHERE type='table' AND name=%Q",
				  table);

	if (!sql)
		return code ? code : err_set(e, ERR_SQL, "table %s was not created", table);
	capture_text(&run->ns->capture, slice_str(sql));
	sqlite3_free(sql);
	return capture_table_rows(&run->ns->capture, table, e);
}

/* Checks that the table's rows can be captured from now on. */
static int check_table(struct run *run, const char *name, struct err *e)
{
	struct schema_table *t = NULL;
	int code = schema_table(&run->ns->schema, name, &t, e);

	if (!code && t && t->refusal)
		code = err_set(e, ERR_UNSUPPORTED, "table %s: %s", name, t->refusal);
	return code;
}

/* Checks what the authorizer does not report: the new name in ALTER TABLE … RENAME, and that CREATE
 * TRIGGER temp.x creates a TEMP trigger. The schema must be loaded. */
static int check_names(struct run *run, struct err *e)
{
	int64_t temp = 0;
	int code = connection_int(run->c, "SELECT count(*) FROM sqlite_temp_schema", 0, &temp, e);

	if (!code && listing_count(&run->ns->schema.listing, LISTED_RESERVED) != 2)
		code = err_set(e, ERR_REFUSED, "names that start with drover_ are reserved");
	if (!code && temp)
		code = err_set(e, ERR_UNSUPPORTED, "TEMP triggers are not supported");
	return code;
}

/* How many tables and views hide a per-user table of the same name, whose definition is `name@`:
 * all users' rows would go to the shared one. Older versions allowed that, so only a rise is an
 * error, and not in a restore. */
static int count_hidden(struct run *run, int64_t *ret_n, struct err *e)
{
	const struct listing *l = &run->ns->schema.listing;
	int code = schema_load(&run->ns->schema, e);

	if (code || run->r->sql->flags & SQL_BRIEF || !(l->flags & LISTED_PER_USER))
		return code;
	for (const struct listed *row = l->rows; row < l->rows + l->n; row++) {
		if (!(row->flags & LISTED_PER_USER))
			continue;
		char *name = strndup(row->name, strlen(row->name) - 1);
		if (!name)
			return err_set(e, ERR_NOMEM, "no memory for a table's name");
		*ret_n += listing_find(l, LISTED_TABLE | LISTED_VIEW, name) != NULL;
		free(name);
	}
	return 0;
}

static int check_drop(struct run *run, struct slice sql, struct err *e)
{
	struct schema_table *t = NULL;
	char name[256];
	size_t at = 0;

	if (!token_take(sql, &at, "DROP TABLE IF EXISTS") ||
	    !token_name(token_next(sql, &at), true, name, sizeof name - 1))
		return 0;
	size_t n = strlen(name);
	memcpy(name + n, "@", 2);
	int code = schema_table(&run->ns->schema, name, &t, e);
	name[n] = 0;
	return code || !t
		       ? code
		       : err_because(e, ERR_SQL, REASON_NO_TABLE, name, "no such table: %s", name);
}

/* The owner suffix of a table's name, from the @ on; "": the table is shared. */
static const char *owner_of(const char *table)
{
	const char *at = strrchr(table, '@');

	return at ? at : "";
}

static int check_create(struct run *run, struct slice sql, struct err *e)
{
	char name[SQL_OBJECT_NAME_BYTES], table[SQL_OBJECT_NAME_BYTES];
	struct sql_object new;

	if (!sql_object_of(sql, 0, &new) || !new.creates ||
	    !token_name(new.name, true, name, sizeof name) ||
	    !sql_object_table(sql, &new, table, sizeof table))
		return 0;
	int code = schema_load(&run->ns->schema, e);
	const struct listed *old =
		code ? NULL
		     : listing_find(&run->ns->schema.listing,
				    new.trigger ? LISTED_TRIGGER : LISTED_INDEX, name);
	if (!old || strcasecmp(owner_of(old->table), owner_of(table)) == 0)
		return code;
	return err_because(e, ERR_SQL, new.trigger ? REASON_TRIGGER_EXISTS : REASON_INDEX_EXISTS,
			   name, "%s %s already exists on a %s table; choose another name",
			   new.trigger ? "trigger" : "index", name,
			   owner_of(old->table)[0] ? "per-user" : "shared");
}

int run_check_idle(struct run *run, const struct statement *st, struct err *e)
{
	struct slice sql = slice_str(sqlite3_sql(st->stmt));
	int code = check_drop(run, sql, e);

	return code ? code : check_create(run, sql, e);
}

static int schema_version(struct run *run, int64_t *ret_version, struct err *e)
{
	return connection_int(run->c, "PRAGMA schema_version", 0, ret_version, e);
}

static int send(struct run *run, struct statement *st, struct err *e)
{
	int code = 0;

	if (st->select)
		code = send_created(run, st->object, e);
	else if (define_asked(run))
		define_send(run, st);
	else
		capture_text(&run->ns->capture, slice_str(sqlite3_sql(st->stmt)));
	if (!code && st->object && !st->drop)
		code = check_table(run, st->object, e);
	/* `object` is the old name. */
	if (!code && st->alter && token_occurs(slice_str(sqlite3_sql(st->stmt)), "RENAME TO"))
		code = check_table(run, "", e);
	return code ? code : capture_check(&run->ns->capture, e);
}

/* Makes a new table's ids automatic if the client's SQL says so (increment.h). Requests without an
 * answer per statement, or without foreign keys, come from a restore, and their tables must stay as
 * they were. */
static int reword(struct run *run, struct statement *st, struct err *e)
{
	const char *text = sqlite3_sql(st->stmt);
	sqlite3_stmt *fresh = NULL;
	struct buf better;
	int code = 0;

	if (run->r->sql->flags & (SQL_BRIEF | SQL_NO_FOREIGN_KEYS | SQL_DEFINE))
		return 0;
	buf_init(&better, 2 * strlen(text) + 64);
	if (increment_reword(slice_str(text), &better)) {
		code = connection_prepare(run->c, buf_str(&better), &fresh, e);
		if (!code) {
			sqlite3_finalize(st->stmt);
			st->stmt = fresh;
		}
	}
	buf_done(&better);
	return code;
}

/* Rejects the prefixes of hidden and merge tables in the last name of an ALTER TABLE, because
 * check_names() does not count hidden tables. */
static int check_new_name(struct slice sql, struct err *e)
{
	struct token last = {0};
	size_t at = 0;

	for (struct token t;
	     (t = token_next(sql, &at)).kind != TOKEN_END && !token_is_char(t, ';');)
		last = t;
	struct slice name =
		slice_from(last.text, last.kind == TOKEN_QUOTED || last.kind == TOKEN_STRING);
	return slice_begins_nocase(name, TREE_PREFIX) || slice_begins_nocase(name, MERGE_PREFIX)
		       ? err_set(e, ERR_REFUSED, "names that start with drover_ are reserved")
		       : 0;
}

/* Protects the marks in definitions, except from the planner and from a restore. The triggers of
 * older tables may be dropped, since SQLite's own DROP COLUMN needs that. */
static int check_marks(struct run *run, struct slice sql, struct err *e)
{
	char name[SQL_OBJECT_NAME_BYTES], *stored = NULL;
	struct sql_object o;

	if (run->r->sql->flags & (SQL_BRIEF | SQL_DEFINE))
		return 0;
	if (marks_imitates_suspension(sql))
		return err_set(e, ERR_REFUSED,
			       "the comments " SUSPENDED_OPEN " and " SUSPENDED_COMMA
			       " are reserved");
	if (!sql_object_of(sql, 0, &o) || o.creates || !o.trigger ||
	    !token_name(o.name, true, name, sizeof name))
		return 0;
	int code = own_sql_string(
		run->c, &stored, e,
		"SELECT sql FROM sqlite_schema WHERE type='trigger' AND name=%Q COLLATE NOCASE",
		name);
	if (stored && marks_is_format_2_rule(slice_str(stored)))
		code = err_set(e, ERR_REFUSED,
			       "trigger %s is part of its table; use ALTER TABLE over MySQL", name);
	sqlite3_free(stored);
	return code;
}

static int before_drop(struct run *run, const struct statement *st, struct err *e)
{
	int code = run->ns->applier.before_text(run->ns, slice_str(sqlite3_sql(st->stmt)), e);

	run->schema_changed |= code != 0;
	if (code || !st->drop || !st->object || !run->ns->schema.references ||
	    run->r->sql->flags & (SQL_NO_FOREIGN_KEYS | SQL_DEFINE))
		return code;
	/* DROP TABLE deletes the rows first, but SQLite would miss the children that match only by
	 * MySQL's collation (references.h). */
	code = references_have_overlooked(&run->ns->schema, st->object, e);
	return code == 1
		       ? err_because(
				 e, ERR_SQL, REASON_FOREIGN_KEY, NULL,
				 "FOREIGN KEY constraint failed: rows of other tables refer to %s; "
				 "delete its rows first",
				 st->object)
		       : code;
}

/* A restore keeps rows that another version of SQLite took for distinct or valid. */
static int step_schema(struct run *run, struct statement *st, struct err *e)
{
	const uint32_t restore = SQL_BRIEF | SQL_NO_FOREIGN_KEYS;
	struct slice sql = slice_str(sqlite3_sql(st->stmt));
	int code = run_step_all(run, st->stmt, st->drop ? CAPTURE_CASCADES : CAPTURE_OFF, e);

	if (code == ERR_SQL && (run->r->sql->flags & restore) == restore &&
	    derived_is_new_index(run->c, sql))
		return derived_force_text(run->c, sql, e);
	if (!code)
		code = derived_after_text(run->c, sql, e);
	return code > 0 ? e->code : code;
}

static int check_added_column(struct run *run, struct slice sql, struct err *e)
{
	char table[SQL_OBJECT_NAME_BYTES];
	struct sql_object o;
	size_t at = 0;

	if (!token_take(sql, &at, "ALTER TABLE") || !sql_object_name(sql, at, &o) ||
	    !token_follows(sql, o.after, "ADD") || !token_name(o.name, true, table, sizeof table))
		return 0;
	return gate_admit_added(&run->ns->store->o.sqlite, run->c, table, -1, e);
}

int run_schema(struct run *run, struct statement *st, struct err *e)
{
	struct capture *k = &run->ns->capture;
	int64_t before = 0, after = 0, hidden_before = 0, hidden_after = 0;
	int code = run_write_ready(run, e);

	/* All earlier changes must be in the records before the statement. */
	if (!code)
		code = run_flush_virtual(run, e);
	if (!code)
		code = sequences_after(&run->ns->sequences, k, e);
	if (!code)
		code = schema_version(run, &before, e);
	if (!code)
		code = count_hidden(run, &hidden_before, e);
	if (!code)
		code = reword(run, st, e);
	if (!code && st->alter)
		code = check_new_name(slice_str(sqlite3_sql(st->stmt)), e);
	if (!code)
		code = check_marks(run, slice_str(sqlite3_sql(st->stmt)), e);
	if (!code)
		code = before_drop(run, st, e);
	if (code)
		return code;
	k->dropped = st->object ? st->object : "";
	code = step_schema(run, st, e);
	if (!code)
		code = capture_check(k, e);
	/* Also after a failure, which may have left part of the change. */
	run_schema_changed(run, slice_str(sqlite3_sql(st->stmt)));
	if (!code && st->alter)
		code = check_added_column(run, slice_str(sqlite3_sql(st->stmt)), e);
	if (!code)
		code = schema_version(run, &after, e);
	if (!code)
		code = count_hidden(run, &hidden_after, e);
	if (!code)
		code = check_names(run, e);
	if (!code && hidden_after > hidden_before)
		code = err_set(e, ERR_SQL,
			       "a per-user table and a shared table or view cannot have the same "
			       "name; drop the existing one or choose another name");
	if (code || (before == after && !st->always))
		return code;
	return send(run, st, e);
}
