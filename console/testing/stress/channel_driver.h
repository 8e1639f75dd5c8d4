/* What channel.c needs from each protocol. All functions block. */
#ifndef DROVER_CONSOLE_TESTING_STRESS_CHANNEL_DRIVER_H
#define DROVER_CONSOLE_TESTING_STRESS_CHANNEL_DRIVER_H

#include "console/testing/stress/channel.h"

struct channel_call {
	const struct client_request *request;
	uint64_t deadline_ms;
	uint64_t *seen;	     /* the newest log position of the session, if the protocol has one */
	struct buf *results; /* gets the rows of a read */
};

struct channel_driver {
	/* Succeeds only if a drover node has responded. */
	int (*open)(void **ret_link, const struct channel_options *o,
		    const struct channel_host *host, struct err *e);
	void (*close)(void *link);
	/* Returns a status as channel.h describes. ERR_CLOSED: the connection is unusable, and
	 * nothing was committed. */
	int (*run)(void *link, const struct channel_call *call, struct err *e);
};

extern const struct channel_driver channel_mysql, channel_http;

/* Appends a cell that arrived as a string; p NULL: it is NULL. */
void channel_put_cell(struct buf *results, struct slice text);

#endif
