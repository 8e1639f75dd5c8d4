#include "agent/store/rows/digest.h"

#include "agent/store/schema/schema.h"
#include "agent/store/sqlite/own_sql.h"
#include "common/array.h"
#include "common/clock.h"
#include "common/mysql/marks.h"
#include "common/proto/record.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define XXH_STATIC_LINKING_ONLY
#define XXH_INLINE_ALL
#include <xxhash.h>

#define ROWS_BETWEEN_LOOKS 128 /* rows between two checks of the clock */
#define ROW_BYTES_MAX (1u << 30)

struct digest {
	struct connection *c;
	struct schema schema;
	XXH3_state_t *hash;	/* of all */
	XXH3_state_t *of_table; /* of the current table */
	XXH3_state_t *of_generated;
	int generated_n; /* trailing columns of `rows` that are hashed into of_generated */
	char **tables;	 /* not processed yet; taken from the end */
	size_t tables_n;
	char *table;	    /* the current table; NULL: one of fixed_parts */
	sqlite3_stmt *rows; /* of the current part; NULL: begin the next one */
	int part;	    /* number of fixed parts begun */
	struct digest_table *done;
	size_t done_n;
	struct buf scratch;
};

/* Queries that are hashed before the tables. */
static const char *const fixed_parts[] = {
	"SELECT type, name, tbl_name, sql FROM sqlite_schema WHERE tbl_name NOT LIKE 'drover\\_%' "
	"ESCAPE '\\' ORDER BY name, type",
	"PRAGMA user_version",
	"PRAGMA application_id",
	"SELECT client, sequence, idx, ordinal, answer FROM drover_sessions ORDER BY client",
};
#define DEFINITION_PARTS 3 /* the leading fixed_parts that describe the schema */
#define FIXED_PARTS ((int)(sizeof fixed_parts / sizeof fixed_parts[0]))

static int list_tables(struct digest *d, struct err *e)
{
	sqlite3_stmt *stmt = NULL;
	int code = connection_prepare(d->c,
				      "SELECT name FROM sqlite_schema WHERE type='table' AND "
				      "rootpage>0 AND name NOT LIKE 'drover\\_%' ESCAPE '\\' "
				      "ORDER BY name DESC",
				      &stmt, e);

	while (own_sql_next(d->c, stmt, &code, e)) {
		const char *name = (const char *)sqlite3_column_text(stmt, 0);
		if (ARRAY_GROW(d->tables, d->tables_n) && (d->tables[d->tables_n] = strdup(name)))
			d->tables_n++;
		else
			code = err_set(e, ERR_NOMEM, "no memory for a digest");
	}
	sqlite3_finalize(stmt);
	return code;
}

int digest_new(struct digest **ret_digest, struct connection *c, struct err *e)
{
	struct digest *d = calloc(1, sizeof *d);

	if (!d)
		return err_set(e, ERR_NOMEM, "no memory for a digest");
	d->c = c;
	schema_init(&d->schema, c);
	buf_init(&d->scratch, ROW_BYTES_MAX);
	d->hash = XXH3_createState();
	d->of_table = XXH3_createState();
	d->of_generated = XXH3_createState();
	int code = d->hash && d->of_table && d->of_generated
			   ? list_tables(d, e)
			   : err_set(e, ERR_NOMEM, "no memory for a digest");
	if (!code && !(d->done = calloc(d->tables_n + 1, sizeof *d->done)))
		code = err_set(e, ERR_NOMEM, "no memory for a digest");
	if (code) {
		digest_free(d);
		return code;
	}
	XXH3_128bits_reset(d->hash);
	*ret_digest = d;
	return 0;
}

void digest_free(struct digest *d)
{
	if (!d)
		return;
	sqlite3_finalize(d->rows);
	schema_done(&d->schema);
	for (size_t i = 0; i < d->tables_n; i++)
		free(d->tables[i]);
	free(d->tables);
	free(d->table);
	for (size_t i = 0; i < d->done_n; i++)
		free(d->done[i].name);
	free(d->done);
	buf_done(&d->scratch);
	XXH3_freeState(d->hash);
	XXH3_freeState(d->of_table);
	XXH3_freeState(d->of_generated);
	free(d);
}

