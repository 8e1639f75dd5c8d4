/* Authentication: Basic, Bearer, or anonymous on this machine; and the tokens. */
#ifndef DROVER_AGENT_HTTP_LOGIN_H
#define DROVER_AGENT_HTTP_LOGIN_H

#include "agent/http/exchange.h"

/* Authenticates the user, then continues with the route's own step. */
void http_authorise(struct exchange *x);
/* Is this a client on this machine that needs no login? */
bool http_is_anonymous(const struct exchange *x);
void http_login(struct exchange *x);
void http_refresh(struct exchange *x);
int http_checker_start(struct http_server *s, struct err *e);

#endif
