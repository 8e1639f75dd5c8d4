/* Reads the pages of a namespace's file beside its writer, for another node or for the scrubber.
 *
 * A view is a read-only connection. Between page_view_fix() and page_view_release() it holds one
 * committed state, and keeps the WAL from restarting.
 *
 * Threads: one at a time, not the store's. A view is closed before its store.
 */
#ifndef DROVER_AGENT_STORE_REPAIR_PAGE_VIEW_H
#define DROVER_AGENT_STORE_REPAIR_PAGE_VIEW_H

#include "agent/store/base/options.h"
#include "agent/store/sqlite/connection.h"
#include "agent/store/sqlite/frames.h"

struct page_view {
	struct namespace *ns; /* NULL: it is closed */
	struct connection connection;
	bool fixed;
	struct frames frames; /* for frames_read(), while it is fixed */
	uint64_t index;	      /* that state has all of the namespace's entries up to here */
};

/* ERR_NOT_FOUND: the namespace has no file, or its copy is stopped. */
int page_view_open(struct page_view *v, struct store *s, uint64_t ns, struct err *e);
void page_view_close(struct page_view *v); /* also if it is closed */

/* ERR_BUSY: commits came too quickly; try again. ERR_STALE: the file has been replaced. */
int page_view_fix(struct page_view *v, struct err *e);
void page_view_release(struct page_view *v);

#endif
