#include "agent/backup/repository/chunk_scan.h"

#include "agent/store/fs/fsdb.h"
#include "agent/store/namespace/namespace.h"
#include "common/proto/record.h"
#include "common/sqlite/message.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* The columns of fs_chunk. */
enum { SESSION, NUMBER, LENGTH, SUM, REFS, SINCE, COPIES, COLUMNS };

#define SELECT_VOLUME "SELECT v FROM fs_super WHERE k = ?"
#define SELECT_CHUNKS                                                                            \
	"SELECT session, number, len, sum, refs, since, copies FROM fs_chunk WHERE refs > 0 OR " \
	"session IN (SELECT session FROM fs_session)"

int chunk_scan_flush(struct chunk_scan *s, struct err *e)
{
	size_t n = s->n;

	s->n = 0;
	return n ? s->take(s->ctx, s->batch, n, e) : 0;
}

/* "1 3 -2", where node 2 has a damaged copy. */
static void parse_nodes(struct slice copies, uint32_t *ret_nodes)
{
	char text[128], *at = text;
	size_t n = 0;

	snprintf(text, sizeof text, "%.*s", (int)copies.n, (const char *)copies.p);
	for (long id; n < CHUNK_SCAN_NODES && (id = strtol(at, &at, 10));) {
		if (id > 0)
			ret_nodes[n++] = (uint32_t)id;
	}
}

static int add_row(struct chunk_scan *s, uint64_t volume, const struct value *row, struct err *e)
{
	/* A row of length 0 has no contents; it only keeps its id from being used. */
	if (!volume || row[LENGTH].type != VALUE_INT || row[LENGTH].i <= 0 ||
	    row[LENGTH].i > CHUNK_BYTES_MAX)
		return 0;
	struct chunk_ref *c = &s->batch[s->n++];
	*c = (struct chunk_ref){.id = {volume, (uint64_t)row[SESSION].i, (uint64_t)row[NUMBER].i},
				.length = (uint32_t)row[LENGTH].i,
				.sum = (uint32_t)row[SUM].i,
				.unused = row[REFS].i == 0};
	if (row[COPIES].type == VALUE_TEXT)
		parse_nodes(row[COPIES].s, c->nodes);
	return s->n == CHUNK_SCAN_BATCH ? chunk_scan_flush(s, e) : 0;
}

/* "immutable" keeps SQLite from creating a WAL or taking locks. */
static int open_immutable(const char *path, sqlite3 **ret_db)
{
	char uri[3 * PATH_MAX + 32], *at = stpcpy(uri, "file:");

	for (; *path; path++)
		at += sprintf(at, "%%%02x", (unsigned char)*path);
	strcpy(at, "?immutable=1");
	connection_start_sqlite();
	return sqlite3_open_v2(uri, ret_db, SQLITE_OPEN_READONLY | SQLITE_OPEN_URI, NULL);
}

/* Takes the first step. A namespace without the table has no rows. */
static int query(sqlite3 *db, const char *sql, sqlite3_stmt **stmt)
{
	sqlite3_finalize(*stmt);
	int code = sqlite3_prepare_v2(db, sql, -1, stmt, NULL);
	if (code != SQLITE_OK) {
		enum reason reason = sqlite_message_reason(sqlite3_errmsg(db));
		return reason == REASON_NO_TABLE || reason == REASON_NO_COLUMN ? SQLITE_DONE : code;
	}
	if (sqlite3_bind_parameter_count(*stmt))
		sqlite3_bind_int(*stmt, 1, FSDB_VOLUME);
	return sqlite3_step(*stmt);
}

int chunk_scan_file(struct chunk_scan *s, const char *dir, uint64_t ns, struct err *e)
{
	char path[PATH_MAX];
	sqlite3 *db = NULL;
	sqlite3_stmt *stmt = NULL;
	uint64_t volume = 0;
	int rc = 0;

	namespace_path(dir, ns, path, sizeof path);
	int step = open_immutable(path, &db);
	if (step == SQLITE_OK && (step = query(db, SELECT_VOLUME, &stmt)) == SQLITE_ROW) {
		volume = (uint64_t)sqlite3_column_int64(stmt, 0);
		rc = s->volumes ? inventory_set_volume(s->volumes, ns, volume, e) : 0;
		step = s->take ? query(db, SELECT_CHUNKS, &stmt) : SQLITE_DONE;
	}
	for (; !rc && step == SQLITE_ROW; step = sqlite3_step(stmt)) {
		struct value row[COLUMNS];
		for (int i = 0; i < COLUMNS; i++)
			row[i] = value_of_column(stmt, i);
		rc = add_row(s, volume, row, e);
	}
	if (!rc && step != SQLITE_DONE)
		rc = err_set(e, ERR_IO, "cannot read %s: %s", path, sqlite3_errmsg(db));
	sqlite3_finalize(stmt);
	sqlite3_close(db);
	return rc;
}

static bool is_table(const struct record *r, const char *name, uint32_t columns_n)
{
	return r->table->columns_n == columns_n && slice_eq(r->table->name, slice_str(name));
}

static int scan_record(struct chunk_scan *s, struct record_iter *it, const struct record *r,
		       struct err *e)
{
	struct value row[COLUMNS] = {0};
	struct record_value v;
	uint64_t ns = it->head.namespace;

	if (r->kind != RECORD_INSERT && r->kind != RECORD_UPDATE)
		return 0;
	if (is_table(r, "fs_super", 1) && r->rowid == FSDB_VOLUME && record_value_next(it, &v))
		return inventory_set_volume(s->volumes, ns, (uint64_t)v.value.i, e);
	if (r->kind != RECORD_INSERT || !is_table(r, "fs_chunk", COLUMNS))
		return 0;
	while (record_value_next(it, &v))
		row[v.column] = v.value;
	/* Skip unreferenced chunks: only a restore inserts them, and it ends their sessions. */
	return row[REFS].i > 0 ? add_row(s, inventory_volume(s->volumes, ns), row, e) : 0;
}

int chunk_scan_entry(struct chunk_scan *s, struct slice payload, struct err *e)
{
	struct record_iter it;
	struct record r;
	int rc = 0, more = 0;

	/* An entry spells out the names of its tables, so most need no decoding. */
	if (!payload.n || !memmem(payload.p, payload.n, "fs_", 3) ||
	    !record_iter_init(&it, payload))
		return 0;
	while (!rc && (more = record_next(&it, &r)) == 1)
		rc = scan_record(s, &it, &r, e);
	return more < 0 ? err_set(e, ERR_CORRUPT, "a log entry cannot be decoded") : rc;
}

static bool is_part_of_heartbeat(const struct record *r)
{
	if (r->kind != RECORD_INSERT && r->kind != RECORD_UPDATE && r->kind != RECORD_DELETE)
		return r->kind == RECORD_TABLE || r->kind == RECORD_BEGIN || r->kind == RECORD_END;
	if (is_table(r, "fs_super", 1))
		return r->rowid == FSDB_WATCHED || r->rowid == FSDB_RESUMED;
	return r->kind == RECORD_UPDATE && slice_eq(r->table->name, slice_str("fs_session"));
}

bool chunk_scan_is_heartbeat(const struct inventory_volumes *volumes, struct slice payload)
{
	struct record_iter it;
	struct record r;
	int more;

	if (!record_iter_init(&it, payload) || it.head.part.count ||
	    !inventory_volume(volumes, it.head.namespace))
		return false;
	while ((more = record_next(&it, &r)) == 1 && is_part_of_heartbeat(&r))
		;
	return more == 0;
}
