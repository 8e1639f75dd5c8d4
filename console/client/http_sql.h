/* SQL over drover's HTTP API (docs/applications/http.md), with the requests of common/client.h and
 * the results of common/proto/sql.h.
 *
 * A request is one POST, which is sent once. It has no Idempotency-Key: a namespace remembers a
 * limited number of keys, and a fast load would displace a key before its request could be resent.
 *
 * This module reports what was sent and received. The caller decides what a missing or foreign
 * response says about a write. Threads: one at a time for each connection. */
#ifndef DROVER_CONSOLE_CLIENT_HTTP_SQL_H
#define DROVER_CONSOLE_CLIENT_HTTP_SQL_H

#include "common/client.h"
#include "common/json.h"
#include "console/client/http.h"

#define HTTP_SQL_PATH "/v1/api/sql"

struct http_sql {
	struct http *http; /* the caller opens it, and http_sql_done closes it */
	struct buf request, response;
	uint64_t sent_bytes; /* of the last request, also if it failed */
	/* Of the last response: */
	unsigned status;
	json_t *body; /* NULL: it is not JSON */
};

void http_sql_init(struct http_sql *h, size_t request_bytes_max, size_t response_bytes_max);
void http_sql_done(struct http_sql *h);

/* Requests the health check, whose body has a node's "node_id" and "version". ERR_UNREACHABLE:
 * there is no response. */
int http_sql_identify(struct http_sql *h, struct err *e);
/* Sends h->request, with more headers in a list that ends with NULL. The result is that of
 * http_ask, so it is 0 after any response. */
int http_sql_send(struct http_sql *h, const char *const *headers, struct err *e);

/* Replaces *b by the body of a request. Only its namespace and statements count, of which there
 * must be at least one. */
void http_sql_put_request(struct buf *b, const struct client_request *r);
/* The error that a response reports; ERR_REFUSED for a code without an equivalent. ERR_PROTOCOL: it
 * has no error code, so it says nothing about what a node did. */
int http_sql_error(const json_t *body);
/* Appends the first result of a response, without column names. That of a query is always SQL_ROWS.
 * 64-bit integers arrive as strings, so `put_text`, unless NULL, appends the value for a string. */
void http_sql_put_result(struct buf *b, const json_t *body, enum sql_mode mode,
			 void (*put_text)(struct buf *b, struct slice text));

#endif
