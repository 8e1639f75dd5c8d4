/* Statistics of the statements that this node's clients ran, for system.statements.
 *
 * A statement is counted once, on the node that its client talks to, since only that node has the
 * original text and user. Lock waits at another node come back with the response. A request with
 * several statements counts as one. The rows that were examined are known only for some executions,
 * so their ratio to the returned rows has a divisor of its own, in which each counts at least 1.
 *
 * Bounds: STATEMENT_STATS_MAX entries of at most 6 KiB. When they are used up, the tenth with the
 * least total time is added to the entry "(other)", so that sums stay right. Nothing is stored on
 * disk. Percentiles are at most an eighth too high.
 *
 * Threads: any.
 */
#ifndef DROVER_AGENT_REQUEST_BASE_STATEMENT_STATS_H
#define DROVER_AGENT_REQUEST_BASE_STATEMENT_STATS_H

#include "agent/sql/normalize.h"
#include "common/proto/sql.h"

#include <jansson.h>

#define STATEMENT_STATS_MAX 1000
#define STATEMENT_EXAMPLE_BYTES_MAX 4096

struct statement_stats;

struct execution {
	const char *protocol; /* static */
	const char *account;
	struct slice namespace;
	struct slice text;    /* normalized */
	struct slice request; /* an encoded sql_request that executed it, or empty */
	uint64_t took_us, lock_wait_us;
	uint64_t rows;	   /* returned or changed */
	uint64_t examined; /* rows, if `counts_examined` */
	bool counts_examined;
	bool failed;
};

struct statement_stats *statement_stats_new(void); /* NULL: no memory */
void statement_stats_free(struct statement_stats *s);
void statement_stats_reset(struct statement_stats *s);

void statement_stats_add(struct statement_stats *s, const struct execution *x);
/* The same for an encoded request in SQLite's dialect. */
void statement_stats_add_request(struct statement_stats *s, const char *protocol,
				 const char *account, struct slice request,
				 const struct sql_answer *a, uint64_t took_us);

/* Appends the first request that executed statement `id`, to find its plan. It has literals, and
 * must not be shown. account NULL: anybody's. false: there is none, or it was too long to keep. */
bool statement_stats_example(struct statement_stats *s, uint64_t id, const char *account,
			     struct buf *b);

/* This node's report, an array. */
json_t *statement_stats_report(struct statement_stats *s);
/* Turns the concatenated reports of several nodes into the rows of system.statements. */
json_t *statement_stats_merge(const json_t *reports);

#endif
