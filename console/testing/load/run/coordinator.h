/* Brings the workers of a load test together, and knows how the test goes.
 *
 * It listens on one port. Workers connect to it (join.h), and both sides send lines of JSON, each
 * an object:
 *
 *   worker       {"drover_load": 1, "worker": "worker-1"}        the first line
 *                {"ready": "populate"}                           or "mixed"
 *                {"interval": {…}}                               a result, of what happened since
 *                {"stage": 3, "rate": 500, "measured": {…}}      a round has ended, or 0: none
 *                {"result": {…}}                                 as in worker-1.json
 *   coordinator  {"begin": "populate", "in_ms": 200}
 *                {"round": 4, "workers": 2, "stages": […]}       all workers have sent "stage"
 *                {"kept": true}                                  the result has arrived
 *                {"error": "…"}                                  the connection is closed after it
 *
 * A phase begins when every worker is ready for it, has ended, or counts as missing. For a worker
 * that comes later, after a restart for example, it begins at once.
 *
 * The port also answers HTTP/1.1 GET: "/" is the report as a page, "/result.json" the same as JSON,
 * both as things stand; "/live.json" is short and says how fast each worker is now. Nobody has to
 * log in, so it should listen on loopback or on a network of its own.
 *
 * Bounds: COORDINATOR_WORKERS_MAX workers, twice as many connections and some for HTTP, lines of
 * COORDINATOR_LINE_MAX bytes. Whatever passes a bound or is no such line is refused with a text.
 *
 * Threads: it has one of its own; the functions may be called from any.
 */
#ifndef DROVER_CONSOLE_TESTING_LOAD_RUN_COORDINATOR_H
#define DROVER_CONSOLE_TESTING_LOAD_RUN_COORDINATOR_H

#include "console/testing/load/result/limits.h"

#define COORDINATOR_WORKERS_MAX AGGREGATE_WORKERS_MAX
#define COORDINATOR_LINE_MAX (4u << 20)
#define COORDINATOR_TEXT_MAX 320

struct coordinator_options {
	const char *listen;	     /* host:port, *:port; port 0: any that is free */
	uint32_t workers_n;	     /* worker-1 to worker-N are expected */
	uint32_t missing_after_ms;   /* without a connection for so long, a worker is missing */
	const struct limits *limits; /* shown in the report; NULL: none */
	const char *results_dir;     /* results are written there too; NULL: they are not */
	bool all_or_none; /* if a worker fails before the start, the others are refused */
};

struct coordinator;

/* ERR_INVALID, ERR_IO, ERR_NOMEM. */
int coordinator_new(struct coordinator **ret_coordinator, const struct coordinator_options *o,
		    struct err *e);
/* NULL is fine. */
void coordinator_free(struct coordinator *c);

/* Where it listens, with the true port. */
const char *coordinator_address(const struct coordinator *c);

/* Waits until every worker has ended or is missing. false: not yet, after timeout_ms. */
bool coordinator_wait(struct coordinator *c, uint32_t timeout_ms);

/* The next thing that people should know, as "worker-2 is gone; it is waited for"; false: nothing
 * new. Of many, the newest are kept. */
bool coordinator_news(struct coordinator *c, char ret_text[COORDINATOR_TEXT_MAX]);

/* A worker, counted from 1, is not to be waited for any more: its process has ended for good. */
void coordinator_give_up(struct coordinator *c, uint32_t worker, const char *why);

/* Takes a worker's result that did not come by its connection. */
int coordinator_take(struct coordinator *c, uint32_t worker, struct result *take_result);
/* Adds to the news. */
void coordinator_tell(struct coordinator *c, const char *fmt, ...)
	__attribute__((format(printf, 2, 3)));

/* All results as they stand, also those of workers under way. The caller frees it. NULL: no memory.
 */
struct aggregate *coordinator_look(struct coordinator *c);

#endif
