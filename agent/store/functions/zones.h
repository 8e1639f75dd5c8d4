/* The time zones of the statement that this thread executes.
 *
 * A zone's rules come from the statement's notes (common/mysql/zone_notes.h), or else from this
 * host's zone files. They stay the same until the statement ends.
 *
 * Threads: the state is thread-local.
 */
#ifndef DROVER_AGENT_STORE_FUNCTIONS_ZONES_H
#define DROVER_AGENT_STORE_FUNCTIONS_ZONES_H

#include "common/mysql/zone.h"

/* The kind of statement determines whether an unknown zone is an error. */
enum zones_mode {
	ZONES_APPLY, /* a log entry: never, because entries of 0.2.0 carry no rules and must apply
		      */
	ZONES_READ,  /* a query: yes, but CONVERT_TZ() returns NULL as in MySQL */
	ZONES_WRITE, /* always */
};

/* `sql` is borrowed until the next call of either function. It begins the statement for local.h
 * too. After zones_end() the mode is ZONES_APPLY. */
void zones_begin(struct slice sql, enum zones_mode mode);
void zones_end(void);
enum zones_mode zones_mode(void);
/* From now on, ZONES_APPLY is as strict as ZONES_WRITE in this thread. Unlike a follower, a restore
 * can fail and be repeated. */
void zones_be_strict(void);

/* Has the statement needed a zone whose rules it does not carry? An offset needs none. */
bool zones_used_host(void);

/* NULL: the zone is unknown. The result stays valid through the next call. */
const struct zone *zones_find(struct slice name);

#endif
