#include "agent/store/rows/large_write.h"

#include "agent/store/sqlite/spill.h"
#include "common/proto/record.h"

#include <stdlib.h>

#define PART_BYTES (1u << 20)
#define HEAD_BYTES_MAX 64 /* of a part, without its tables */

struct large_write {
	sqlite3_file *file;
	uint64_t bytes_max, entry_bytes_max;
	struct buf ends;   /* uint64_t: where each part ends in the file */
	struct buf tables; /* struct large_table, after large_write_seal() */
	struct buf part;   /* scratch */
	struct err err;
};

struct large_table {
	struct blob *name;
	uint32_t last; /* the last part that changes it */
};

struct large_write *large_write_new(uint64_t bytes_max, uint64_t entry_bytes_max)
{
	struct large_write *l = calloc(1, sizeof *l);

	if (!l || !(l->file = malloc(spill_file_bytes()))) {
		free(l);
		return NULL;
	}
	spill_open(l->file);
	l->bytes_max = bytes_max;
	l->entry_bytes_max = entry_bytes_max;
	buf_init(&l->ends, UINT32_MAX);
	buf_init(&l->tables, UINT32_MAX);
	buf_init(&l->part, UINT32_MAX);
	return l;
}

static struct large_table *table_at(const struct large_write *l, size_t i)
{
	return i < l->tables.len / sizeof(struct large_table)
		       ? (struct large_table *)(void *)l->tables.data + i
		       : NULL;
}

void large_write_free(struct large_write *l)
{
	if (!l)
		return;
	for (size_t i = 0; table_at(l, i); i++)
		blob_unref(table_at(l, i)->name);
	l->file->pMethods->xClose(l->file);
	free(l->file);
	buf_done(&l->ends);
	buf_done(&l->tables);
	buf_done(&l->part);
	free(l);
}

uint32_t large_write_count(const struct large_write *l)
{
	return l ? (uint32_t)(l->ends.len / sizeof(uint64_t)) : 0;
}

static uint64_t start_of(const struct large_write *l, uint32_t number)
{
	return number ? ((const uint64_t *)(const void *)l->ends.data)[number - 1] : 0;
}

uint64_t large_write_bytes(const struct large_write *l)
{
	return start_of(l, large_write_count(l));
}

bool large_write_is_full(const struct large_write *l, size_t payload_bytes)
{
	return payload_bytes >= PART_BYTES || payload_bytes >= l->entry_bytes_max / 4;
}

static void fail(struct large_write *l, int code, const char *text)
{
	if (!l->err.code)
		err_set(&l->err, code, "%s", text);
}

int large_write_status(const struct large_write *l, struct err *e)
{
	if (!l || !l->err.code)
		return 0;
	*e = l->err;
	return l->err.code;
}

int large_write_add(struct large_write *l, struct slice payload, struct err *e)
{
	uint64_t start = large_write_bytes(l), end = start + payload.n;

	if (end > l->bytes_max)
		return err_set(e, ERR_LIMIT,
			       "the transaction changes more than %llu MiB; change fewer rows at a "
			       "time, or raise the setting limits.write_mb",
			       (unsigned long long)(l->bytes_max >> 20));
	buf_append(&l->ends, &end, sizeof end);
	if (!buf_ok(&l->ends) ||
	    l->file->pMethods->xWrite(l->file, payload.p, (int)payload.n, (int64_t)start))
		fail(l, ERR_LIMIT, "there is no space for the request's changes");
	return large_write_status(l, e);
}

struct slice large_write_read(struct large_write *l, uint32_t number)
{
	uint64_t start = start_of(l, number);
	size_t n = (size_t)(start_of(l, number + 1) - start);

	buf_clear(&l->part);
	uint8_t *to = buf_reserve(&l->part, n);
	if (!to)
		fail(l, ERR_NOMEM, "no memory for the request's changes");
	else if (l->file->pMethods->xRead(l->file, to, (int)n, (int64_t)start))
		fail(l, ERR_IO, "cannot read the request's changes from their temporary file");
	return l->err.code ? slice_str("") : slice_of(to, n);
}

void large_write_take_back(struct large_write *l, uint32_t number, struct buf *out)
{
	struct slice part = large_write_read(l, number);

	buf_append(out, part.p, part.n);
	buf_cut(&l->ends, number * sizeof(uint64_t));
}

static void note_table(struct large_write *l, struct slice name, uint32_t number)
{
	struct large_table *known;

	for (size_t i = 0; (known = table_at(l, i)); i++) {
		if (slice_eq(blob_slice(known->name), name)) {
			known->last = number;
			return;
		}
	}
	struct large_table t = {blob_new(name.p, (uint32_t)name.n), number};
	if (t.name)
		buf_append(&l->tables, &t, sizeof t);
	if (t.name && buf_ok(&l->tables))
		return;
	blob_unref(t.name);
	fail(l, ERR_NOMEM, "no memory for the request's changes");
}

static void survey(struct large_write *l, uint32_t number)
{
	struct record_iter it;
	struct record r;

	if (!record_iter_init(&it, large_write_read(l, number)))
		return;
	while (record_next(&it, &r) == 1) {
		if (r.kind == RECORD_TEXT)
			fail(l, ERR_LIMIT,
			     "a schema statement cannot follow so many changes in one request; "
			     "send it separately");
		else if (r.kind == RECORD_SEQUENCE)
			note_table(l, r.text, number);
		else if (r.table && r.kind != RECORD_TABLE)
			note_table(l, r.table->name, number);
	}
}

static void put_later(const struct large_write *l, uint32_t number, struct buf *names)
{
	const struct large_table *t;

	for (size_t i = 0; (t = table_at(l, i)); i++)
		if (t->last > number)
			wire_bytes(names, blob_slice(t->name));
}

int large_write_seal(struct large_write *l, struct err *e)
{
	for (uint32_t i = 1; i < large_write_count(l); i++)
		survey(l, i);
	buf_clear(&l->part);
	put_later(l, 0, &l->part);
	size_t head_bytes = HEAD_BYTES_MAX + l->part.len;
	for (uint32_t i = 0; i < large_write_count(l); i++)
		if (start_of(l, i + 1) - start_of(l, i) + head_bytes > l->entry_bytes_max)
			fail(l, ERR_LIMIT, "a row is larger than one log entry can hold");
	return large_write_status(l, e);
}

int large_write_put(struct large_write *l, uint32_t number, uint64_t first, struct buf *out,
		    struct err *e)
{
	struct slice part = large_write_read(l, number);
	struct record_head head;
	struct buf later;

	if (!record_head_decode(part, &head)) {
		fail(l, ERR_IO, "the temporary file of the request's changes is damaged");
		return large_write_status(l, e);
	}
	buf_init(&later, l->entry_bytes_max);
	put_later(l, number, &later);
	head.part = (struct record_part){number, large_write_count(l), first, buf_slice(&later)};
	record_put_head(out, &head);
	buf_append(out, head.items.p, head.items.n);
	if (!buf_ok(out) || !buf_ok(&later))
		fail(l, ERR_NOMEM, "no memory for a log entry");
	buf_done(&later);
	return large_write_status(l, e);
}
