/* A blocking connection to drover over the native protocol, HTTP or MySQL's protocol, with the
 * requests of common/client.h and the results of common/proto/sql.h.
 *
 * Outcomes: a request returns 0 if it was done, ERR_UNKNOWN_OUTCOME if it may have committed, and
 * any other error if it never will. The node's report is taken literally, because the test tools
 * test that report. ERR_CLOSED: the connection is unusable, and nothing was committed.
 *
 * Over HTTP and MySQL's protocol a request is sent once, only its first result is returned, without
 * column names, and of its fields only these count:
 *
 * HTTP: namespace, mode, level and statements. There is no Idempotency-Key: a namespace remembers a
 * limited number of keys, and a fast load would displace one before it could be reused.
 * ERR_PROTOCOL: something other than a node, such as a proxy, has responded to a read.
 *
 * MySQL: namespace (the database in the options, or NULL for none), mode, level, step, statements,
 * and timeout_ms, after which no further statement of a write is sent. Parameters are written `?`,
 * and are integers or strings of letters. A read or a step has at most one statement, and only a
 * read has a result.
 *
 * `e` must not be NULL. Threads: one at a time for each connection. */
#ifndef DROVER_CONSOLE_CLIENT_SQL_CONNECTION_H
#define DROVER_CONSOLE_CLIENT_SQL_CONNECTION_H

#include "common/client.h"
#include "console/client/http.h"
#include "console/client/loopback_http.h"
#include "console/client/mysql_link.h"

/* For HTTP and MySQL's protocol. The strings must outlive the connection. */
struct sql_connection_options {
	const char *password; /* NULL: the one in the URL, or none */
	const char *token;    /* HTTP; NULL: none */
	uint32_t timeout_ms;  /* HTTP: for a request. MySQL: for each statement, in whole seconds */
	const char *database; /* MySQL; it need not exist yet */
	/* Reads use the request's level instead of the server's setting. Session reads then stay
	 * monotonic when the connection is opened again, also to another node. */
	bool sends_level;
	/* A string of digits in a result becomes an integer. All values arrive as strings over
	 * MySQL's protocol, and 64-bit integers do over HTTP. */
	bool digits_are_integers;
};

struct sql_connection {
	struct sql_connection_options o;
	const char *label; /* put before the server's error messages; NULL: nothing */
	bool is_open;
	char version[64];    /* the server's, "drover 0.4.0"; "": not known, or not a drover node */
	uint64_t sent_bytes; /* HTTP: of the last request, also if it failed */
	uint32_t failed_statement; /* of the last request, from 1; 0: not known */

	/* Of the protocol that was opened last: */
	int (*run)(struct sql_connection *c, const struct client_request *r,
		   struct sql_answer *ret_answer, struct err *e);
	struct buf request, response, results;
	struct caller *caller;
	struct {
		struct http *curl; /* NULL: requests go through `loopback` */
		struct loopback_http loopback;
		char place[ADDRESS_PLACE_MAX]; /* host:port */
		char path[256];		       /* of the URL */
		struct buf authorization;      /* the header with the token; empty: none */
		unsigned status;	       /* of the last response */
		uint64_t seen;		       /* the newest log position of the session */
	} http;
	struct {
		struct mysql_link link;
		bool missing;	/* the database did not exist yet, so it is not selected */
		bool caught_up; /* a linearizable read has succeeded on this connection */
		int level;	/* the session's drover_read_consistency; -1: not set */
	} mysql;
};

void sql_connection_init(struct sql_connection *c, const struct sql_connection_options *o);
void sql_connection_done(struct sql_connection *c);

/* Each of these needs a connection that is not open, and leaves it so after an error. */
int sql_connection_open_native(struct sql_connection *c, struct client *client, struct err *e);
/* Succeeds after a response from any HTTP server; c->version says whether it is a node. */
int sql_connection_open_http(struct sql_connection *c, const char *url, struct err *e);
/* HTTP without libcurl (loopback_http.h). It connects for each request that needs it, and a
 * request's timeout_ms counts instead of the option. */
void sql_connection_open_loopback(struct sql_connection *c, uint16_t port);
/* Runs the `setup` statements, a list that ends with NULL. ERR_PROTOCOL: it is not a node. */
int sql_connection_open_mysql(struct sql_connection *c, const char *url, const char *const *setup,
			      struct err *e);
void sql_connection_close(struct sql_connection *c); /* it may be opened again */

/* Returns the outcome. *ret_answer is set after 0, and is valid until the next request. */
int sql_connection_run(struct sql_connection *c, const struct client_request *r,
		       struct sql_answer *ret_answer, struct err *e);

/* For the protocols: appends a cell that arrived as a string to c->results; p NULL: it is NULL. */
void sql_connection_put_text(struct sql_connection *c, struct slice text);

#endif
