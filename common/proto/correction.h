/* The values of RETRY CONFLICT … SET on their way to the leader: the time zone of TIMESTAMP values
 * as a byte string, empty for UTC, and then the fields of each correction.
 *
 * Threads: pure.
 */
#ifndef DROVER_COMMON_PROTO_CORRECTION_H
#define DROVER_COMMON_PROTO_CORRECTION_H

#include "common/proto/value.h"

#define CONFLICT_CORRECTIONS_MAX 100
#define CONFLICT_NUMBER_MAX 100 /* bytes */

struct conflict_correction {
	/* The conflict's rows that WHERE selects, by their `line` in system.conflicts; 0: there is
	 * no WHERE. */
	uint64_t first_line, last_line;
	struct slice table, column; /* the table may be empty */
	bool is_number;		    /* the value is the text of a number that is not an integer */
	struct value value;
};

void conflict_correction_put(struct buf *b, const struct conflict_correction *c);
/* false: the end, or malformed if the reader is then bad. */
bool conflict_correction_next(struct rd *r, struct conflict_correction *ret_correction);

#endif
