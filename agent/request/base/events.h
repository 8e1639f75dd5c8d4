/* Administrative events: who did what, as lines in the nodes' logs.
 *
 *	user 'ann' dropped namespace shop [n2 5f0c1d9a77e3]
 *
 * The node that the user talked to logs the line, with its own name and an id, and sends it
 * to the voters and learners, so that it survives the loss of that node. `drover logs` shows each
 * id once. Copies are not retried: a node that is down or runs an older release misses them.
 *
 * Control characters are replaced, and the user and the id enclose the text, so a text cannot
 * pass for another event. Texts are truncated to EVENT_TEXT_MAX.
 *
 * Threads: any; nothing waits.
 */
#ifndef DROVER_AGENT_REQUEST_BASE_EVENTS_H
#define DROVER_AGENT_REQUEST_BASE_EVENTS_H

#include "common/rpc.h"

#define EVENT_TEXT_MAX 512

struct node_event;
struct service;

/* Call it after the action has succeeded. The text is in the past tense and contains no secrets. */
void events_record(struct service *svc, const char *user, const char *fmt, ...)
	__attribute__((format(printf, 3, 4)));
/* The same for a request that may be sent again, to any node: with a client id and a sequence, all
 * repetitions get one id. */
void events_record_once(struct service *svc, const char *user, uint64_t client, uint64_t sequence,
			const struct node_event *e, const char *text);
/* RPC_EVENT: the text of an admin's action, or a complete line and record from another node. */
void events_call(struct service *svc, struct rpc_call *take_call);

#endif
