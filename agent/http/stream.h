/* POST /v1/api/sql with "Accept: application/x-ndjson": the result of one query, of any size, as
 * one JSON value per line.
 *
 *   {"schema":[{"name":"id","data_type":"BigInt","index":0}]}
 *   ["1"]
 *   {"status":"success","row_count":1,"took":0.4,"seq":7}
 *
 * A failure before the first row is an ordinary error response. After that, the last line has
 * "status":"error", and the connection is closed without the chunk that ends a response. So a
 * result is complete only if its last line says so, and HTTP libraries notice it too.
 *
 * The next part is fetched from the node when the client has taken the last one, and the connection
 * is suspended meanwhile. A client that reads nothing is dropped like any other (server.h).
 *
 * Threads: the connection's. A stream outlives its exchange until the node has ended the query.
 */
#ifndef DROVER_AGENT_HTTP_STREAM_H
#define DROVER_AGENT_HTTP_STREAM_H

#include "agent/http/exchange.h"
#include "agent/http/request.h"

/* Runs the request, of which `head` has the level and min_index, and answers the exchange. */
void http_stream_begin(struct exchange *x, const struct http_request *r, struct sql_request *head);
/* Call before the exchange is freed. Cancels the query if it is still running. */
void http_stream_end(struct exchange *x);

#endif
