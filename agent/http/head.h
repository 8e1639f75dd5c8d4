/* Strict parser of the one request that direct.c answers itself: POST /v1/api/sql over HTTP/1.1, as
 * programs send it on a connection that they keep open.
 *
 *   POST /v1/api/sql HTTP/1.1
 *   Host: 127.0.0.1:8001
 *   Content-Length: 18
 *
 *   {"sql":"SELECT 1"}
 *
 * Anything unusual is HTTP_HEAD_OTHER, and libmicrohttpd gets it: other methods, paths and
 * versions, chunked bodies, streamed results, Expect, "Connection: close", folded or repeated
 * fields that decide where the request ends, bytes that are not visible ASCII, and heads beyond the
 * limits below.
 *
 * Threads: pure.
 */
#ifndef DROVER_AGENT_HTTP_HEAD_H
#define DROVER_AGENT_HTTP_HEAD_H

#include <stddef.h>
#include <stdint.h>

#define HTTP_HEAD_BYTES_MAX 4096
#define HTTP_HEAD_FIELDS_MAX 32
#define HTTP_LINES_TYPE "application/x-ndjson" /* in Accept: stream.h */

enum http_head_is {
	HTTP_HEAD_PART,	 /* could become a request; more bytes must come */
	HTTP_HEAD_OTHER, /* not for this parser */
	HTTP_HEAD_WHOLE, /* the head is complete; body_bytes follow it */
};

struct http_head {
	size_t head_bytes; /* with the empty line */
	size_t body_bytes;
	unsigned fields_n;
	struct {
		uint16_t name, name_n, value; /* offsets from the start of the request */
	} fields[HTTP_HEAD_FIELDS_MAX];
};

/* Parses the bytes received so far, from the start of a request. When the head is complete, the
 * ends of names and values in `bytes` are overwritten by NULs. */
enum http_head_is http_head_parse(char *bytes, size_t n, struct http_head *ret_head);
/* The value of the first field of this name, in any case; NULL if there is none. `bytes` as
 * http_head_parse left them, or a copy. */
const char *http_head_field(const struct http_head *h, const char *bytes, const char *name);

#endif
