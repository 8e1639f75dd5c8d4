#include "console/data/backup/restore.h"

#include "common/clock.h"
#include "common/proto/legacy.h"
#include "common/proto/user_shard.h"
#include "common/sql_token.h"
#include "common/sqlite/sql_derived.h"
#include "console/data/backup/fill.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define WINDOW 4
#define TIMEOUT_MS 60000
/* Larger tables get their indexes before their rows. Creating an index afterwards is faster, but it
 * is one statement, which blocks all other writers of the group. */
#define INDEX_AFTER_ROWS 1000000

struct restore {
	const struct restore_options *o;
	sqlite3 *db;
	const struct layout *l;
	struct sender *sender;
	struct content *contents;
	struct content sequences;
	bool *made; /* whether each index exists already */
};

static void tell(const struct restore *r, const char *what, const char *name, uint64_t rows)
{
	if (r->o->on_progress)
		r->o->on_progress(r->o->ctx, what, name, rows);
}

static int run_one(struct restore *r, const char *what, const char *name, const char *sql,
		   struct err *e)
{
	const char *texts[] = {sql};
	int rc;

	tell(r, what, name, 0);
	rc = sender_run(r->sender, texts, 1, e);
	if (rc)
		err_wrap(e, "%s %.200s", what, name);
	return rc;
}

static int set_number(struct restore *r, const char *pragma, int64_t number, struct err *e)
{
	char sql[80];

	snprintf(sql, sizeof sql, "PRAGMA %s = %" PRId64, pragma, number);
	return run_one(r, "pragma", pragma, sql, e);
}

/* Runs two statements as one request, which cannot be interrupted. */
static int run_both(const struct restore_options *o, const char *first, const char *second,
		    struct err *e)
{
	const struct sender_options so = {.client = o->client,
					  .namespace = o->namespace,
					  .window = 1,
					  .flags = SQL_NO_FOREIGN_KEYS |
						   (o->has_access ? SQL_REPLICATES : 0),
					  .timeout_ms = TIMEOUT_MS};
	struct sender *sender = NULL;
	const char *texts[] = {first, second};
	int rc = sender_new(&sender, &so, e);

	if (!rc)
		rc = sender_run(sender, texts, 2, e);
	sender_free(sender);
	return rc;
}

/* An empty namespace without the mark would look complete. */
static int mark_unfinished(const struct restore *r, struct err *e)
{
	char sql[200];

	sqlite3_snprintf(sizeof sql, sql,
			 "CREATE VIEW " RESTORE_UNFINISHED " AS SELECT %.40Q AS backup_time",
			 r->o->backup_time);
	return run_both(r->o, "DROP VIEW IF EXISTS " RESTORE_UNFINISHED, sql, e);
}

/* In all versions the first merge creates MERGE_CONFLICTS, so that table shows that writes were
 * merged even if MERGE_POSITIONS is missing. */
bool restore_lacks_positions(sqlite3 *db)
{
	int64_t lacks = 1;
	struct err e;

	return db_int(db,
		      "SELECT total(name = '" MERGE_CONFLICTS "') > total(name = '" MERGE_POSITIONS
		      "') FROM sqlite_schema",
		      &lacks, &e) ||
	       lacks;
}

int restore_admit_queues(const struct restore_options *o, struct err *e)
{
	char sql[200];

	if (!o->merged_us)
		return 0;
	snprintf(sql, sizeof sql,
		 "INSERT INTO `" MERGE_RESTORES
		 "` VALUES(round((julianday() - julianday('1970-01-01')) * 864e5) * 1000, %" PRIu64
		 ")",
		 o->lacks_positions ? o->merged_us : 0);
	int rc = run_both(o,
			  "CREATE TABLE IF NOT EXISTS `" MERGE_RESTORES
			  "`(restored_us INTEGER, unknown_us INTEGER)",
			  sql, e);
	if (rc != ERR_AUTH)
		return rc;
	fprintf(stderr,
		"drover restore: warning: %s: you are not an admin, so replicas may set their "
		"queued writes aside; see 'drover offline list'\n",
		o->namespace);
	return 0;
}

