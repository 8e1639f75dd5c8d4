/* Encodes a session's responses as packets in the connection's `out`, in the client's character
 * set. The functions that take a session are those of session_client (session/client.h). */
#ifndef DROVER_AGENT_MYSQL_WIRE_REPLY_H
#define DROVER_AGENT_MYSQL_WIRE_REPLY_H

#include "agent/mysql/wire/conn.h"

void reply_ok(struct mysql_session *s, uint64_t affected, uint64_t last_id, bool more);
void reply_error(struct mysql_session *s, unsigned number, const char *state, const char *text);
int reply_result(struct mysql_session *s, const struct client_result *r, struct err *e);
void reply_request_file(struct mysql_session *s, struct slice name);
/* Writes the next portion of the result in progress. true: none of it is left. */
bool reply_rows(struct mysql_conn *c);

#endif
