/* The source of a repair: gives another node the pages of one namespace (common/proto/repair.h).
 *
 * They come straight from the live file, so it needs no disk space. A copy is given only if nothing
 * is known against it, and something vouches for it: its checksums, which each read checks, or an
 * earlier comparison.
 *
 * Bounds: DONOR_SESSIONS_MAX at once; further ones get ERR_BUSY. Threads: the repair's.
 */
#ifndef DROVER_AGENT_REPAIR_DONOR_H
#define DROVER_AGENT_REPAIR_DONOR_H

#include "agent/request/base/service.h"
#include "agent/store/repair/page_view.h"

#define DONOR_SESSIONS_MAX 4

/* Initially all zero. */
struct donor {
	struct donor_session {
		struct page_view view;
		uint64_t token; /* 0: it is free */
		uint32_t group;
		uint64_t ns;
		bool forced;
		uint64_t read_ms;
	} sessions[DONOR_SESSIONS_MAX];
};

/* Handles probe, open, read and close, and appends the response. */
int donor_serve(struct donor *d, struct service *svc, const char *verb, const json_t *request,
		struct buf *response, struct err *e);
/* Closes the sessions that have been idle for too long at that time. */
void donor_expire(struct donor *d, uint64_t now_ms);

#endif
