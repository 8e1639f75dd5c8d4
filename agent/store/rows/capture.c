#include "agent/store/rows/capture.h"

#include "agent/store/hints/word_index.h"
#include "agent/store/rows/large_write.h"
#include "agent/store/rows/old_values.h"
#include "agent/store/rows/row_image.h"
#include "agent/store/schema/absent.h"
#include "agent/store/schema/conform.h"
#include "agent/store/schema/gate_rows.h"
#include "agent/store/schema/held.h"
#include "agent/store/schema/suspended_keys.h"
#include "common/mysql/temporary.h"
#include "common/proto/merge.h"
#include "common/proto/origin.h"
#include "common/proto/record_legacy.h"

#include <assert.h>
#include <math.h>
#include <string.h>

#define ROW_TOO_LARGE "a row is larger than one log entry can hold"
#define ROWS_TOO_LARGE                                                                         \
	"the row before and after the change is larger than one log entry can hold; make the " \
	"row smaller, or use ALTER NAMESPACE to set FEED_ROWS = 'CHANGED'"
#define ENTRY_TOO_LARGE                                                                          \
	"the request changes more than one log entry can hold; change fewer rows at a time, or " \
	"see limits.write_mb"

void capture_init(struct capture *k, struct connection *c, struct schema *schema)
{
	memset(k, 0, sizeof *k);
	k->connection = c;
	k->schema = schema;
}

int capture_attach(struct capture *k, struct err *e)
{
	int code = hook_columns_check(e);

	return code ? code : absent_value(&k->absent, e);
}

static void fail(struct capture *k, int code, const char *what, const char *table)
{
	if (!k->failed)
		k->failed = err_set(&k->err, code, "%s (table %s)", what, table);
}

static bool has_images(const struct capture *k, const struct schema_table *t)
{
	return k->whole && !temporary_is(slice_str(t->name));
}

/* Gives the table a number in this payload and writes its definition before the first use. */
static uint8_t table_number(struct capture *k, struct schema_table *t)
{
	if (t->number_batch == k->batch && k->numbered[t->number] == t)
		return t->number;
	uint8_t number = (uint8_t)(k->numbers_n++ % RECORD_TABLES_MAX);
	k->numbered[number] = t;
	t->number = number;
	t->number_batch = k->batch;
	if (has_images(k, t))
		record_put_whole_table(k->out, number, buf_slice(&t->definition),
				       buf_slice(&t->generated));
	else
		record_put_table(k->out, number, buf_slice(&t->definition));
	return number;
}

static void number_anew(struct capture *k)
{
	k->batch++;
	memset(k->numbered, 0, sizeof k->numbered);
}

static const char *too_large(const struct capture *k)
{
	if (k->large)
		return k->whole ? ROWS_TOO_LARGE : ROW_TOO_LARGE;
	return ENTRY_TOO_LARGE;
}

void capture_end_full_part(struct capture *k)
{
	struct buf *b = k->out;
	size_t len = b->len;

	if (!k->large || k->failed || !buf_ok(b) || !large_write_is_full(k->large, len - k->start))
		return;
	record_put_end(b, slice_of("", 1)); /* RECORD_ANSWER_NONE */
	if (!buf_ok(b))
		return;
	assert(b->len == len + CAPTURE_PART_END_BYTES);
	k->failed = large_write_add(k->large, slice_from(buf_slice(b), k->start), &k->err);
	buf_cut(b, k->failed ? len : k->items_at);
	number_anew(k);
}

/* Call it after each row. `table` is for the error message. */
static void watch_size(struct capture *k, const char *table)
{
	if (!buf_ok(k->out) || k->out->len > k->len_max)
		fail(k, ERR_LIMIT, too_large(k), table);
	capture_end_full_part(k);
}

static void put_rowid(struct buf *b, int64_t rowid)
{
	wire_svarint(b, rowid);
}

static bool get_new(struct capture *k, sqlite3 *db, int at, sqlite3_value **ret_value)
{
	if (sqlite3_preupdate_new(db, at, ret_value) == SQLITE_OK)
		return true;
	fail(k, ERR_NOMEM, "a changed row could not be read", "?");
	return false;
}

static bool get_old(struct capture *k, sqlite3 *db, int at, sqlite3_value **ret_value)
{
	if (sqlite3_preupdate_old(db, at, ret_value) == SQLITE_OK)
		return true;
	fail(k, ERR_NOMEM, "a changed row could not be read", "?");
	return false;
}

