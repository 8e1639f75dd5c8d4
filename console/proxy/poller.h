/* Polls one node over one link, and decides its state from its own responses.
 *
 * A node without RPC_HEALTH is asked for its status instead, and less often.
 *
 * Threads: everything runs on the caller's, which waits for the node and for DNS.
 */
#ifndef DROVER_CONSOLE_PROXY_POLLER_H
#define DROVER_CONSOLE_PROXY_POLLER_H

#include "common/proto/health.h"
#include "console/proxy/watch.h"

struct poller_result {
	enum watch_state state;
	struct err why; /* the reason for `state`, if there are details */
	bool responds;	/* if false, the fields below are out of date or zero */
	bool legacy;
	char mysql[CONF_ADDRESS_MAX]; /* the MySQL address, with a numeric host */
	struct health_response health;
};

struct poller_options {
	struct hub *hub;
	struct health_member node;
	int wake; /* a non-blocking eventfd; writing it ends the pause between two polls */
	void (*request)(void *ctx, struct buf *body);
	/* Called when the result may have changed. Returns the pause in ms, or 0 to end. */
	uint32_t (*changed)(void *ctx);
	void *ctx;
};

/* Keeps *result up to date until the link fails, which is WATCH_DOWN, or changed() returns 0.
 * Returns whether the link was established. */
bool poller_run(const struct poller_options *o, struct poller_result *result);

enum watch_state poller_state(const struct health_response *h, enum watch_state before);
/* The numeric MySQL address of a node whose RPC port was reached at `dialed`. ERR_UNREACHABLE. */
int poller_mysql_address(const struct health_response *h, const char *dialed, char *ret_address,
			 struct err *e);

#endif
