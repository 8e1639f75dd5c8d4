/* The scheduler's copy of the events that one database defines. It is read again after a schema
 * change there, and once a minute.
 *
 * Threads: the scheduler's.
 */
#ifndef DROVER_AGENT_MYSQL_EVENT_DEFINITIONS_H
#define DROVER_AGENT_MYSQL_EVENT_DEFINITIONS_H

#include "agent/request/base/service.h"
#include "common/mysql/schema/event.h"

struct defined_event {
	char version[EVENT_VERSION_BYTES]; /* first, as the key for sorting */
	struct event event;
	struct zone *zone; /* NULL: this node lacks it */
};

struct definitions {
	struct definitions *next;
	char database[SQL_NAMESPACE_MAX];
	uint64_t namespace, defined; /* its id and local_defined() when it was read */
	uint64_t index;		     /* of the last entry that the copy includes */
	uint64_t read_ms, retry_ms;
	bool used;
	struct ast_memory memory;
	struct defined_event *events;
	uint32_t events_n;
};

/* Finds or adds the database in the list *all. It is read at most once between two sweeps.
 * NULL: it cannot be read at present. */
struct definitions *definitions_get(struct definitions **all, struct service *svc,
				    const char *database);
/* NULL: there is no event of this version. */
const struct defined_event *definitions_find(const struct definitions *d, const char *version);
/* Drops the event, unless the database's schema has changed since it was read. With `keeps`, the
 * definition stays, and the write changes nothing: it only logs ALTER EVENT ... DISABLE as its
 * original statement (common/proto/origin.h), which disables the event in an export. */
int definitions_complete(struct definitions *d, struct service *svc, const struct event *event,
			 bool keeps, struct err *e);
/* Frees those that were not used since the last call. */
void definitions_sweep(struct definitions **all);

#endif
