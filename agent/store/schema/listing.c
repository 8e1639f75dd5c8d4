#include "agent/store/schema/listing.h"

#include "agent/store/schema/fs_format.h"
#include "agent/store/schema/relations.h"
#include "agent/store/sqlite/connection.h"
#include "agent/store/sqlite/own_sql.h"
#include "common/array.h"
#include "common/mysql/marks.h"
#include "common/mysql/temporary.h"
#include "common/proto/merge.h"
#include "common/sql_token.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#define XXH_INLINE_ALL
#include <xxhash.h>

#define ROWS "SELECT rowid, type, name, tbl_name, sql FROM main.sqlite_schema WHERE rowid>=?1"
enum { ROWID, TYPE, NAME, TABLE, SQL };

static int no_memory(struct err *e)
{
	return err_set(e, ERR_NOMEM, "no memory for the list of tables");
}

void listing_watch(struct listing *l, bool on)
{
	while (l->changed_n)
		free(l->changed[--l->changed_n]);
	free(l->changed);
	l->changed = NULL;
	l->changes_known = on && l->loaded && !l->outdated;
}

static void row_done(struct listed *row)
{
	free(row->name);
	free(row->parents);
}

void listing_done(struct listing *l)
{
	for (size_t i = 0; i < l->n; i++)
		row_done(&l->rows[i]);
	free(l->rows);
	listing_watch(l, false);
	*l = (struct listing){0};
}

enum listing_change listing_change_of(struct slice sql)
{
	struct token verb = token_peek(sql, 0);

	/* INSERT and DELETE accompany CREATE and DROP, to set the counters in sqlite_sequence. */
	if (token_is_word(verb, "CREATE") || token_is_word(verb, "INSERT"))
		return LISTING_ADDED;
	return token_is_word(verb, "DROP") || token_is_word(verb, "DELETE") ? LISTING_REMOVED
									    : LISTING_ANY;
}

void listing_outdate(struct listing *l, unsigned change)
{
	l->outdated |= change;
}

/* --- one row --- */

static bool begins(const char *text, const char *prefix)
{
	return strncasecmp(text, prefix, strlen(prefix)) == 0;
}

static bool is_clients(const char *name)
{
	return !begins(name, "sqlite_") && !begins(name, "drover_");
}

static bool is_letter(char c)
{
	return isalpha((unsigned char)c) || c == '_';
}

static bool has_fail(const char *lower)
{
	for (const char *p = lower; (p = strstr(p, "fail")); p++)
		if (p > lower && !is_letter(p[-1]) && !is_letter(p[4]))
			return true;
	return false;
}

static uint32_t flags_of_name(const char *name, bool table)
{
	bool temporary = temporary_is(slice_str(name));

	return (is_clients(name) ? LISTED_CLIENTS : 0) |
	       (begins(name, "drover_") && !temporary && !begins(name, TREE_PREFIX) &&
				!begins(name, MERGE_PREFIX)
			? LISTED_RESERVED
			: 0) |
	       (table && temporary_is_lock(slice_str(name)) ? LISTED_LOCKS : 0) |
	       (table && slice_ends(slice_str(name), "@") ? LISTED_PER_USER : 0);
}

static uint32_t flags_of_text(const char *lower, bool table)
{
	bool virtual = begins(lower, "create virtual");

	return (virtual ? LISTED_VIRTUAL : 0) |
	       (virtual && (strstr(lower, "fts3") || strstr(lower, "fts4")) ? LISTED_FTS4 : 0) |
	       (table && strstr(lower, "autoincrement") ? LISTED_AUTOINCREMENT : 0) |
	       (has_fail(lower) ? LISTED_FAIL : 0) | (strstr(lower, "defer") ? LISTED_DEFER : 0) |
	       (strstr(lower, "json") || strstr(lower, "->") ? LISTED_JSON : 0) |
	       (strstr(lower, "references") ? LISTED_REFERENCES : 0) |
	       (table && strstr(lower, "conflict") && strstr(lower, "ignore") ? LISTED_IGNORE : 0) |
	       (strstr(lower, "collate") ? LISTED_COLLATE : 0) |
	       (strstr(lower, "replace") ? LISTED_REPLACE : 0);
}

static const char *text_at(sqlite3_stmt *stmt, int column)
{
	const char *text = (const char *)sqlite3_column_text(stmt, column);

	return text ? text : "";
}

