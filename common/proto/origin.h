/* The origin of a schema change: the statement in MySQL's dialect that has the same effect, with
 * the settings that it depends on. `drover export` repeats it in its target.
 *
 * The planner sends it in the first descriptor of a request. In a namespace with whole rows, the
 * request then begins a log entry, and its first record is a RECORD_ORIGIN. At feature level 4 it
 * is a TEXT instead, with a statement that has no effect, that change feeds leave out, and that no
 * client can put into the log:
 *
 *	DROP VIEW IF EXISTS `drover_temp_origin HEX`
 *
 * The encoding has the fields below in their order, as varints and byte strings. More may follow.
 *
 * Threads: pure.
 */
#ifndef DROVER_COMMON_PROTO_ORIGIN_H
#define DROVER_COMMON_PROTO_ORIGIN_H

#include "common/proto/record.h"

enum origin_flag {
	ORIGIN_CHECKS_FOREIGN_KEYS = 1,
	/* Repeating `sql` does not produce the rows that the request writes, as in CREATE TABLE …
	 * SELECT, so they must be exported too. */
	ORIGIN_FILLS = 2,
};

struct origin {
	uint64_t flags, time_us;
	struct slice sql; /* UTF-8; empty: it changes only temporary tables */
	struct slice sql_mode, time_zone, collation; /* of the session */
};

void origin_encode(const struct origin *o, struct buf *b);
/* Appends the TEXT record for an encoded origin. */
void origin_put_legacy(struct slice encoded, struct buf *b);
/* Reads either form. false: the record is no origin, or `space` has failed. *ret_origin points into
 * the record or into `space`. */
bool origin_read(const struct record *record, struct buf *space, struct origin *ret_origin);

#endif
