/* Counts the conflicts in this node's namespaces, for the status and the metrics. A group's leader
 * also reports them as a problem.
 *
 * A namespace is read again only if its group has applied entries since. New conflicts, and an
 * emptied list, are seen at once. Other removals need a full count, which is rarer the longer the
 * list is: every 12 s for 60,000 lines.
 *
 * Threads: the offline thread; `total` any.
 */
#ifndef DROVER_AGENT_REQUEST_OFFLINE_CONFLICT_COUNT_H
#define DROVER_AGENT_REQUEST_OFFLINE_CONFLICT_COUNT_H

#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>

struct service;
struct counted;

/* Zeroed at first, except for `svc`. */
struct conflict_count {
	struct service *svc;
	struct counted *namespaces;
	atomic_uint_fast64_t total;
};

/* Takes the answers to the last call's reads, and starts new ones. */
void conflict_count_step(struct conflict_count *c);

#endif
