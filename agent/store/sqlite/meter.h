/* Holds a client's statements in SQLite to their allowance of time and memory (common/allowance.h).
 *
 * SQLite calls its progress handler only between instructions of a running program. Its allocator
 * is called everywhere, so it is the place to count memory, and to look at the clock while a
 * statement is compiled or works on large values.
 *
 * When the allowance ends during compilation, allocations fail, and SQLite gives up. A failed
 * allocation in a running program would roll back the connection's transaction, even that of a
 * read. So a program is stopped by the progress handler instead, and until then by a tiny limit on
 * the length of values. Only past 1.5 times the memory limit do its allocations fail.
 *
 * The store's own statements (connection.internal) are never refused an allocation, and never end
 * an allowance by their time. Nothing is metered outside meter_begin() and meter_end(), so applying
 * the log has no limit.
 *
 * Threads: a meter is used by one thread, on its stack.
 */
#ifndef DROVER_AGENT_STORE_SQLITE_METER_H
#define DROVER_AGENT_STORE_SQLITE_METER_H

#include "agent/store/sqlite/connection.h"
#include "common/allowance.h"

struct meter {
	struct allowance allowance; /* must be first */
	struct connection *c;
	/* The connection's limit on the length of values, saved when the allowance ends and
	 * restored by meter_end(). */
	int length_max;
	struct meter *outer;
	bool in_request;
	uint32_t busy_ms_max; /* outside a request: the connection's, for meter_end() */
	bool busy_too_long;
};

/* Puts the allocator in place. Call it once, before SQLite starts. */
void meter_install(void);

/* For a request, whose connection_limit() applies. */
void meter_begin_request(struct meter *m, struct connection *c);
/* For other work on a client's statement. Until the end, the connection's limit on occupying the
 * writer is suspended, since it is that of an earlier request. */
void meter_begin(struct meter *m, struct connection *c);
/* Returns `code`, the result of the metered work, or else why the allowance has ended. */
int meter_end(struct meter *m, int code, struct err *e);

/* Whether this thread is working on a client's statement, and not on one of the store's own. */
bool meter_is_on(void);
/* The connection's allowance if it has ended, else NULL. */
const struct allowance *meter_ended(const struct connection *c);

#endif
