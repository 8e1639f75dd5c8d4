/* Which rows of one table were written between two states of its file.
 *
 * A state is the applied index that the file has committed. The writer reports each of its
 * transactions, before a reader can see it. The log covers a run of states without a gap: a
 * transaction that it has missed, a schema change, or more than ROW_LOG_MAX rows move its
 * beginning. It may name rows that did not change, as after a rollback.
 *
 * Threads: any; one writer at a time.
 */
#ifndef DROVER_AGENT_STORE_HINTS_ROW_LOG_H
#define DROVER_AGENT_STORE_HINTS_ROW_LOG_H

#include "agent/store/hints/row_list.h"

#include <pthread.h>

#define ROW_LOG_MAX 131072

struct row_log {
	pthread_mutex_t lock;
	uint64_t from, to; /* the states that it covers */
	struct logged_row *rows;
	size_t n, cap;
};

void row_log_init(struct row_log *l);
void row_log_done(struct row_log *l);

void row_log_begin(struct row_log *l, uint64_t state);
void row_log_add(struct row_log *l, int64_t rowid);
void row_log_commit(struct row_log *l, uint64_t state, bool redefined);

/* Adds the rows that may differ between two states. false: that is not known. */
bool row_log_between(struct row_log *l, uint64_t older, uint64_t newer, struct row_list *ret);

#endif
