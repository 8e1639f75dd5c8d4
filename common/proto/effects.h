/* What a statement has done, as MySQL's clients want to know it: its row counts, ids and warnings.
 *
 * The store collects these for every statement, and sends them with the result of one that has
 * TRAIT_EFFECTS (descriptor.h). Rows that triggers or foreign keys change are not counted. For
 * results without effects, see legacy_done.h.
 *
 * Decoding allocates nothing: `warnings` points into the message. Failures are sticky, as in buf.h
 * and wire.h.
 *
 * Threads: pure.
 */
#ifndef DROVER_COMMON_PROTO_EFFECTS_H
#define DROVER_COMMON_PROTO_EFFECTS_H

#include "common/proto/wire.h"

struct sql_effects {
	int64_t affected; /* rows, counted as the request's SQL_COUNT_… flags say */
	int64_t inserted, changed, deleted;
	int64_t same;		   /* rows that an UPDATE has matched, but left as they were */
	int64_t first_id, last_id; /* the rowids of the first and the last inserted row */
	int64_t changed_id;	   /* of the last changed row */
	int64_t generated_id; /* the first generated id (agent/store/base/insert_ids.h); 0: none */
	int64_t given_id;     /* the last argument of LAST_INSERT_ID(), if `has_given_id` */
	bool has_given_id;
	uint32_t warnings_n;
	struct slice warnings; /* the first ones, each: u8 level, u16 number, bytes message */
};

/* Adds the counts and ids of a later statement, but not its warnings. */
void sql_effects_add(struct sql_effects *sum, const struct sql_effects *next);
bool sql_effects_are_empty(const struct sql_effects *x);

/* Appends them to the last result in `results`. */
void sql_effects_put(struct buf *results, const struct sql_effects *x);
/* Reads them after a result. false: it has none, and nothing was read. */
bool sql_effects_get(struct rd *results, struct sql_effects *ret_effects);

#endif