/* Sets a bit of a mask, given by its offset, because the payload may move while it grows. */
static void mask_set(struct buf *b, size_t mask_at, uint32_t column)
{
	if (buf_ok(b))
		record_mask_set(b->data + mask_at, column);
}

static size_t mask_begin(struct buf *b, uint32_t columns_n)
{
	size_t n = RECORD_MASK_BYTES(columns_n), at = b->len;
	uint8_t *to = buf_reserve(b, n);

	if (to && n) {
		memset(to, 0, n);
		b->len += n;
	}
	return at;
}

static struct capture_touched *find_touched(struct capture *k, const struct schema_table *t,
					    int64_t rowid)
{
	for (uint32_t i = 0; i < k->touched_n; i++)
		if (k->touched[i].table == t && k->touched[i].rowid == rowid)
			return &k->touched[i];
	return NULL;
}

static void forget_touched(struct capture *k)
{
	while (k->touched_n)
		buf_done(&k->touched[--k->touched_n].before);
	buf_done(&k->unchecked);
}

/* Writes the image of the old row. The records do not have a blob write yet, so a row that is
 * deleted after one has the image from before it. */
static void put_old_image(struct capture *k, struct schema_table *t, int op)
{
	struct capture_touched *row = find_touched(k, t, k->stored_rowid);

	if (k->failed)
		return;
	if (!row) {
		k->failed = row_image_old(k->out, k->connection, t, k->stored_rowid, NULL, &k->err);
	} else if (op == SQLITE_DELETE) {
		buf_append(k->out, row->before.data, row->before.len);
		buf_done(&row->before);
		*row = k->touched[--k->touched_n];
	} else {
		fail(k, ERR_UNSUPPORTED, "a statement updates a row after writing into its blob",
		     t->name);
	}
}

static void put_new_image(struct capture *k, struct schema_table *t, int op, uint32_t first)
{
	if (!k->failed)
		k->failed = row_image_new(k->out, k->connection, t, op, first, &k->err);
}

/* Whether the new row lacks columns that have a default. It was then copied in stored form from a
 * row that is older than the column. */
static bool lacks_columns(struct capture *k, sqlite3 *db, const struct schema_table *t)
{
	for (uint32_t i = t->columns_n; i-- > 0;) {
		sqlite3_value *v;
		if (!t->columns[i].has_default)
			continue;
		if (!get_new(k, db, t->columns[i].at[HOOK_INSERTED], &v))
			return false;
		if (v == k->absent)
			return true;
	}
	return false;
}

static void put_insert(struct capture *k, sqlite3 *db, struct schema_table *t, int64_t rowid)
{
	struct buf *b = k->out;
	uint8_t number = table_number(k, t);
	bool some = lacks_columns(k, db, t), whole = has_images(k, t);
	size_t mask_at = 0;

	record_put_row(b, RECORD_INSERT | (some ? RECORD_SOME : 0), number);
	if (whole)
		put_new_image(k, t, SQLITE_INSERT, some ? 0 : t->columns_n);
	if (t->rowid)
		put_rowid(b, rowid);
	if (some)
		mask_at = mask_begin(b, t->columns_n);
	for (uint32_t i = 0; i < t->columns_n; i++) {
		sqlite3_value *v;
		if (!get_new(k, db, t->columns[i].at[HOOK_INSERTED], &v))
			return;
		if (some) {
			if (v == k->absent && t->columns[i].has_default)
				continue;
			mask_set(b, mask_at, i);
		}
		struct value value =
			whole ? row_image_value(&t->columns[i], v) : value_of_sqlite(v);
		value_put(b, &value);
	}
	if (t->autoincrement) {
		if (t->inserted_request != k->request || rowid > t->inserted_max)
			t->inserted_max = rowid;
		t->inserted_request = k->request;
	}
}

/* Whether the value may be an integer that was converted to a real and lost digits. */
static bool lost_digits(const struct schema_column *column, const struct value *v)
{
	return column->mistyped && v->type == VALUE_REAL && fabs(v->r) >= 9007199254740992.0 &&
	       fabs(v->r) <= 9223372036854775808.0;
}

