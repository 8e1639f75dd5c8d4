/* Measures a client's statement for the statistics (agent/request/base/statement_stats.h).
 *
 * Everything until its final response belongs to it: an implicit commit, reading the catalog,
 * the statements of a routine, a file that the client sends.
 *
 * Threads: the one that owns the session.
 */
#ifndef DROVER_AGENT_MYSQL_SESSION_QUERY_TIMING_H
#define DROVER_AGENT_MYSQL_SESSION_QUERY_TIMING_H

#include "common/buf.h"

struct mysql_session;

struct query_timing {
	uint64_t begun_us; /* 0: nothing is being measured */
	uint64_t lock_wait_us;
	uint64_t examined;    /* rows, as the results' effects report them */
	bool counts_examined; /* some result could report them */
	bool submitted;	      /* run.body is the statement's own request */
	struct buf text;      /* normalized */
};

/* Starts with the statement at run.at, unless one is being measured. */
void query_timing_begin(struct mysql_session *s);
/* long_query_time; 0: it was not set, so the node's slow_ms applies. */
uint64_t query_timing_slow_us(const struct mysql_session *s);
void query_timing_end(struct mysql_session *s, uint64_t rows, bool failed);

/* Call it after each planning of the statement at the start of `sql`. */
void query_timing_planned(struct mysql_session *s, struct slice sql);
/* The statement's text in the statistics, in NORMALIZE_BYTES_MAX bytes of `space`. */
struct slice query_timing_digest(const struct mysql_session *s, struct slice sql, char *space);

#endif
