/* Decodes the JSON of POST /v1/api/sql into SQL requests.
 *
 *   {"sql":"INSERT INTO t VALUES($1,$2)","params":[1,"a"],"namespace_id":"main"}
 *
 * Parameters are null, true and false (stored as 1 and 0), numbers, strings, and {"hex":"00ff"} for
 * bytes. Consecutive plain statements form one request, which is executed completely or not at all.
 * Each of drover's own statements (CREATE USER, SHOW NAMESPACES …) is a request of its own.
 *
 * Threads: pure.
 */
#ifndef DROVER_AGENT_HTTP_REQUEST_H
#define DROVER_AGENT_HTTP_REQUEST_H

#include "common/err.h"
#include "common/proto/sql.h"

#define HTTP_STATEMENTS_MAX 10000 /* per body */

struct http_statement {
	char verb[16], object[24];    /* "INSERT"; "CREATE", "TABLE" */
	bool writes;		      /* it certainly writes */
	bool has_with;		      /* a WITH comes before the verb */
	bool own;		      /* one of drover's own statements: a separate request */
	size_t end;		      /* of its text in http_request.texts, where the next begins */
	uint32_t params_at, params_n; /* those of http_request.params that it uses */
};

struct http_request {
	char namespace[SQL_NAMESPACE_MAX];
	uint32_t statements_n;
	struct http_statement *statements;
	struct buf texts;  /* the texts of all statements, concatenated */
	struct buf params; /* uint32_t: indexes into `values` for all statements */
	uint32_t values_n;
	struct value *values;
	struct buf bytes; /* blobs in `values`, and texts with escapes; others are in the JSON */
};

/* Fails with ERR_INVALID and the reason, ERR_LIMIT or ERR_NOMEM. After a failure there is nothing
 * to free. `json` must stay as long as the request. */
int http_request_decode(struct slice json, struct http_request *ret_request, struct err *e);
void http_request_done(struct http_request *r);

/* Returns how many statements, starting with `first`, form one request. */
uint32_t http_request_together(const struct http_request *r, uint32_t first);
/* Encodes these statements and sets head->mode if one of them writes. Errors stick to the buf. */
void http_request_encode(const struct http_request *r, uint32_t first, uint32_t n,
			 struct sql_request *head, struct buf *b);

#endif