static void put_key(struct capture *k, sqlite3 *db, struct schema_table *t, int64_t rowid)
{
	if (t->rowid) {
		put_rowid(k->out, rowid);
		return;
	}
	for (uint32_t i = 0; i < t->keys_n; i++) {
		const struct schema_column *column = &t->columns[t->keys[i]];
		sqlite3_value *v;
		if (!get_old(k, db, column->at[HOOK_OLD], &v))
			return;
		struct value value = value_of_sqlite(v);
		if (lost_digits(column, &value))
			fail(k, ERR_UNSUPPORTED,
			     "cannot change a row whose key contains an integer above 2^53; put "
			     "the key columns first in the table, or use a rowid",
			     t->name);
		value_put(k->out, &value);
	}
}

/* Type checks that SQLite makes only for an INSERT: see schema.h. */
static void check_types(struct capture *k, sqlite3 *db, const struct schema_table *t)
{
	for (uint32_t i = 0; i < t->typed_n; i++) {
		sqlite3_value *v;
		if (!get_new(k, db, t->typed[i].update_at, &v))
			return;
		int is = sqlite3_value_type(v);
		char type = t->typed[i].type;
		bool fits = is == SQLITE_NULL	   ? true
			    : is == SQLITE_INTEGER ? type == 'I' || type == 'R'
			    : is == SQLITE_FLOAT   ? type == 'R'
			    : is == SQLITE_TEXT	   ? type == 'T'
						   : type == 'B';
		if (!fits)
			fail(k, ERR_SQL,
			     "a STRICT table cannot store a value of the wrong type in a generated "
			     "column",
			     t->name);
	}
}

/* Sets the bits of the columns that the record needs, and returns whether there are any. */
static bool find_changes(struct capture *k, sqlite3 *db, struct schema_table *t, uint8_t *mask,
			 bool *changed)
{
	bool any = *changed;

	memset(mask, 0, RECORD_MASK_BYTES(t->columns_n));
	for (uint32_t i = 0; i < t->columns_n; i++) {
		const struct schema_column *column = &t->columns[i];
		sqlite3_value *old, *new;
		if (!get_old(k, db, column->at[HOOK_OLD], &old) ||
		    !get_new(k, db, column->at[HOOK_UPDATED], &new))
			return false;
		old = schema_value(&t->columns[i], old);
		struct value was = value_of_sqlite(old), is = value_of_sqlite(new);
		/* The old value is uncertain if the row lacks the column and its default is
		 * unknown, or if the hook may have reported an integer as a real. */
		bool unknown = (old == k->absent && column->has_default) ||
			       (was.type == VALUE_REAL && column->mistyped);
		bool equal = value_eq(&was, &is);
		/* A record needs at least one value. */
		bool fills = k->keeps_unchanged && !any && i + 1 == t->columns_n;
		if (!unknown && equal && !fills)
			continue;
		*changed |= !equal;
		record_mask_set(mask, i);
		any = true;
	}
	return any;
}

/* Returns whether the row has changed at all. */
static bool put_update(struct capture *k, sqlite3 *db, struct schema_table *t, int64_t rowid,
		       int64_t new_rowid)
{
	uint8_t number = table_number(k, t), mask[RECORD_MASK_BYTES(RECORD_COLUMNS_MAX)];
	bool moved = t->rowid && rowid != new_rowid, changed = moved;
	struct buf *b = k->out;
	sqlite3_value *v;

	check_types(k, db, t);
	if (!find_changes(k, db, t, mask, &changed)) {
		k->records--;
		return false;
	}
	if (!has_images(k, t))
		old_values_put(k, t, mask);
	record_put_row(b, RECORD_UPDATE | (moved ? RECORD_MOVED : 0), number);
	if (has_images(k, t)) {
		put_old_image(k, t, SQLITE_UPDATE);
		put_new_image(k, t, SQLITE_UPDATE, t->columns_n);
	}
	put_key(k, db, t, rowid);
	if (moved)
		put_rowid(b, new_rowid);
	buf_append(b, mask, RECORD_MASK_BYTES(t->columns_n));
	for (uint32_t i = 0; i < t->columns_n; i++) {
		if (record_mask_has(mask, i) &&
		    get_new(k, db, t->columns[i].at[HOOK_UPDATED], &v)) {
			struct value is = value_of_sqlite(v);
			value_put(b, &is);
		}
	}
	return changed;
}

static void put_delete(struct capture *k, sqlite3 *db, struct schema_table *t, int64_t rowid)
{
	uint8_t number = table_number(k, t);

	k->deleted++;
	if (!has_images(k, t))
		old_values_put(k, t, NULL);
	record_put_row(k->out, RECORD_DELETE, number);
	if (has_images(k, t))
		put_old_image(k, t, SQLITE_DELETE);
	put_key(k, db, t, rowid);
}

