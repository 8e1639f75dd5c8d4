#include "agent/store/online/sorter.h"

#include "agent/store/sqlite/own_sql.h"
#include "common/array.h"

#include <stdlib.h>
#include <string.h>

#define BLOCK_BYTES (16u << 10) /* a block is larger only if a single entry is */
#define BUFFER_BYTES_MAX INT32_MAX

/* An entry's place in a buffer. In a block, each entry follows its item. */
struct sorter_item {
	uint64_t prefix;
	uint32_t offset, size_bytes;
};

struct sorted_run {
	int64_t next_block, end_block; /* rowids */
	struct buf block;
	struct sorter_item item; /* the current entry; without bytes at the end of the run */
};

struct sorter {
	struct connection *c;
	const struct index_key *key;
	sqlite3_stmt *write, *read;
	struct buf entries, items; /* of the run that is being collected */
	int64_t blocks_n;
	size_t merge_bytes; /* the sum of each run's largest block */
	struct sorted_run *runs;
	size_t runs_n;
	/* A tournament: node i has the run that won between nodes 2i and 2i + 1. The leaves begin
	 * at runs_n, and node 1 has the smallest entry. */
	size_t *winners;
	bool has_begun;
	bool compares; /* otherwise entries with equal prefixes keep the order of the input */
};

static int no_memory(struct err *e)
{
	return err_set(e, ERR_NOMEM, "no memory to sort the entries of an index");
}

static struct slice entry_of(const struct buf *b, const struct sorter_item *i)
{
	return slice_of(b->data + i->offset, i->size_bytes);
}

static int compare_items(const void *left, const void *right, void *sorter)
{
	const struct sorter_item *a = left, *b = right;
	const struct sorter *s = sorter;

	return index_key_compare(s->key, entry_of(&s->entries, a), entry_of(&s->entries, b));
}

/* A stable radix sort. Returns the one of the two arrays that has the result. */
static struct sorter_item *sort_by_prefix(struct sorter_item *items, struct sorter_item *spare,
					  size_t n)
{
	uint64_t differing = 0;

	for (size_t i = 0; i < n; i++)
		differing |= items[i].prefix ^ items[0].prefix;
	while (differing) {
		int shift = __builtin_ctzll(differing);
		struct sorter_item *sorted = spare;
		size_t places[257] = {0};

		for (size_t i = 0; i < n; i++)
			places[(uint8_t)(items[i].prefix >> shift) + 1]++;
		for (size_t digit = 1; digit < 256; digit++)
			places[digit] += places[digit - 1];
		for (size_t i = 0; i < n; i++)
			sorted[places[(uint8_t)(items[i].prefix >> shift)]++] = items[i];
		differing &= ~(UINT64_C(0xff) << shift);
		spare = items;
		items = sorted;
	}
	return items;
}

/* NULL: no memory. */
static struct sorter_item *sort_items(struct sorter *s, size_t n)
{
	void *spare = buf_reserve(&s->items, s->items.len + 1);
	struct sorter_item *items = spare ? sort_by_prefix((void *)s->items.data, spare, n) : NULL;

	for (size_t from = 0, end = 0; items && s->compares && from < n; from = end) {
		while (end < n && items[end].prefix == items[from].prefix)
			end++;
		if (end - from > 1)
			qsort_r(items + from, end - from, sizeof *items, compare_items, s);
	}
	return items;
}

static int write_block(struct sorter *s, struct buf *block, struct err *e)
{
	if (!buf_ok(block))
		return no_memory(e);
	sqlite3_bind_int64(s->write, 1, s->blocks_n++);
	if (sqlite3_bind_blob(s->write, 2, block->data, (int)block->len, SQLITE_STATIC))
		return connection_error(s->c, e);
	int code = connection_finish(s->c, s->write, e);
	buf_clear(block);
	return code;
}

static int write_run(struct sorter *s, struct err *e)
{
	size_t n = s->items.len / sizeof(struct sorter_item);
	const struct sorter_item *items = sort_items(s, n);
	int code = 0;

	if (!items || !ARRAY_GROW(s->runs, s->runs_n))
		return no_memory(e);
	struct sorted_run *r = &s->runs[s->runs_n++];
	*r = (struct sorted_run){.next_block = s->blocks_n};
	buf_init(&r->block, BUFFER_BYTES_MAX);
	for (size_t i = 0; i < n && !code; i++) {
		struct sorter_item moved = items[i];
		moved.offset = (uint32_t)(r->block.len + sizeof moved);
		buf_append(&r->block, &moved, sizeof moved);
		buf_append(&r->block, s->entries.data + items[i].offset, moved.size_bytes);
		if (i + 1 == n ||
		    r->block.len + sizeof moved + items[i + 1].size_bytes >= BLOCK_BYTES)
			code = write_block(s, &r->block, e);
	}
	r->end_block = s->blocks_n;
	s->merge_bytes += r->block.cap;
	buf_clear(&s->entries);
	buf_clear(&s->items);
	return code;
}

static int add_entry(struct sorter *s, const struct value *row, struct err *e)
{
	struct sorter_item item = {index_key_prefix(s->key, row), (uint32_t)s->entries.len, 0};

	s->compares |= !index_key_prefix_is_whole(s->key, row);
	for (uint32_t i = 0; i < s->key->n; i++)
		value_put(&s->entries, &row[i]);
	item.size_bytes = (uint32_t)s->entries.len - item.offset;
	buf_append(&s->items, &item, sizeof item);
	if (!buf_ok(&s->entries) || !buf_ok(&s->items))
		return no_memory(e);
	size_t run_bytes = s->entries.len + s->items.len;
	return run_bytes >= SORTER_RUN_BYTES && run_bytes >= s->merge_bytes ? write_run(s, e) : 0;
}

