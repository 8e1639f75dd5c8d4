/* Rejects definitions whose results would depend on the host.
 *
 * Every node computes generated columns, index expressions and the rows of an ALTER TABLE itself.
 * Some functions are deterministic on one host but not across hosts, because they use its zone
 * files, its math library, its regular expressions, its character set tables or its zlib. Zone
 * files change often, so they are never allowed. The libraries are, as in 0.1.0 and 0.2.0, unless
 * the members are known to have different ones (store_options.mixed_libraries).
 *
 * Defaults, triggers and CHECK constraints may call them: only the leader evaluates those.
 *
 * Threads: any.
 */
#ifndef DROVER_AGENT_STORE_RUN_PORTABLE_H
#define DROVER_AGENT_STORE_RUN_PORTABLE_H

#include "common/buf.h"
#include "common/err.h"

struct store;

/* Checks the generated columns and indexes of a CREATE or ALTER. ERR_UNSUPPORTED. */
int portable_check_schema(const struct store *s, struct slice sql, struct err *e);
/* Checks an INSERT, UPDATE or DELETE that every node executes. ERR_UNSUPPORTED. */
int portable_check_rows(const struct store *s, struct slice sql, struct err *e);
/* Call it after this thread has executed such a statement, before zones_end(). Zones are allowed if
 * they were offsets, or their rules can be carried (common/mysql/zone_notes.h). ERR_UNSUPPORTED. */
int portable_check_zones(struct slice sql, struct err *e);

#endif
