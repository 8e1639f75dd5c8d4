/* A connection to one node over HTTP or MySQL, which agents serve themselves. It runs one statement
 * at a time and returns the outcome that the node reports. For checks and benchmarks that need to
 * know what third-party clients are told.
 *
 * The node's report is taken literally: 0 means done, ERR_UNKNOWN_OUTCOME possibly done, and
 * everything else not done, now or later. Only if no answer arrives, the client itself reports an
 * unknown outcome.
 *
 * Unlike console/testing/stress/channel.h it needs no client library, and neither does `drover
 * check`.
 *
 * No user name is needed, as for all clients on a cluster's own machine. A lost connection is made
 * again for the next statement.
 *
 * Threads: one at a time for each client.
 */
#ifndef DROVER_CONSOLE_TESTING_CHECK_PROTOCOL_CLIENT_H
#define DROVER_CONSOLE_TESTING_CHECK_PROTOCOL_CLIENT_H

#include "common/err.h"

#include <stdint.h>

enum protocol_kind { PROTOCOL_HTTP, PROTOCOL_MYSQL };

struct protocol_client;

int protocol_client_new(struct protocol_client **ret_client, enum protocol_kind kind, uint16_t port,
			struct err *e);
void protocol_client_free(struct protocol_client *d);

/* `sql` must return no rows. Waits for at most
 * timeout_ms. */
int protocol_client_run(struct protocol_client *d, const char *sql, uint32_t timeout_ms,
			struct err *e);

#endif
