/* JSON over HTTP, for databases that are asked that way. It uses libcurl, loaded when it is first
 * needed (library.h).
 *
 * One `struct http` keeps one connection open and belongs to one thread at a time. Requests go to
 * the given address only: no proxy that the environment names, no redirect. A request is sent once
 * and never repeated, also when a kept connection turns out to be dead.
 */
#ifndef DROVER_CONSOLE_CLIENT_HTTP_H
#define DROVER_CONSOLE_CLIENT_HTTP_H

#include "common/buf.h"
#include "common/err.h"
#include "console/client/address.h"

#define HTTP_HEADERS_MAX 8

struct http;

struct http_options {
	const char *server; /* "http://127.0.0.1:7474" or "https://…", without a path */
	const char *user;   /* for Basic authentication; NULL or "": none */
	const char *password;
	uint32_t timeout_ms; /* for one request, with its answer */
	const char *ca_file; /* the only authorities to trust; NULL: those of the system */
};

/* Connects with the first request. ERR_NOT_FOUND: libcurl is not installed. */
int http_open(struct http **ret_http, const struct http_options *o, struct err *e);
/* The same for an address, which is parsed into *ret_address. Its only option is
 * ssl-ca=FILE. ERR_INVALID: the address is wrong. */
int http_open_address(struct http **ret_http, struct address *ret_address,
		      const struct connect_options *o, const struct address_form *form,
		      struct err *e);
void http_close(struct http *h);

struct http_client_request {
	const char *path;  /* "/db/neo4j/tx/commit"; spaces and such are encoded already */
	struct slice body; /* JSON, for a POST; p NULL: a GET */
	const char *headers[HTTP_HEADERS_MAX]; /* more of them, "Name: value"; ends with NULL */
};

/* Returns 0 when an answer came, whatever its status; *ret_body, which the caller inits, is cleared
 * first. *ret_sent (may be NULL) gets the bytes that were sent, also on failure.
 *
 * ERR_UNREACHABLE: no connection, so nothing was sent. ERR_UNKNOWN_OUTCOME: it was sent, at least
 * in part, and no whole answer came in time. ERR_LIMIT: the answer does not fit into ret_body. */
int http_ask(struct http *h, const struct http_client_request *r, struct buf *ret_body,
	     unsigned *ret_status, uint64_t *ret_sent, struct err *e);

#endif
