#include "common/proto/legacy_done.h"

#include "common/proto/record.h"

#define MERGED_SHIFT 32

int64_t legacy_done_pack(const struct sql_effects *x, int64_t sqlite_id, uint32_t flags)
{
	if (flags & SQL_COUNT_SAME)
		return x->same;
	if (sqlite_id && sqlite_id != x->last_id)
		return sqlite_id;
	if (x->inserted)
		return flags & SQL_FIRST_ID ? x->first_id : x->last_id;
	return (int64_t) - (uint64_t)x->changed_id;
}

struct sql_effects legacy_done_unpack(const struct sql_result *done, uint32_t flags, bool is_given)
{
	struct sql_effects x = {.affected = done->changes};
	int64_t n = done->last_rowid;

	if (flags & SQL_COUNT_SAME) {
		x.same = n;
	} else if (n > 0 && is_given) {
		x.given_id = n;
		x.has_given_id = true;
	} else if (n < 0 && done->changes != 1) { /* a single inserted row may have a negative id */
		x.changed = done->changes;
		x.changed_id = (int64_t) - (uint64_t)n;
	} else if (n) {
		x.inserted = done->changes;
		x.first_id = x.last_id = n;
	}
	return x;
}

void legacy_done_store_forgotten(struct buf *stored, uint64_t forgotten_until)
{
	record_answer_sums(stored, 0,
			   forgotten_until > INT64_MAX ? INT64_MAX : (int64_t)forgotten_until);
}

uint32_t legacy_done_put_fence(struct buf *results, uint64_t sequence, struct slice stored)
{
	struct record_results a = {0};

	record_answer_decode(stored, &a);
	sql_result_done(results, (int64_t)sequence, a.kind == RECORD_ANSWER_RESULTS);
	if (sequence || a.kind != RECORD_ANSWER_SUMS)
		return 1;
	sql_result_done(results, 0, a.last_rowid);
	return 2;
}

struct fence_result legacy_done_get_fence(const struct sql_answer *a)
{
	struct sql_result_cursor cursor;
	struct sql_result last = {0}, forgotten = {0};

	sql_result_cursor_init(&cursor, a);
	if (sql_result_next(&cursor, &last) == 1)
		sql_result_next(&cursor, &forgotten);
	return (struct fence_result){.sequence = (uint64_t)last.changes,
				     .has_response = last.last_rowid != 0,
				     .forgotten_until = (uint64_t)forgotten.last_rowid};
}

int64_t legacy_done_pack_merge(uint32_t merged, uint32_t listed)
{
	return (int64_t)((uint64_t)merged << MERGED_SHIFT | listed);
}

bool legacy_done_get_merge(const struct sql_answer *a, struct merge_result *ret_result)
{
	struct sql_result r;

	if (!sql_first_result(a, &r) || r.kind != SQL_DONE)
		return false;
	*ret_result =
		(struct merge_result){.position = (uint64_t)r.changes,
				      .merged = (uint32_t)((uint64_t)r.last_rowid >> MERGED_SHIFT),
				      .listed = (uint32_t)r.last_rowid};
	return true;
}