const struct digest_table *digest_tables(const struct digest *d, size_t *ret_n)
{
	*ret_n = d->done_n;
	return d->done;
}

static void append_columns(sqlite3_str *sql, const struct record_table *def)
{
	struct rd columns = def->columns;

	if (def->rowid_name.n)
		connection_append_name(sql, def->rowid_name);
	for (uint32_t i = 0; i < def->columns_n; i++) {
		if (i || def->rowid_name.n)
			sqlite3_str_appendall(sql, ",");
		connection_append_name(sql, rd_bytes(&columns));
	}
}

/* NULL: no memory. */
static char *rows_sql(const struct schema_table *t)
{
	struct record_table def;
	sqlite3_str *sql;
	bool sound = record_table_decode(buf_slice(&t->definition), &def);

	assert(sound);
	sql = sqlite3_str_new(NULL);
	sqlite3_str_appendall(sql, "SELECT ");
	append_columns(sql, &def);
	struct rd generated = rd_of(buf_slice(&t->generated));
	for (uint64_t n = rd_varint(&generated); n > 0; n--) {
		sqlite3_str_appendall(sql, ",");
		connection_append_name(sql, rd_bytes(&generated));
	}
	sqlite3_str_appendf(sql, " FROM main.\"%w\" ORDER BY ", t->name);
	if (t->rowid)
		sqlite3_str_appendall(sql, "1");
	for (uint32_t i = 0; i < t->keys_n; i++)
		sqlite3_str_appendf(sql, "%s%u", i ? "," : "", t->keys[i] + 1);
	return sqlite3_str_finish(sql);
}

/* Begins a table. */
static int begin_table(struct digest *d, const char *name, struct err *e)
{
	struct schema_table *t = NULL;
	char *sql;
	int code;

	XXH3_128bits_reset(d->of_table);
	if (strcmp(name, "sqlite_sequence") == 0)
		return connection_prepare(
			d->c, "SELECT name, seq FROM main.sqlite_sequence ORDER BY 1, 2", &d->rows,
			e);
	if (strncmp(name, "sqlite_", 7) == 0) {
		sql = sqlite3_mprintf("SELECT * FROM main.\"%w\" ORDER BY 1, 2", name);
	} else {
		code = schema_table(&d->schema, name, &t, e);
		if (!code && (!t || t->refusal))
			code = err_set(e, ERR_CORRUPT, "table %s: %s", name,
				       t ? t->refusal : "not there");
		if (code)
			return code;
		sql = rows_sql(t);
		d->generated_n = (int)t->generated_n;
		XXH3_128bits_reset(d->of_generated);
	}
	if (!sql)
		return err_set(e, ERR_NOMEM, "no memory for a digest");
	code = connection_prepare(d->c, sql, &d->rows, e);
	sqlite3_free(sql);
	return code;
}

static void put_definition(struct buf *b, struct value sql)
{
	struct buf declared;

	buf_init(&declared, ROW_BYTES_MAX);
	marks_put_declared(&declared, sql.s);
	sql.s = buf_slice(&declared);
	value_put(b, &sql);
	b->failed |= !buf_ok(&declared);
	buf_done(&declared);
}

static bool hash_columns(struct digest *d, XXH3_state_t *hash, int from, int to)
{
	bool schema = !d->table && d->part == 1;

	buf_clear(&d->scratch);
	for (int i = from; i < to; i++) {
		struct value v = value_of_column(d->rows, i);
		if (schema && i == to - 1 && v.type == VALUE_TEXT)
			put_definition(&d->scratch, v);
		else
			value_put(&d->scratch, &v);
	}
	if (buf_ok(&d->scratch))
		XXH3_128bits_update(hash, d->scratch.data, d->scratch.len);
	return buf_ok(&d->scratch);
}

