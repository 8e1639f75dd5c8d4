/* The released formats that pack other facts into the two numbers of a DONE result, `changes` and
 * `last_rowid`. Outside this module these facts are fields, and a `last_rowid` is only passed on.
 *
 * Released nodes and clients read these formats, and logs contain them, so they never change.
 *
 * Threads: pure.
 */
#ifndef DROVER_COMMON_PROTO_LEGACY_DONE_H
#define DROVER_COMMON_PROTO_LEGACY_DONE_H

#include "common/proto/sql.h"

/* The last_rowid for a request with SQL_COUNT_CHANGED. It is the first of these that applies:
 *   - with SQL_COUNT_SAME, the number of rows that were left as they were;
 *   - the argument of LAST_INSERT_ID(), if no row was inserted after that call;
 *   - the rowid of the last inserted row, or with SQL_FIRST_ID of the first;
 *   - the negated rowid of the last changed row.
 * `sqlite_id` is sqlite3_last_insert_rowid(), which was 0 before the statement. */
int64_t legacy_done_pack(const struct sql_effects *x, int64_t sqlite_id, uint32_t flags);
/* The reverse, as far as it is possible: all affected rows count as inserted, or all as changed.
 * `flags` are the request's. `is_given`: the id in the result is the argument of
 * LAST_INSERT_ID(). */
struct sql_effects legacy_done_unpack(const struct sql_result *done, uint32_t flags, bool is_given);

/* The result of a fence (agent/store/fence.h). */
struct fence_result {
	uint64_t sequence; /* of the client's last write; 0: none is known */
	bool has_response; /* the whole response to that write is stored */
	/* If no write is known but one may have been forgotten: the newest log index that it can
	 * have. Otherwise 0. */
	uint64_t forgotten_until;
};
/* Writes what the log stores in place of a response (record.h), for a client without a write. */
void legacy_done_store_forgotten(struct buf *stored, uint64_t forgotten_until);
/* Writes the results for a client's last sequence number and stored response, and returns their
 * number. */
uint32_t legacy_done_put_fence(struct buf *results, uint64_t sequence, struct slice stored);
struct fence_result legacy_done_get_fence(const struct sql_answer *a);

/* The result of MERGE_QUEUE (queued.h). */
struct merge_result {
	/* The number of the last transaction that is merged, or 0 if earlier ones are missing. */
	uint64_t position;
	uint32_t merged; /* transactions, by this request */
	uint32_t listed; /* those of them that it has listed as conflicts */
};
/* Returns last_rowid. `changes` is the position. */
int64_t legacy_done_pack_merge(uint32_t merged, uint32_t listed);
/* false: the response has no such result. */
bool legacy_done_get_merge(const struct sql_answer *a, struct merge_result *ret_result);

#endif
