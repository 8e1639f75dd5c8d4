/* GET /v1/api/wal: the change feed as server-sent events.
 *
 * A feed has no work in progress: its connection is suspended until the keeper sees entries that
 * the feed has not sent yet.
 *
 * An event's id says where the feed resumes for a client that saw this event last, so that no
 * change is lost when a connection breaks:
 *
 *   5.2  after the second change of entry 5, counting those that the user may see
 *        (request/base/visibility.h)
 *   05   after entry 5: the id of its last change; older agents read it the same way
 *   5    entry 5 from its beginning: older agents gave this id to all its changes
 *
 * An index means nothing in another incarnation of the cluster (common/proto/incarnation.h), so ids
 * name theirs once there is one:
 *
 *   05.ID   replaces 05. Clients and agents that know only the forms above read it as "after a huge
 *           number of changes of entry 5", which is the same position.
 *   5.2.ID  follows the event 5.2, as an id without data. Clients remember it for reconnecting, and
 *           those that parse the ids of events never see it.
 *
 * While the cluster may still have older agents, all but the last change of entry 5 have the id 04,
 * and a client that resumes there receives the whole entry again.
 */
#ifndef DROVER_AGENT_HTTP_FEED_H
#define DROVER_AGENT_HTTP_FEED_H

#include "agent/http/exchange.h"

void http_feed(struct exchange *x);
/* Wakes feeds that have something to send. */
void http_feeds_look(struct http_server *s);
/* The connection is gone. Call with the server's lock held. */
void http_feeds_forget(struct http_server *s, const struct http_conn *c);

#endif