/* Hashes one row; SQLITE_ROW, or how stepping ended. */
static int hash_row(struct digest *d)
{
	int rc = sqlite3_step(d->rows);

	if (rc != SQLITE_ROW)
		return rc;
	int n = sqlite3_column_count(d->rows), ordinary_n = n - d->generated_n;
	if (!hash_columns(d, d->table ? d->of_table : d->hash, 0, ordinary_n) ||
	    (d->generated_n && !hash_columns(d, d->of_generated, ordinary_n, n)))
		return SQLITE_NOMEM;
	return SQLITE_ROW;
}

static int step_error(struct digest *d, int rc, struct err *e)
{
	return rc == SQLITE_NOMEM ? err_set(e, ERR_NOMEM, "no memory for a digest")
				  : connection_error(d->c, e);
}

static void put_hex(const XXH3_state_t *of, char *ret_hex)
{
	XXH128_hash_t h = XXH3_128bits_digest(of);

	snprintf(ret_hex, 33, "%016llx%016llx", (unsigned long long)h.high64,
		 (unsigned long long)h.low64);
}

static void end_part(struct digest *d)
{
	sqlite3_finalize(d->rows);
	d->rows = NULL;
	if (!d->table) {
		/* A separator, so that rows of different parts cannot be confused. */
		XXH3_128bits_update(d->hash, "\xff", 1);
		return;
	}
	struct digest_table *done = &d->done[d->done_n];
	put_hex(d->of_table, done->hex);
	if (d->generated_n)
		put_hex(d->of_generated, done->generated);
	d->generated_n = 0;
	XXH3_128bits_update(d->hash, d->table, strlen(d->table) + 1);
	XXH3_128bits_update(d->hash, done->hex, sizeof done->hex);
	if (strncmp(d->table, "sqlite_", 7) == 0) {
		free(d->table);
	} else {
		done->name = d->table;
		d->done_n++;
	}
	d->table = NULL;
}

/* 1: the next part has begun; 0: there is none. */
static int begin_next(struct digest *d, struct err *e)
{
	int code;

	if (d->part < FIXED_PARTS) {
		code = connection_prepare(d->c, fixed_parts[d->part++], &d->rows, e);
		return code ? code : 1;
	}
	if (d->tables_n == 0)
		return 0;
	d->table = d->tables[--d->tables_n];
	code = begin_table(d, d->table, e);
	return code ? code : 1;
}

int digest_step(struct digest *d, uint32_t slice_ms, char *ret_hex, struct err *e)
{
	uint64_t until = clock_mono_us() + (uint64_t)slice_ms * 1000;

	for (unsigned n = 1;; n++) {
		if (!d->rows) {
			int more = begin_next(d, e);
			if (more == 0)
				put_hex(d->hash, ret_hex);
			if (more <= 0)
				return more;
		}
		int rc = hash_row(d);
		if (rc == SQLITE_DONE)
			end_part(d);
		else if (rc != SQLITE_ROW)
			return step_error(d, rc, e);
		if (n % ROWS_BETWEEN_LOOKS == 0 && clock_mono_us() >= until)
			return 1;
	}
}

int digest_definitions(struct connection *c, char *ret_hex, struct err *e)
{
	XXH3_state_t hash;
	struct digest d = {.c = c, .hash = &hash};
	int code = 0, rc;

	XXH3_INITSTATE(&hash);
	XXH3_128bits_reset(&hash);
	buf_init(&d.scratch, ROW_BYTES_MAX);
	while (!code && d.part < DEFINITION_PARTS && (code = begin_next(&d, e)) == 1) {
		while ((rc = hash_row(&d)) == SQLITE_ROW)
			;
		code = rc == SQLITE_DONE ? 0 : step_error(&d, rc, e);
		end_part(&d);
	}
	buf_done(&d.scratch);
	if (!code)
		put_hex(&hash, ret_hex);
	return code;
}