static void entry(struct capture *k, struct schema_table *t, int64_t rowid)
{
	if (find_touched(k, t, rowid))
		return;
	if (k->touched_n == CAPTURE_TOUCHED_MAX) {
		fail(k, ERR_UNSUPPORTED, "a statement writes into too many blobs in place",
		     t->name);
		return;
	}
	struct capture_touched *row = &k->touched[k->touched_n++];
	*row = (struct capture_touched){.table = t, .rowid = rowid};
	buf_init(&row->before, k->len_max);
	if (has_images(k, t))
		k->failed = row_image_old(&row->before, k->connection, t, rowid, NULL, &k->err);
	if (!buf_ok(&row->before))
		fail(k, ERR_LIMIT, too_large(k), t->name);
}

static bool of_interest(const struct capture *k, const char *db_name, const char *name)
{
	if (k->mode == CAPTURE_OFF || k->failed || strcmp(db_name, "main") != 0)
		return false;
	if ((name[0] == 's' && strncmp(name, "sqlite_", 7) == 0) ||
	    (name[0] == 'd' && strncmp(name, "drover_", 7) == 0 && !temporary_is(slice_str(name)) &&
	     !merge_is_bookkeeping(slice_str(name))))
		return false;
	return k->mode != CAPTURE_CASCADES || strcmp(name, k->dropped) != 0;
}

static struct schema_table *find_table(struct capture *k, const char *name)
{
	struct schema_table *t = k->last;

	if (t && strcmp(t->name, name) == 0)
		return t;
	if (schema_table(k->schema, name, &t, &k->err)) {
		k->failed = k->err.code;
		return NULL;
	}
	if (!t || t->refusal) {
		fail(k, ERR_UNSUPPORTED, t ? t->refusal : "not in the schema", name);
		return NULL;
	}
	k->last = t;
	return t;
}

static bool is_shadow(struct capture *k, struct schema_table *t)
{
	if (!k->schema->virtual_tables || k->failed)
		return false;
	k->failed = relations_load(k->schema, t, &k->err);
	return !k->failed && t->relations->shadow;
}

static void put_change(struct capture *k, sqlite3 *db, struct schema_table *t, int op,
		       int64_t rowid, int64_t new_rowid)
{
	if (sqlite3_preupdate_blobwrite(db) >= 0) {
		entry(k, t, rowid);
		return;
	}
	if (k->observe)
		k->observe(k->observe_ctx, db, op, t->name);
	k->records++;
	bool same = false;
	switch (op) {
	case SQLITE_INSERT:
		put_insert(k, db, t, new_rowid);
		break;
	case SQLITE_UPDATE:
		same = !put_update(k, db, t, rowid, new_rowid);
		break;
	default:
		put_delete(k, db, t, rowid);
		break;
	}
	if (!is_shadow(k, t))
		tally_row(&k->tally, db, op, new_rowid, same);
	watch_size(k, t->name);
}

static void on_change(void *ctx, sqlite3 *db, int op, const char *db_name, const char *name,
		      sqlite3_int64 rowid, sqlite3_int64 new_rowid)
{
	struct capture *k = ctx;

	if (k->failed && k->rows_until_stop && --k->rows_until_stop == 0)
		sqlite3_interrupt(db);
	if (k->words && k->words->n && (op == SQLITE_DELETE || rowid != new_rowid))
		word_watch_row(k->words, table_hash(name), rowid);
	if (!of_interest(k, db_name, name))
		return;
	if (k->mode == CAPTURE_WATCH) {
		k->stray++;
		return;
	}
	struct schema_table *t = find_table(k, name);
	if (!t)
		return;
	if (k->write_set && (k->failed = relations_load(k->schema, t, &k->err)))
		return;
	if (k->conform && op != SQLITE_DELETE &&
	    (k->failed = conform_note(k->conform, k->schema, t, op, new_rowid, &k->err)))
		return;
	if (t->duplicates && op != SQLITE_DELETE && k->mode == CAPTURE_ROWS &&
	    (k->failed = duplicates_note(&k->unchecked, k->connection, t, op, rowid, new_rowid,
					 &k->err)))
		return;
	if (op != SQLITE_DELETE && k->mode != CAPTURE_NAMES &&
	    (k->failed = gate_rows_admit(k->gate, k->schema, t, op, &k->err)))
		return;
	struct hook_row before = {db, t, op, false, rowid, NULL, false},
			after = {db, t, op, true, new_rowid, NULL, false};
	if (k->foreign && (k->failed = k->foreign_note(k->foreign, t, &before, &after, &k->err)))
		return;
	if (k->write_set && k->mode != CAPTURE_NAMES)
		k->reserve(k, &before, &after);
	uint64_t records = k->records;
	k->stored_rowid = rowid;
	if (k->mode != CAPTURE_NAMES)
		put_change(k, db, t, op, before.rowid, after.rowid);
	if (k->write_set)
		write_set_change(k->write_set, &before, &after,
				 op == SQLITE_UPDATE && k->records == records);
}

