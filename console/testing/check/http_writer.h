/* Sends writes to the HTTP port of a node on this machine, for checks and benchmarks that need to
 * know what third-party clients are told. It uses a socket instead of console/client/http.h,
 * because `drover check` must work without libcurl.
 *
 * No user name is needed, as for all clients on a cluster's own machine. A lost connection is made
 * again for the next statement.
 *
 * Threads: one at a time for each writer.
 */
#ifndef DROVER_CONSOLE_TESTING_CHECK_HTTP_WRITER_H
#define DROVER_CONSOLE_TESTING_CHECK_HTTP_WRITER_H

#include <stdint.h>

/* Zero it and set the port. */
struct http_writer {
	uint16_t port;
	bool connected;
	int fd;
};

void http_writer_disconnect(struct http_writer *w);

/* Sends `sql`, which must return no rows, once, and waits for at most timeout_ms. The node's report
 * is taken literally: 0 means done, ERR_UNKNOWN_OUTCOME possibly done, and everything else not
 * done, now or later. The writer itself reports an unknown outcome only if no report arrives. */
int http_writer_run(struct http_writer *w, const char *sql, uint32_t timeout_ms);

#endif