static int mark_finished(struct restore *r, struct err *e)
{
	static const char unmark[] = "DROP VIEW " RESTORE_UNFINISHED;

	if (r->o->contents)
		return restore_files_publish(r->sender, &r->o->replaced, unmark, e);
	/* A copy of incomplete data is incomplete too. */
	if (restore_check_finished(r->db, NULL) == ERR_REFUSED)
		return 0;
	return run_one(r, "view", RESTORE_UNFINISHED, unmark, e);
}

int restore_check_finished(sqlite3 *db, struct err *e)
{
	sqlite3_stmt *stmt = NULL;
	char time[CLOCK_TEXT_BYTES] = "";
	int rc = db_prepare(
		db,
		"SELECT sql FROM sqlite_schema WHERE type = 'view' AND name = '" RESTORE_UNFINISHED
		"'",
		&stmt, e);

	if (!rc && (rc = db_step(stmt, e)) == 1) {
		sscanf((const char *)sqlite3_column_text(stmt, 0), "%*[^']'%27[-0-9T:.Z]", time);
		rc = err_set(e, ERR_REFUSED,
			     "it is incomplete, because a restore into it%s%s had not finished",
			     time[0] ? " of the state at " : "", time);
	}
	sqlite3_finalize(stmt);
	return rc;
}

static int make_tables(struct restore *r, struct err *e)
{
	int rc = 0;

	/* In the original order: a virtual table may depend on an earlier table. */
	for (size_t i = 0; i < r->l->tables_n && !rc; i++)
		rc = run_one(r, "table", r->l->tables[i].name, r->l->tables[i].sql, e);
	for (size_t i = 0; i < r->l->objects_n && !rc; i++) {
		if (layout_needs_counters(r->l->objects[i].sql))
			return sender_run(r->sender, layout_make_counters, LAYOUT_MAKE_COUNTERS_N,
					  e);
	}
	return rc;
}

/* Appends a table's definition with every CHECK made true. */
static void put_unchecked(struct buf *b, struct slice sql)
{
	size_t at = 0, done = 0;

	for (; token_seek(sql, &at, "CHECK ("); done = at)
		buf_printf(b, "%.*s1 OR ", (int)(at - done), (const char *)sql.p + done);
	buf_append(b, sql.p + done, sql.n - done);
}

/* Replaces the tables' definitions, which does not check their rows (agent/store/run/define.h).
 */
static int switch_checks(struct restore *r, bool on, struct err *e)
{
	const struct sender_options o = {.client = r->o->client,
					 .namespace = r->o->namespace,
					 .window = 1,
					 .flags = SQL_DEFINE,
					 .timeout_ms = TIMEOUT_MS};
	struct sender *sender = NULL;
	struct buf off;
	int rc = sender_new(&sender, &o, e);

	buf_init(&off, SQL_REQUEST_BYTES_MAX);
	for (size_t i = 0; i < r->l->tables_n && !rc; i++) {
		const struct layout_table *t = &r->l->tables[i];
		buf_clear(&off);
		put_unchecked(&off, slice_str(t->sql));
		if (t->is_virtual || slice_eq(buf_slice(&off), slice_str(t->sql)))
			continue;
		char *sql = sqlite3_mprintf(
			"UPDATE sqlite_schema SET sql = %Q WHERE type = 'table' AND name = %Q",
			on ? t->sql : buf_str(&off), t->name);
		const char *texts[] = {sql};
		rc = sql && buf_ok(&off) ? sender_run(sender, texts, 1, e)
					 : err_set(e, ERR_NOMEM, "no memory to restore");
		sqlite3_free(sql);
	}
	buf_done(&off);
	sender_free(sender);
	return rc;
}

static bool is_large(const struct restore *r, const char *table)
{
	struct buf sql;
	int64_t rows = 0;
	bool large = false;

	buf_init(&sql, 65536);
	buf_printf(&sql, "SELECT count(*) FROM (SELECT 1 FROM ");
	db_quote(&sql, table);
	buf_printf(&sql, " LIMIT %d)", INDEX_AFTER_ROWS + 1);
	if (db_int(r->db, buf_str(&sql), &rows, NULL) == 0)
		large = rows > INDEX_AFTER_ROWS;
	buf_done(&sql);
	return large;
}