static uint64_t content_of(sqlite3_stmt *stmt)
{
	uint64_t hash = 0;

	for (int i = TYPE; i <= SQL; i++) {
		const void *p = sqlite3_column_blob(stmt, i);
		struct slice bytes = bytes_of_sqlite(p, sqlite3_column_bytes(stmt, i));
		hash = XXH3_64bits(bytes.p, bytes.n) + hash * 0x9e3779b97f4a7c15u;
	}
	return hash;
}

/* false: no memory. */
static bool row_read(sqlite3_stmt *stmt, struct listed *ret_row)
{
	const char *type = text_at(stmt, TYPE), *name = text_at(stmt, NAME);
	const char *table = text_at(stmt, TABLE), *sql = text_at(stmt, SQL);
	size_t name_bytes = strlen(name) + 1;
	char *names = malloc(name_bytes + strlen(table) + 1), *lower = strdup(sql);
	uint32_t kind = strcmp(type, "table") == 0   ? LISTED_TABLE
			: strcmp(type, "view") == 0  ? LISTED_VIEW
			: strcmp(type, "index") == 0 ? LISTED_INDEX
						     : LISTED_TRIGGER;

	if (!names || !lower || sqlite3_errcode(sqlite3_db_handle(stmt)) == SQLITE_NOMEM) {
		free(names);
		free(lower);
		return false;
	}
	for (char *p = lower; *p; p++)
		*p = (char)(*p >= 'A' && *p <= 'Z' ? *p - 'A' + 'a' : *p);
	strcpy(names, name);
	strcpy(names + name_bytes, table);
	*ret_row = (struct listed){
		.rowid = sqlite3_column_int64(stmt, ROWID),
		.flags = kind | flags_of_name(name, kind == LISTED_TABLE) |
			 flags_of_text(lower, kind == LISTED_TABLE) |
			 (strcmp(sql, FSDB_VIEW) == 0 ? LISTED_FILES : 0) |
			 (marks_is_suspended(slice_str(sql)) ? LISTED_SUSPENDED : 0),
		.name_hash = table_hash(name),
		.table_hash = table_hash(table),
		.content = content_of(stmt),
		.name = names,
		.table = names + name_bytes,
	};
	free(lower);
	return true;
}

/* --- changes --- */

static void note_change(struct listing *l, const struct listed *row)
{
	if (!l->changes_known || !(row->flags & LISTED_CLIENTS || is_clients(row->table)))
		return;
	for (uint32_t i = 0; i < l->changed_n; i++)
		if (strcasecmp(l->changed[i], row->table) == 0)
			return;
	if (!l->changed)
		l->changed = malloc(LISTING_CHANGED_MAX * sizeof *l->changed);
	char *name = l->changed && l->changed_n < LISTING_CHANGED_MAX ? strdup(row->table) : NULL;
	if (name)
		l->changed[l->changed_n++] = name;
	else
		listing_watch(l, false);
}

static void discard(struct listing *l, struct listed *row)
{
	note_change(l, row);
	row_done(row);
}

/* Appends the rows from rowid `from` on. It consumes `old`, their earlier state, and takes the
 * unchanged ones from there. */
static int read_rows(struct listing *l, struct connection *c, int64_t from, struct listed *old,
		     size_t old_n, struct err *e)
{
	sqlite3_stmt *stmt = NULL;
	size_t at = 0;
	int code = connection_prepare(c, ROWS, &stmt, e);

	if (!code)
		sqlite3_bind_int64(stmt, 1, from);
	while (own_sql_next(c, stmt, &code, e)) {
		int64_t rowid = sqlite3_column_int64(stmt, ROWID);
		while (at < old_n && old[at].rowid < rowid)
			discard(l, &old[at++]);
		if (!ARRAY_RESERVE(l->rows, l->cap, l->n + 1))
			code = no_memory(e);
		else if (at < old_n && old[at].rowid == rowid &&
			 old[at].content == content_of(stmt))
			l->rows[l->n++] = old[at++];
		else if (row_read(stmt, &l->rows[l->n]))
			note_change(l, &l->rows[l->n++]);
		else
			code = no_memory(e);
	}
	sqlite3_finalize(stmt);
	while (at < old_n)
		discard(l, &old[at++]);
	return code;
}

static int compare_all(struct listing *l, struct connection *c, struct err *e)
{
	struct listed *old = l->rows;
	size_t old_n = l->n;

	l->rows = NULL;
	l->n = l->cap = 0;
	int code = read_rows(l, c, INT64_MIN, old, old_n, e);
	free(old);
	return code;
}

/* Finds the `missing` rows that are gone. It begins at the end, because new tables are dropped more
 * often than old ones. */
