/* Decides which of this node's copies to replace, runs one transfer at a time, and reports damage.
 *
 * A copy is replaced automatically, unless auto_repair is off, if:
 *   - a checksum or SQLite shows that it is damaged, and one voter's copy is intact;
 *   - a committed entry does not fit it, all members have the same libraries, and a majority of the
 *     voters has applied that entry to copies that have agreed with all since they were copied;
 *   - its digest differs, and that is proven to be its own fault (crosscheck.h).
 * Otherwise it may be the only right one, and waits for an admin's order.
 *
 * Failed attempts are repeated after growing pauses, and copies take turns.
 *
 * Threads: the repair's. It must exist until the process ends.
 */
#ifndef DROVER_AGENT_REPAIR_MENDER_H
#define DROVER_AGENT_REPAIR_MENDER_H

#include "agent/repair/crosscheck.h"
#include "agent/repair/transfer.h"

struct mender_order {
	uint64_t id; /* 0: there has been none */
	struct transfer_goal goal;
	enum { ORDER_WAITING, ORDER_RUNNING, ORDER_ENDED } state;
	uint64_t until_ms; /* retry until then if the source is behind or busy */
	struct err outcome;
};

/* Initially all zero. */
struct mender {
	struct repair_transfer transfer;
	struct mender_order order;
	uint64_t again_ms, pause_ms;
	struct err failure;	      /* of the last automatic attempt */
	atomic_uint_fast64_t repairs; /* since the start; any thread may read it */
};

/* `checks` has one for each group. Lowers *deadline_ms to when it needs a step without being woken.
 */
void mender_step(struct mender *m, const struct repair_context *context, struct crosscheck *checks,
		 uint64_t *deadline_ms);
/* Handles the verb `order` of common/proto/repair.h, and appends the response. */
int mender_order(struct mender *m, struct service *svc, const json_t *request, struct buf *response,
		 struct err *e);

/* Why the copy is not replaced automatically. */
enum mender_hold { HOLD_NONE, HOLD_TURNED_OFF, HOLD_UNPROVEN };
enum mender_hold mender_hold_of(const struct service *svc, const struct copy_status *c);

#endif