/* Is the index created before the rows? A large table's is, unless it depends on SQLite's version:
 * such an index might refuse rows, which the cluster keeps if the index is created after them. */
static bool comes_first(const struct restore *r, const struct layout_object *o)
{
	return r->o->indexes_first ||
	       (is_large(r, o->table) &&
		!sql_derived_index_depends(r->db, o->table, slice_str(o->sql)));
}

/* First creates the indexes of large tables; after the rows, the others. */
static int make_indexes(struct restore *r, bool first, struct err *e)
{
	int rc = 0;

	for (size_t i = 0; i < r->l->objects_n && !rc; i++) {
		const struct layout_object *o = &r->l->objects[i];
		if (o->kind != LAYOUT_INDEX || r->made[i] || (first && !comes_first(r, o)))
			continue;
		rc = run_one(r, "index", o->name, o->sql, e);
		r->made[i] = true;
	}
	if (rc == ERR_TIMEOUT && e)
		e->detail.reason = REASON_SLOW_INDEX;
	return rc;
}

static int make_objects(struct restore *r, enum layout_kind kind, const char *what, struct err *e)
{
	int rc = 0;

	for (size_t i = 0; i < r->l->objects_n && !rc; i++) {
		const struct layout_object *o = &r->l->objects[i];
		if (o->kind == kind && !restore_files_is_marker(o) &&
		    strcmp(o->name, RESTORE_UNFINISHED) != 0)
			rc = run_one(r, what, o->name, o->sql, e);
	}
	return rc;
}

/* Restores the counters of AUTOINCREMENT, which may be higher than the ids of the rows. */
static int fill_sequences(struct restore *r, struct err *e)
{
	static const char clear[] = "DELETE FROM sqlite_sequence",
			  insert[] = "INSERT INTO sqlite_sequence(name, seq) VALUES(?, ?)";
	sqlite3_stmt *stmt = NULL;
	struct buf row;
	int rc, more;

	if (!r->l->sequences)
		return 0;
	buf_init(&row, 65536);
	rc = db_prepare(r->db, "SELECT name, seq FROM sqlite_sequence", &stmt, e);
	sender_hold(r->sender);
	if (!rc)
		rc = sender_add(r->sender, slice_str(clear), NULL, 0, e);
	while (!rc && (more = db_step(stmt, e)) != 0) {
		struct value values[2];
		if (more < 0) {
			rc = more;
			break;
		}
		values[0] = db_column(stmt, 0);
		values[1] = db_column(stmt, 1);
		buf_clear(&row);
		value_put(&row, &values[0]);
		value_put(&row, &values[1]);
		content_add(&r->sequences, buf_slice(&row));
		rc = sender_add(r->sender, slice_str(insert), values, 2, e);
	}
	int sent = sender_release(r->sender, rc ? NULL : e);
	if (!rc && !sent)
		rc = sender_finish(r->sender, e);
	sqlite3_finalize(stmt);
	buf_done(&row);
	return rc ? rc : sent;
}

static void on_rows_progress(void *ctx, const struct layout_table *t, uint64_t rows)
{
	tell(ctx, "rows of", t->name, rows);
}

static int compare(struct restore *r, const struct layout_table *t, const struct content *want,
		   struct err *e)
{
	struct content have = {0};
	int rc = content_of_cluster(r->o->client, r->o->namespace, t, r->o->interrupted, &have, e);

	if (rc || content_eq(&have, want))
		return rc;
	if (have.rows != want->rows)
		return err_set(e, ERR_CORRUPT,
			       "table %s has %" PRIu64 " rows, but the file has %" PRIu64
			       "; did another client write to it during the restore?",
			       t->name, have.rows, want->rows);
	return err_set(e, ERR_CORRUPT,
		       "table %s has the same number of rows as the file, but different content; "
		       "did another client write to it during the restore?",
		       t->name);
}

