/* Reads pages of a node's log over RPC_WAL: committed entries, starting at a given index.
 *
 * Threads: as client_rpc.
 */
#ifndef DROVER_CONSOLE_DATA_FEED_LOG_PAGE_H
#define DROVER_CONSOLE_DATA_FEED_LOG_PAGE_H

#include "common/proto/change.h"
#include "common/client.h"

struct log_page {
	uint64_t first_index; /* the first one that this node still has */
	uint64_t committed;
	uint64_t count;	      /* entries in this page; 0: there is no entry at `from` yet */
	uint64_t incarnation; /* the id that the node reports; 0: none */
	/* Private: */
	struct rd rd;
	uint64_t left;
	uint64_t previous;
};

struct log_page_request {
	uint32_t node;
	uint32_t group;
	uint64_t from;
	uint64_t n;	  /* maximum number of entries; the agent has its own limit too */
	uint32_t wait_ms; /* how long to wait for an entry at `from` */
};

/* The page points into *body, which is cleared first and must outlive the page. If the connection
 * is lost, the request is repeated for some tenths of a second, because the connection may date
 * from before a restart of the node. */
int log_page_fetch(struct client *c, const struct log_page_request *r, struct buf *body,
		   struct log_page *ret_page, struct err *e);

/* Decodes an answer; separate for tests. */
int log_page_decode(struct slice answer, struct log_page *ret_page, struct err *e);

/* Returns 1 with the next entry, 0 at the end, or ERR_PROTOCOL. Each index is one higher than the
 * last. */
int log_page_next(struct log_page *p, struct log_entry *ret_entry, struct err *e);

#endif
