/* Reads a namespace's file and its WAL from the disk, a piece at a time, and checks each page.
 *
 * It holds no transaction, so a pass may take hours. It therefore also sees pages that are being
 * written, or that a power failure has torn and the WAL replaces. A page that fails is read again
 * from a committed state, and only that read can report damage (layer.h).
 *
 * Threads: one at a time, not the store's. Call file_scrub_end() before the store is freed.
 */
#ifndef DROVER_AGENT_STORE_REPAIR_FILE_SCRUB_H
#define DROVER_AGENT_STORE_REPAIR_FILE_SCRUB_H

#include "agent/store/repair/page_view.h"

struct file_scrub {
	struct page_view view;
	uint32_t pages, frames; /* checked so far */
};

/* ERR_NOT_FOUND as for page_view_open(), and ERR_CORRUPT as below. */
int file_scrub_begin(struct file_scrub *f, struct store *s, uint64_t ns, struct err *e);
/* Reads about max_bytes, and adds them to *bytes. Returns 1 if there is more, 0 at the end or if
 * the file has no checksums, and ERR_CORRUPT for damage. A damaged page has then already been
 * reported (layer.h). */
int file_scrub_step(struct file_scrub *f, uint64_t max_bytes, uint64_t *bytes, struct err *e);
void file_scrub_end(struct file_scrub *f);

#endif
