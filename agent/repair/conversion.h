/* Gives checksums to the files that have none, one after the other (agent/store/online/convert.h).
 *
 * It begins at FEATURE_CHECKSUMS. A file is converted only after its digest has been that of a
 * majority of the voters, so it asks for a comparison (crosscheck.h) if necessary. A failure, such
 * as a lack of space, is reported as a problem of the node until a later attempt succeeds.
 *
 * Threads: the repair's.
 */
#ifndef DROVER_AGENT_REPAIR_CONVERSION_H
#define DROVER_AGENT_REPAIR_CONVERSION_H

#include "agent/repair/crosscheck.h"

/* Initially all zero. */
struct repair_conversion {
	uint32_t group;
	uint64_t ns; /* the last namespace whose conversion began; 0: none yet in this group */
	bool running, has_failed;
	uint64_t again_ms; /* when the next pass begins */
};

/* `checks` has one for each group. Lowers *deadline_ms while a file is being converted. */
void conversion_step(struct repair_conversion *c, struct service *svc, struct crosscheck *checks,
		     uint64_t *deadline_ms);

#endif
