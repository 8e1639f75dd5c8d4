/* Whether the sender of a request is still there, for state that outlives the request.
 *
 * Each accepted RPC link has one presence (rpc_call_presence). Whoever keeps something for the
 * sender, such as a transaction and its locks, holds the presence and polls it. While it is held,
 * the server pings the sender and closes the link if that stays unanswered (rpc.h).
 *
 * A presence is gone for good once its link has closed, for whatever reason. That does not prove
 * that the sender is dead: it may return on another link, and must then be told what it has lost.
 * So this is no basis for a lease, whose holder goes on acting without asking.
 *
 * NULL stands for a sender inside this process, which is never gone.
 *
 * Threads: any.
 */
#ifndef DROVER_COMMON_PRESENCE_H
#define DROVER_COMMON_PRESENCE_H

struct presence;

/* Makes *holder refer to `p`, which may be NULL, and releases what it referred to. */
void presence_hold(struct presence **holder, struct presence *p);
bool presence_is_gone(const struct presence *p);

/* For the link's owner, who is the first holder. NULL: no memory. */
struct presence *presence_new(void);
bool presence_has_other_holders(const struct presence *p);
void presence_end(struct presence *p);

#endif