static int remove_missing(struct listing *l, struct connection *c, size_t missing, struct err *e)
{
	sqlite3_stmt *stmt = NULL;
	size_t at = l->n;
	int code = connection_prepare(c, "SELECT rowid FROM main.sqlite_schema ORDER BY 1 DESC",
				      &stmt, e);

	while (!code && missing && at) {
		int rc = sqlite3_step(stmt);
		if (rc != SQLITE_ROW && rc != SQLITE_DONE) {
			code = connection_error(c, e);
			break;
		}
		int64_t rowid = rc == SQLITE_ROW ? sqlite3_column_int64(stmt, 0) : INT64_MIN;
		for (; missing && at && l->rows[at - 1].rowid > rowid; missing--) {
			discard(l, &l->rows[--at]);
			l->rows[at].name = NULL;
		}
		at -= at > 0;
	}
	sqlite3_finalize(stmt);
	size_t kept = at;
	for (; at < l->n; at++)
		if (l->rows[at].name)
			l->rows[kept++] = l->rows[at];
	l->n = kept;
	return code;
}

static int update(struct listing *l, struct connection *c, struct err *e)
{
	int64_t n = 0;

	if (!l->loaded || l->outdated == LISTING_ANY || l->n == 0)
		return compare_all(l, c, e);
	int code = connection_int(c, "SELECT count(*) FROM main.sqlite_schema", 0, &n, e);
	if (!code && l->outdated == LISTING_ADDED)
		code = read_rows(l, c, l->rows[l->n - 1].rowid + 1, NULL, 0, e);
	else if (!code && (size_t)n < l->n)
		code = remove_missing(l, c, l->n - (size_t)n, e);
	return code || (size_t)n == l->n ? code : compare_all(l, c, e);
}

int listing_update(struct listing *l, struct connection *c, struct err *e)
{
	bool before = c->internal;

	if (l->loaded && !l->outdated)
		return 0;
	c->internal = true;
	int code = update(l, c, e);
	c->internal = before;
	if (code) {
		listing_done(l);
		return code;
	}
	l->loaded = true;
	l->outdated = l->flags = 0;
	for (size_t i = 0; i < l->n; i++)
		l->flags |= l->rows[i].flags;
	return 0;
}

/* --- lookups --- */

const struct listed *listing_find(const struct listing *l, uint32_t flags, const char *name)
{
	uint64_t hash = table_hash(name);

	for (size_t i = l->flags & flags ? l->n : 0; i-- > 0;)
		if (l->rows[i].name_hash == hash && l->rows[i].flags & flags &&
		    strcasecmp(l->rows[i].name, name) == 0)
			return &l->rows[i];
	return NULL;
}

size_t listing_count(const struct listing *l, uint32_t flag)
{
	size_t n = 0;

	for (size_t i = 0; l->flags & flag && i < l->n; i++)
		n += (l->rows[i].flags & flag) != 0;
	return n;
}

bool listing_has_trigger(const struct listing *l, const char *table)
{
	uint64_t hash = table_hash(table);

	for (size_t i = 0; l->flags & LISTED_TRIGGER && i < l->n; i++)
		if (l->rows[i].table_hash == hash && l->rows[i].flags & LISTED_TRIGGER)
			return true;
	return false;
}

static int read_parents(struct listed *row, struct connection *c, struct err *e)
{
	struct table_description d;
	int code = own_sql_describe(c, row->name, DESCRIBE_FOREIGN_KEYS, &d, e);

	if (!code && !(row->parents = calloc(d.foreign_keys_n + 1, sizeof *row->parents)))
		code = no_memory(e);
	for (uint32_t i = 0; i < d.foreign_keys_n && !code; i++)
		row->parents[row->parents_n++] = table_hash(d.foreign_keys[i].parent);
	describe_done(&d);
	return code;
}

int listing_next_child(struct listing *l, struct connection *c, const char *table,
		       const struct listed **child, struct err *e)
{
	const uint32_t refers = LISTED_TABLE | LISTED_REFERENCES;
	uint64_t hash = table_hash(table);
	size_t at = *child ? (size_t)(*child - l->rows) + 1 : 0;
	int code = 0;

	*child = NULL;
	for (; at < l->n && !code && !*child; at++) {
		struct listed *row = &l->rows[at];
		if ((row->flags & refers) != refers)
			continue;
		if (!row->parents)
			code = read_parents(row, c, e);
		for (uint32_t i = 0; i < row->parents_n; i++)
			if (row->parents[i] == hash)
				*child = row;
	}
	return code;
}
