/* Runs a query on several namespaces of one store (sql_request.attached).
 *
 *   - The query has a read-only connection of its own, with the first namespace as the main
 *     database and the others attached. No other connection attaches files, and clients cannot.
 *   - Each namespace is seen in one state for the whole request. A file has only committed entries,
 *     so the query sees no others. The states of two namespaces may be as of different entries.
 *   - The connection is closed afterwards, so no dropped or replaced file stays open. The cost is
 *     that each query parses the schemas.
 *
 * The query's own errors are in the request. An error return means that a file could not be read.
 *
 * Threads: any.
 */
#ifndef DROVER_AGENT_STORE_TRANSACTION_ATTACHED_H
#define DROVER_AGENT_STORE_TRANSACTION_ATTACHED_H

#include "agent/store/run/reader.h"

struct attached {
	unsigned n;
	struct sql_source sources[SQL_SOURCES_MAX];
	uint64_t ns[SQL_SOURCES_MAX];
};

/* Reads the files in `dir` as they are now. *ret_applied: the newest entry that the query saw. */
int attached_read_files(struct reader *reader, const char *dir, const struct attached *a,
			struct store_request *r, uint64_t *ret_applied, struct err *e);
/* Reads the states that n open read transactions hold. */
int attached_read_frames(struct reader *reader, struct frames *const *states, unsigned n,
			 struct store_request *r, struct err *e);

/* Whether the query was planned before entry `defined` changed the schema of source i. If so, the
 * request gets ERR_OUTDATED, with i in place of the statement's number. */
bool attached_is_outdated(const struct attached *a, unsigned i, uint64_t defined,
			  struct store_request *r);

#endif
