/* POST /v1/api/sql, and GET, which tells by Idempotency-Key how a request ended. */
#ifndef DROVER_AGENT_HTTP_SQL_H
#define DROVER_AGENT_HTTP_SQL_H

#include "agent/http/exchange.h"

void http_sql(struct exchange *x);
void http_outcome(struct exchange *x);
void http_sql_give(struct http_server *s, struct sql_exchange *q); /* accepts NULL */

#endif
