/* POST requests to the HTTP port of a node on this machine. It uses a socket instead of http.h,
 * because `drover check` must work without libcurl.
 *
 * No user name is needed, as for all clients on a cluster's own machine. A lost connection is made
 * again for the next request.
 *
 * Threads: one at a time for each connection.
 */
#ifndef DROVER_CONSOLE_CLIENT_LOOPBACK_HTTP_H
#define DROVER_CONSOLE_CLIENT_LOOPBACK_HTTP_H

#include "common/buf.h"
#include "common/err.h"

/* Zero it and set the port. */
struct loopback_http {
	uint16_t port;
	bool connected;
	int fd;
};

void loopback_http_disconnect(struct loopback_http *h);

/* Sends `json` once, and waits for at most timeout_ms. Returns 0 after any response.
 * ERR_UNREACHABLE: nothing was sent. ERR_UNKNOWN_OUTCOME: no whole response of at most 16 KiB came
 * in time. */
int loopback_http_post(struct loopback_http *h, const char *path, const char *json,
		       uint32_t timeout_ms, struct buf *ret_body, unsigned *ret_status,
		       struct err *e);

#endif
