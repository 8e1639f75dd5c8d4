/* Passes client connections from replaced proxy processes to the current one (handover.h).
 *
 * The queue is a pair of sockets that each successor inherits, as it does the listeners. Only the
 * current process receives from it, and all earlier ones send, so a session skips the processes
 * that have come and gone while it could not be passed. When the current process stops, dies or is
 * replaced by one that cannot receive, the queue is closed, and the earlier ones drain. During a
 * replacement two processes receive, so each holds lockf() on the file of positions meanwhile.
 *
 * A session is passed at rest (session.h), and resumes at a node as after any other move. One with
 * TLS cannot be passed, since mbedTLS cannot export its state.
 *
 * INVARIANT: a connection is in exactly one process or in the queue. A failure to send or receive
 * leaves it where it is.
 *
 * Format VERSION_TRANSFER. Later releases must read it, and may append fields to a record:
 *   - a successor's environment has "DROVER_HANDOVER_TRANSFER=VERSION RECEIVE SEND POSITIONS
 *     CLUSTER USER", with descriptors of the queue and of shared_positions.h. Tickets are valid
 *     only for that user in that cluster, so a successor with others declines;
 *   - a datagram is one byte, the version, with two descriptors: the client's, and a file with the
 *     record;
 *   - a record has varints for the connection id, the flags and group of the last RELAY_DONE and
 *     `abandoned`; and byte strings for the client's address, the items and the journal (both as
 *     in common/proto/relay.h), and the input that has not been processed.
 *
 * Threads: the event loop, after transfer_open(). Any thread may read `variable` and `inherited`.
 */
#ifndef DROVER_CONSOLE_PROXY_TRANSFER_H
#define DROVER_CONSOLE_PROXY_TRANSFER_H

#include "console/proxy/session.h"
#include "console/proxy/shared_positions.h"

struct proxy_transfer {
	int receive_fd; /* -1: this process receives no more */
	int send_fd;
	struct shared_positions positions;
	bool inherited;			  /* from a predecessor */
	char variable[2 * CONF_TEXT_MAX]; /* for a successor's environment */
};

/* Inherits the queue, or makes one. It lasts until the process ends. */
int transfer_open(struct proxy_transfer *t, const struct cluster_conf *conf, struct err *e);
/* Leaves the receiving to a successor. */
void transfer_leave(struct proxy_transfer *t);
/* Makes further sends fail in all processes. What is queued can still be received. */
void transfer_close(struct proxy_transfer *t);
bool transfer_is_closed(const struct proxy_transfer *t);

bool transfer_is_possible(const struct proxy_session *s);
/* true: the caller must free the session without using its client again. false: try later. */
bool transfer_send(struct proxy_transfer *t, struct proxy_session *s);
/* Returns an initialised session from the heap; NULL: there is none, or try later. If its record
 * cannot be read, its client is `closing`. */
struct proxy_session *transfer_receive(struct proxy_transfer *t, struct proxy *proxy);

#endif
