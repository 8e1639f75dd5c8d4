/* The nodes as the event loop sees them: which one a session should use, and connections to them.
 *
 * A connection is kept for a while after its session has ended. An application that connects for
 * each request then causes no TLS handshakes.
 *
 * Bounds, for each node: NODES_DIALS_MAX connections being made, and NODES_SPARE_MAX unused ones.
 *
 * Threads: the event loop.
 */
#ifndef DROVER_CONSOLE_PROXY_NODES_H
#define DROVER_CONSOLE_PROXY_NODES_H

#include "console/proxy/backend.h"

#define NODES_DIALS_MAX 8
#define NODES_SPARE_MAX 32

struct proxy_node {
	struct watch_node seen;
	uint64_t avoided_until_ms; /* set after a connection to the node has failed */
	uint64_t refusing_ms;	   /* since when dials have ended with ERR_REFUSED; or 0 */
	unsigned dials_n, spare_n;
	/* Requests that found no spare connection since the last nodes_update(). */
	unsigned wanted_n;
	struct backend *spare;
};

struct proxy_nodes {
	/* The owner sets these, and leaves the rest zero. */
	const struct cluster_conf *conf;
	struct proxy_watch *watch;
	int epoll;
	int wake; /* an eventfd, written when a dial has ended */
	uint64_t now_ms;

	struct watch_view view;
	struct proxy_node of[CONF_NODES_MAX]; /* in the order of `view` */
	uint64_t ready_ms;		      /* when any node last knew all leaders */
	/* The latest problem, which is reported to clients that get no node. */
	char problem[ERR_TEXT_MAX];
	struct dial *_Atomic dialed;
};

/* Takes in the current view and the dials that have ended, and closes old spare connections.
 * Pointers to nodes are valid until the next call. */
void nodes_update(struct proxy_nodes *all);
struct proxy_node *nodes_find(struct proxy_nodes *all, uint32_t id); /* NULL: not a member */

/* Returns the best node for a session whose database is in `group`; 0 means no particular group.
 * NULL: none can be used now. */
struct proxy_node *nodes_choose(struct proxy_nodes *all, unsigned group, bool legacy_will_do);
/* The same, but NULL unless that node is ready, and better than the node `id`. */
struct proxy_node *nodes_choose_better(struct proxy_nodes *all, unsigned group, uint32_t id);
/* Whether this node has been unable to serve for so long that a session should leave it. `waiting`:
 * the session is waiting for this node; otherwise the node is given more time. */
bool nodes_has_failed(struct proxy_nodes *all, uint32_t id, bool waiting);
/* Is there no point in waiting for a node? */
bool nodes_are_hopeless(const struct proxy_nodes *all);

/* NULL: a connection is being made; try again after nodes_update(). */
struct backend *nodes_take(struct proxy_nodes *all, struct proxy_node *node);
/* Ends the connection's session, and keeps it for another. */
void nodes_release(struct proxy_nodes *all, struct backend *take_backend);
/* Avoids the node for a moment, since the view may not show its problem yet. */
void nodes_blame(struct proxy_nodes *all, uint32_t id, const char *why);

#endif
