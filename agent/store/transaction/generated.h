/* Collects the AUTO_INCREMENT numbers that a step generates, in store_request.ids.
 *
 * SQLite does not say whether it has chosen a rowid. So every inserted rowid above the table's
 * counter counts as generated, also in triggers. A table's numbers are one span, because nobody
 * else writes during a step. Temporary tables are left out.
 *
 * Encoding, for each table in the order of first use: u64 table_hash(), then as varints `start`,
 * `first` less `start`, and `last` less `first`.
 *
 * Threads: the store's, or the one that runs an offloaded write.
 */
#ifndef DROVER_AGENT_STORE_TRANSACTION_GENERATED_H
#define DROVER_AGENT_STORE_TRANSACTION_GENERATED_H

#include "agent/store/run/run.h"

struct generated_span {
	uint64_t table;
	int64_t start;	     /* numbers were generated after this one */
	int64_t first, last; /* of the inserted rows; 0: there is none yet */
	bool given;	     /* `start` is that of sql_request.ids */
};

/* Call these before and after a request. They collect only if a step's numbers are reported,
 * replayed or covered by ranges.h. The second returns r->status, which may become ERR_NOMEM. */
void generated_begin(struct run *run);
int generated_end(struct run *run);
/* Call these when a table's counter is raised before a statement, and for each inserted row. */
void generated_skip(struct namespace *ns, const char *table, int64_t counter);
void generated_note(struct capture *k, const struct schema_table *t, int64_t rowid);
/* Makes the request report the numbers that it was given. */
void generated_as_given(struct store_request *r);

/* Decodes the next span. false: there is none, or it is malformed. */
bool generated_next(struct rd *ids, struct generated_span *ret_span);
/* The name of the AUTOINCREMENT table with this hash, or NULL. The schema must be loaded. */
const char *generated_table(const struct schema *s, uint64_t table);

#endif
