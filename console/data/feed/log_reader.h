/* Reads a group's log from several nodes. All of them hold the same committed entries, so if one
 * fails, hangs, or has already truncated the wanted entries, the next one is asked.
 *
 * All pages come from one incarnation of the cluster (common/proto/incarnation.h); nodes of another
 * one are skipped.
 *
 * Threads: one.
 */
#ifndef DROVER_CONSOLE_DATA_FEED_LOG_READER_H
#define DROVER_CONSOLE_DATA_FEED_LOG_READER_H

#include "common/config/conf.h"
#include "console/data/feed/log_page.h"

struct log_reader {
	struct client *client;
	uint32_t group;
	uint32_t nodes_n;
	const struct conf_node *nodes[CONF_NODES_MAX];
	/* The incarnation id that pages must have. If the caller leaves it 0, the first page that
	 * has one sets it. */
	uint64_t incarnation;
	/* Private: */
	struct conf_node *members; /* set by log_reader_renew; NULL: not yet */
	uint32_t at;		   /* the node that is read now */
	uint64_t renewed_ms;	   /* when log_reader_follow last asked; 0: never */
	bool renewal_was_slow;	   /* a node kept it waiting */
	struct buf body;
};

/* Replicas are not read if there are members, because a replica's filters may leave out data. */
void log_reader_init(struct log_reader *r, struct client *c, uint32_t group,
		     const struct conf_node *const *nodes, uint32_t nodes_n);
void log_reader_done(struct log_reader *r);

/* Asks for the current members, and from then on reads only from them: a removed node may still
 * run, but its log ends at its removal. Changes nothing if no node answers. */
void log_reader_renew(struct log_reader *r);
/* Calls log_reader_renew when that is due, for a reader that may outlive all of its first nodes.
 * It asks more often while a node is gone, since the others may be next, unless asking is slow. */
void log_reader_follow(struct log_reader *r);

const struct conf_node *log_reader_node(const struct log_reader *r);
/* Makes this the current node. false: it is not among the reader's. */
bool log_reader_prefer(struct log_reader *r, uint32_t node);
/* Goes on to another node. */
void log_reader_skip(struct log_reader *r);

/* Like log_page_fetch, from the current node or else from another one. If none answers, the error
 * is that of the last one. If the page's first_index is greater than `from`, no node that answers
 * still has that entry. With `from` UINT64_MAX it only finds out where the log begins and ends.
 * ERR_REFUSED: the nodes that answer belong to another incarnation. */
int log_reader_fetch(struct log_reader *r, uint64_t from, uint64_t n, uint32_t wait_ms,
		     struct log_page *ret_page, struct err *e);

/* Whether the node may come back after this error, so that waiting makes sense. */
bool log_reader_may_return(int code);

/* ERR_REFUSED: the text says that entries from `from` on are gone, where the log begins now, and
 * what to do. */
int log_reader_gone(const struct log_reader *r, uint64_t from, const struct log_page *page,
		    struct err *e);

#endif