void capture_hook(struct capture *k, bool on)
{
	sqlite3_preupdate_hook(k->connection->db, on ? on_change : NULL, on ? k : NULL);
}

void capture_forget_tables(struct capture *k)
{
	memset(k->numbered, 0, sizeof k->numbered);
	k->last = NULL;
	forget_touched(k);
}

void capture_set_whole(struct capture *k, bool whole)
{
	k->whole = whole;
	number_anew(k);
}

void capture_go_on(struct capture *k, struct buf *out, size_t start, size_t payload_max)
{
	k->out = out;
	k->start = start;
	k->len_max = start + payload_max;
	k->records = 0;
	k->numbers_n = 0;
	forget_touched(k);
	k->failed = 0;
	number_anew(k);
}

void capture_start(struct capture *k, struct buf *out, uint64_t namespace, size_t payload_max)
{
	capture_go_on(k, out, out->len, payload_max);
	k->namespace = namespace;
}

void capture_begin(struct capture *k, uint64_t hlc_us, uint64_t client, uint64_t sequence)
{
	k->request++;
	k->client = client;
	k->locks = false;
	if (k->out->len == k->start) {
		k->hlc_us = hlc_us;
		record_put_batch(k->out, k->namespace, hlc_us);
	}
	assert(hlc_us >= k->hlc_us);
	record_put_begin(k->out, hlc_us - k->hlc_us, client, sequence);
	k->items_at = k->out->len;
}

void capture_user(struct capture *k, struct slice account)
{
	if (!k->optional_items)
		record_legacy_put_user(k->out, account);
	else if (account.n)
		record_put_optional(k->out, RECORD_USER, account);
	k->numbered[RECORD_USER_TABLE] = NULL;
	k->items_at = k->out->len;
}

void capture_text(struct capture *k, struct slice sql)
{
	bool temporary = temporary_is_defined(sql);

	record_put_text(k->out, sql);
	k->records++;
	k->locks |= temporary && temporary_locks(sql);
	if (k->write_set && !temporary) {
		k->write_set->defines = true;
		k->write_set->all |= k->write_set->step;
	}
	if (!k->failed && !temporary)
		k->failed = held_check_text(k->schema, sql, k->client, &k->err);
}

void capture_optional(struct capture *k, enum record_kind kind, struct slice content)
{
	assert(k->optional_items || kind == RECORD_ORIGIN);
	if (k->optional_items)
		record_put_optional(k->out, kind, content);
	else
		origin_put_legacy(content, k->out);
	k->records++;
}

void capture_items(struct capture *k, struct slice items, uint64_t records)
{
	buf_append(k->out, items.p, items.n);
	k->records += records;
	number_anew(k);
}

void capture_end(struct capture *k, struct slice answer)
{
	record_put_end(k->out, answer);
}

struct capture_mark capture_mark(const struct capture *k)
{
	return (struct capture_mark){k->out->len, k->records, k->numbers_n,
				     large_write_count(k->large)};
}

void capture_cut(struct capture *k, struct capture_mark mark)
{
	while (k->numbers_n > mark.numbers_n) {
		uint32_t number = --k->numbers_n % RECORD_TABLES_MAX;
		k->numbered[number] = NULL;
	}
	k->out->failed = false;
	if (mark.part < large_write_count(k->large)) {
		buf_cut(k->out, k->start);
		large_write_take_back(k->large, mark.part, k->out);
		number_anew(k);
	}
	buf_cut(k->out, mark.len < k->out->len ? mark.len : k->out->len);
	k->records = mark.records;
	forget_touched(k);
	k->failed = 0;
}

int capture_check(struct capture *k, struct err *e)
{
	if (!k->failed && (!buf_ok(k->out) || k->out->len > k->len_max))
		k->failed = err_set(&k->err, ERR_LIMIT, "%s", too_large(k));
	if (k->failed && e)
		*e = k->err;
	return k->failed;
}