static int verify(struct restore *r, struct err *e)
{
	static char name[] = "name", seq[] = "seq", sequences[] = "sqlite_sequence";
	char *columns[] = {name, seq};
	size_t keys[] = {0};
	struct layout_table t = {
		.name = sequences,
		.columns = columns,
		.columns_n = 2,
		.keys = keys,
		.keys_n = 1,
	};
	int rc = 0;

	for (size_t i = 0; i < r->l->tables_n && !rc; i++) {
		tell(r, "comparing", r->l->tables[i].name, 0);
		if (r->l->tables[i].filled)
			rc = compare(r, &r->l->tables[i], &r->contents[i], e);
	}
	if (!rc && r->l->sequences)
		rc = compare(r, &t, &r->sequences, e);
	return rc;
}

static int fill_all(struct restore *r, struct restore_result *ret_result, struct err *e)
{
	struct fill f = {
		.db = r->db,
		.layout = r->l,
		.sender = r->sender,
		.on_progress = on_rows_progress,
		.ctx = r,
		.contents = r->contents,
	};
	int rc = make_tables(r, e);

	/* Continuous backup ships a chunk when it sees its row, so the chunks come first. The
	 * tables are then filled in the order of their creation, fs_super before fs_chunk. */
	if (!rc && r->o->contents)
		rc = contents_store(r->o->contents, e);
	if (!rc)
		rc = make_indexes(r, true, e);
	uint64_t begin_us = clock_mono_us();
	if (!rc && r->o->unchecked)
		rc = switch_checks(r, false, e);
	if (!rc)
		rc = fill_tables(&f, e);
	if (!rc && r->o->unchecked)
		rc = switch_checks(r, true, e);
	ret_result->fill_us = clock_mono_us() - begin_us;
	if (!rc)
		rc = fill_sequences(r, e);
	if (!rc)
		rc = make_indexes(r, false, e);
	if (!rc)
		rc = set_number(r, "user_version", r->l->user_version, e);
	if (!rc)
		rc = set_number(r, "application_id", r->l->application_id, e);
	if (!rc && r->l->analyzed)
		rc = run_one(r, "statistics", "", LEGACY_ANALYZE_SAMPLES, e);
	if (!rc)
		rc = make_objects(r, LAYOUT_VIEW, "view", e);
	if (!rc)
		rc = make_objects(r, LAYOUT_TRIGGER, "trigger", e);
	if (!rc)
		rc = verify(r, e);
	if (!rc && r->o->contents)
		rc = contents_confirm(r->o->contents, e);
	if (!rc)
		rc = restore_admit_queues(r->o, e);
	return rc ? rc : mark_finished(r, e);
}

int restore_fill(sqlite3 *db, const struct layout *l, const struct restore_options *o,
		 struct restore_result *ret_result, struct err *e)
{
	struct restore r = {
		.o = o,
		.db = db,
		.l = l,
		.contents = calloc(l->tables_n + 1, sizeof *r.contents),
		.made = calloc(l->objects_n + 1, sizeof *r.made),
	};
	struct sender_options so = {
		.client = o->client,
		.namespace = o->namespace,
		.window = WINDOW,
		.flags = SQL_NO_FOREIGN_KEYS,
		.timeout_ms = TIMEOUT_MS,
		.interrupted = o->interrupted,
	};
	struct restore_result result = {.tables = l->tables_n};
	int rc = r.contents && r.made ? sender_new(&r.sender, &so, e)
				      : err_set(e, ERR_NOMEM, "no memory to restore");

	/* A transaction gives a consistent view, even if somebody writes to the file. */
	if (!rc)
		rc = db_exec(db, "BEGIN", e);
	if (!rc && !user_shard_number(o->namespace)) /* else target_make() has marked it */
		rc = mark_unfinished(&r, e);
	if (!rc)
		rc = fill_all(&r, &result, e);
	sqlite3_exec(db, "ROLLBACK", NULL, NULL, NULL);
	for (size_t i = 0; i < l->tables_n && r.contents; i++) {
		result.rows += r.contents[i].rows;
		result.bytes += r.contents[i].bytes;
	}
	sender_free(r.sender);
	free(r.contents);
	free(r.made);
	if (!rc)
		*ret_result = result;
	return rc;
}
