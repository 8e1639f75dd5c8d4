/* A connection to the source that is made again when it is lost.
 *
 *   do {
 *           rc = session_ready(s, &e);
 *           if (rc == 0)
 *                   rc = …use s->source…
 *   } while (rc && session_retry(s, rc));
 *   session_succeeded(s);
 *
 * session_retry knows the classes of errors (console/testing/load/drivers/source.h). Between
 * attempts it waits, longer each time, and a random part of that, so that callers that failed
 * together do not come back together.
 *
 * Threads: one at a time.
 */
#ifndef DROVER_CONSOLE_TESTING_LOAD_RUN_SESSION_H
#define DROVER_CONSOLE_TESTING_LOAD_RUN_SESSION_H

#include "console/testing/load/drivers/source.h"

#include <stdatomic.h>

struct session {
	const struct source_kind *kind;
	const struct connect_options *options;
	/* Waiting ends as soon as either of these is true: */
	const atomic_bool *stop;
	bool (*stopped)(void); /* may be NULL */
	uint64_t patience_ms;  /* after so long without success, session_retry gives up */
	uint64_t random;
	struct source *source; /* NULL: no connection */
	unsigned failures;     /* since the last success */
	uint64_t failing_since_ms;
};

void session_init(struct session *s, const struct source_kind *kind,
		  const struct connect_options *options, const atomic_bool *stop,
		  bool (*stopped)(void), uint64_t patience_ms, uint64_t seed);
void session_done(struct session *s);

/* Connects if there is no connection. */
int session_ready(struct session *s, struct err *e);
/* After a failure: closes a connection that is of no more use, waits, and returns true if the same
 * should be tried again. */
bool session_retry(struct session *s, int rc);
static inline void session_succeeded(struct session *s)
{
	s->failures = 0;
}

/* Whether another attempt may succeed. */
bool session_is_temporary(int rc);

/* Whether a write that failed like this may have been done. */
static inline bool session_is_unknown(int rc)
{
	return rc == ERR_UNKNOWN_OUTCOME || rc == ERR_TIMEOUT;
}

/* A number from 0 to n - 1. */
uint64_t session_random(struct session *s, uint64_t n);

#endif