/* There is at least one run, which may be empty. */
static int write_runs(struct sorter *s, const struct row_source *input, struct err *e)
{
	struct value *row = calloc(input->values_n, sizeof *row);
	int code = row ? 0 : no_memory(e);

	buf_init(&s->entries, BUFFER_BYTES_MAX);
	buf_init(&s->items, BUFFER_BYTES_MAX);
	while (!code && (code = input->next(input, row, e)) == 1)
		code = add_entry(s, row, e);
	if (!code)
		code = write_run(s, e);
	buf_done(&s->entries);
	buf_done(&s->items);
	free(row);
	return code;
}

static int read_block(struct sorter *s, struct sorted_run *r, struct err *e)
{
	int code = 0;

	buf_clear(&r->block);
	sqlite3_bind_int64(s->read, 1, r->next_block++);
	if (own_sql_next(s->c, s->read, &code, e)) {
		struct slice bytes = value_of_column(s->read, 0).s;
		buf_append(&r->block, bytes.p, bytes.n);
	}
	sqlite3_reset(s->read);
	return code || r->block.len ? code : no_memory(e);
}

static int advance(struct sorter *s, struct sorted_run *r, struct err *e)
{
	size_t at = r->item.offset + r->item.size_bytes;

	if (at == r->block.len && r->next_block == r->end_block) {
		r->item = (struct sorter_item){UINT64_MAX, (uint32_t)at, 0};
		return 0;
	}
	if (at == r->block.len) {
		int code = read_block(s, r, e);
		if (code)
			return code;
		at = 0;
	}
	memcpy(&r->item, r->block.data + at, sizeof r->item);
	return 0;
}

static bool precedes(const struct sorter *s, const struct sorted_run *a, const struct sorted_run *b)
{
	if (a->item.prefix != b->item.prefix)
		return a->item.prefix < b->item.prefix;
	if (a->item.size_bytes == 0 || b->item.size_bytes == 0)
		return a->item.size_bytes > 0;
	if (!s->compares)
		return a < b;
	return index_key_compare(s->key, entry_of(&a->block, &a->item),
				 entry_of(&b->block, &b->item)) < 0;
}

static void find_winner(struct sorter *s, size_t node)
{
	const size_t *pair = &s->winners[2 * node];

	s->winners[node] = pair[precedes(s, &s->runs[pair[1]], &s->runs[pair[0]])];
}

static int begin_merge(struct sorter *s, struct err *e)
{
	s->winners = calloc(2 * s->runs_n, sizeof *s->winners);
	int code = s->winners ? 0 : no_memory(e);

	for (size_t i = 0; i < s->runs_n && !code; i++) {
		s->winners[s->runs_n + i] = i;
		code = advance(s, &s->runs[i], e);
	}
	for (size_t node = s->runs_n - 1; node > 0 && !code; node--)
		find_winner(s, node);
	return code;
}

static int next_entry(const struct row_source *source, struct value *ret_row, struct err *e)
{
	struct sorter *s = source->ctx;

	/* The previous entry's bytes were in use until now. */
	if (s->has_begun) {
		int code = advance(s, &s->runs[s->winners[1]], e);
		if (code)
			return code;
		for (size_t node = (s->runs_n + s->winners[1]) / 2; node > 0; node /= 2)
			find_winner(s, node);
	}
	s->has_begun = true;
	const struct sorted_run *r = &s->runs[s->winners[1]];
	if (r->item.size_bytes == 0)
		return 0;
	struct rd entry = rd_of(entry_of(&r->block, &r->item));
	for (uint32_t i = 0; i < s->key->n; i++)
		ret_row[i] = value_get(&entry);
	return 1;
}

struct row_source sorter_output(struct sorter *s)
{
	return (struct row_source){.next = next_entry, .ctx = s, .values_n = s->key->n};
}

int sorter_new(struct sorter **ret_sorter, struct connection *c, const struct index_key *key,
	       const struct row_source *input, struct err *e)
{
	struct sorter *s = calloc(1, sizeof *s);

	if (!s)
		return no_memory(e);
	s->c = c;
	s->key = key;
	int code = connection_exec(
		c, "CREATE TABLE IF NOT EXISTS drover_runs(block); DELETE FROM drover_runs", e);
	if (!code)
		code = connection_prepare(c, "INSERT INTO drover_runs(rowid, block) VALUES(?, ?)",
					  &s->write, e);
	if (!code)
		code = connection_prepare(c, "SELECT block FROM drover_runs WHERE rowid = ?",
					  &s->read, e);
	if (!code)
		code = write_runs(s, input, e);
	if (!code)
		code = begin_merge(s, e);
	if (code)
		sorter_free(s);
	else
		*ret_sorter = s;
	return code;
}

void sorter_free(struct sorter *s)
{
	if (!s)
		return;
	sqlite3_finalize(s->write);
	sqlite3_finalize(s->read);
	for (size_t i = 0; i < s->runs_n; i++)
		buf_done(&s->runs[i].block);
	free(s->runs);
	free(s->winners);
	free(s);
}