/* "SELECT rowid, a, b FROM t" for the columns that records carry; `one`: only the row ?1. */
static char *rows_sql(const struct schema_table *t, bool one)
{
	struct record_table def;
	sqlite3_str *sql = sqlite3_str_new(NULL);
	bool sound = record_table_decode(buf_slice(&t->definition), &def);

	assert(sound);
	sqlite3_str_appendall(sql, "SELECT ");
	connection_append_name(sql, def.rowid_name);
	for (uint32_t i = 0; i < def.columns_n; i++) {
		sqlite3_str_appendall(sql, ",");
		connection_append_name(sql, rd_bytes(&def.columns));
	}
	sqlite3_str_appendf(sql, " FROM main.\"%w\"", t->name);
	if (one) {
		sqlite3_str_appendall(sql, " WHERE ");
		connection_append_name(sql, def.rowid_name);
		sqlite3_str_appendall(sql, "=?1");
	}
	return sqlite3_str_finish(sql);
}

static int rows_prepare(struct capture *k, const struct schema_table *t, bool one,
			sqlite3_stmt **ret_stmt, struct err *e)
{
	char *sql = rows_sql(t, one);

	if (!sql)
		return err_set(e, ERR_NOMEM, "no memory to read %s", t->name);
	int code = connection_prepare(k->connection, sql, ret_stmt, e);
	sqlite3_free(sql);
	return code;
}

/* Writes the current row of a statement made by rows_sql(). Neither shadow tables nor those of
 * CREATE TABLE AS have generated columns, so the image is at most the old row. */
static int put_read(struct capture *k, struct schema_table *t, sqlite3_stmt *stmt, uint8_t kind,
		    struct slice image, struct err *e)
{
	struct buf *b = k->out;

	record_put_row(b, kind, table_number(k, t));
	buf_append(b, image.p, image.n);
	put_rowid(b, sqlite3_column_int64(stmt, 0));
	size_t mask_at = kind == RECORD_UPDATE ? mask_begin(b, t->columns_n) : 0;
	for (uint32_t i = 0; i < t->columns_n; i++) {
		struct value v = value_of_column(stmt, (int)i + 1);
		if (kind == RECORD_UPDATE)
			mask_set(b, mask_at, i);
		value_put(b, &v);
	}
	k->records++;
	watch_size(k, t->name);
	return capture_check(k, e);
}

int capture_settle(struct capture *k, struct err *e)
{
	struct connection *c = k->connection;
	bool before = c->internal;
	int code = k->unchecked.data ? duplicates_check(&k->unchecked, c, e) : 0;

	while (k->touched_n && !code) {
		struct capture_touched *row = &k->touched[k->touched_n - 1];
		sqlite3_stmt *stmt = NULL;
		code = rows_prepare(k, row->table, true, &stmt, e);
		if (code)
			break;
		c->internal = true;
		sqlite3_bind_int64(stmt, 1, row->rowid);
		int rc = sqlite3_step(stmt);
		/* If there is no row, it was deleted afterwards, which the records say. */
		if (rc == SQLITE_ROW)
			code = put_read(k, row->table, stmt, RECORD_UPDATE, buf_slice(&row->before),
					e);
		else if (rc != SQLITE_DONE)
			code = connection_error(c, e);
		sqlite3_finalize(stmt);
		c->internal = before;
		buf_done(&row->before);
		k->touched_n--;
	}
	return code;
}

int capture_table_rows(struct capture *k, const char *table, struct err *e)
{
	struct connection *c = k->connection;
	struct schema_table *t;
	sqlite3_stmt *stmt = NULL;
	bool before = c->internal;
	int rc, code = schema_table(k->schema, table, &t, e);

	if (code)
		return code;
	if (!t || !t->rowid || t->refusal)
		return err_set(e, ERR_UNSUPPORTED, "table %s: %s", table,
			       t && t->refusal ? t->refusal : "its rows cannot be read");
	code = rows_prepare(k, t, false, &stmt, e);
	if (code)
		return code;
	c->internal = true;
	while (!code && (rc = sqlite3_step(stmt)) != SQLITE_DONE)
		code = rc == SQLITE_ROW ? put_read(k, t, stmt, RECORD_INSERT, slice_str(""), e)
					: connection_error(c, e);
	sqlite3_finalize(stmt);
	c->internal = before;
	return code;
}
