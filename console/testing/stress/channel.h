/* Runs the requests of one stress worker over the MySQL protocol or HTTP. It takes the place of a
 * caller of common/client.h, with the same requests, responses and callback.
 *
 * A channel has one connection, to one of several hosts. If it cannot connect, it tries the other
 * hosts within the same request. After a lost connection, a timeout or a node without a quorum, the
 * next request goes to the next host. Session reads stay monotonic across hosts.
 *
 * Requests and their outcomes are those of console/client/sql_connection.h; in a result, a string
 * of digits is taken for an integer. Unlike over the native protocol, a write of unknown outcome
 * can still be committed after later writes of the same channel, for example when a paused node
 * resumes and reads it from its socket.
 *
 * Threads: the client libraries block, so each channel has a thread, on which `done` is called.
 * `done` may start the next request. A channel has one pending request at a time.
 */
#ifndef DROVER_CONSOLE_TESTING_STRESS_CHANNEL_H
#define DROVER_CONSOLE_TESTING_STRESS_CHANNEL_H

#include "common/client.h"
#include "common/config/conf.h"

/* A request has at most SQL_PARAMS_MAX parameters, and a row takes four. */
#define CHANNEL_HTTP_BATCH_MAX 8000

enum channel_protocol { CHANNEL_MYSQL, CHANNEL_HTTP };

struct channel_host {
	char address[CONF_ADDRESS_MAX]; /* host:port */
	bool tls;			/* required, and the certificate must name the host */
};

struct channel_options {
	enum channel_protocol protocol;
	const struct channel_host *hosts;
	size_t hosts_n;
	const char *namespace;
	const char *user, *password; /* NULL: no login */
	const char *token;	     /* HTTP only; NULL: none */
	const char *ca_file;	     /* NULL: the system's certificate authorities */
	/* HTTP: for a request. MySQL: for each statement, in whole seconds; no further statement of
	 * a request is sent after that time. */
	uint32_t timeout_ms;
};

struct channel;

/* Connects with the first request, to host number `first` modulo hosts_n. `o` must outlive the
 * channel. */
int channel_new(struct channel **ret_channel, const struct channel_options *o, size_t first,
		struct err *e);
void channel_free(struct channel *c); /* must be idle */

/* Calls `done` exactly once. The request's statements must stay valid until then. */
void channel_start(struct channel *c, const struct client_request *r, client_done *done, void *ctx);
/* Like client_wait. */
int channel_wait(struct channel *c, const struct client_request *r, struct buf *ret_body,
		 struct sql_answer *ret_answer, struct err *e);

/* Checks that host number `host` is a drover node that speaks the protocol. ERR_UNREACHABLE,
 * ERR_PROTOCOL, ERR_AUTH; ERR_NOT_FOUND: the client library is not installed. */
int channel_probe(const struct channel_options *o, size_t host, struct err *e);

#endif
