/* Judges whether a history (history.h) has the properties that its kind promises.
 *
 * register  Each key is linearizable: there is one order of its operations that explains every
 *           result, and in which an operation that ended before another began comes first. Session
 *           and stale reads must return a value that was possible.
 * append    The transactions are strictly serializable: there is no cycle of dependencies (write
 *           after write, read after append, append after read) and time. No read returns data that
 *           was aborted, intermediate or never written, and no list has two different orders.
 *           With an isolation level, only the cycles that it forbids count (isolation.h), and a
 *           history in which no append was ever read is undecided.
 * bank      Each read has the same total as the beginning. No balance is negative if that was
 *           promised. Each read is explained by the transfers before and around it, and by the
 *           result of the previous read.
 * set       A read contains everything that was acknowledged before it, and nothing that failed or
 *           was never added. It has no duplicates. Whatever one read has returned is also in later
 *           ones.
 * counter   In each read, an acknowledged addition counts exactly once, an unknown one at most
 *           once, and a failed one never. This holds from the beginning and from the previous read.
 *
 * There are three possible verdicts. A search that reaches its limits ends with UNDECIDED, which
 * says nothing about the history; the explanation names the limit and the place.
 *
 * The explanation of a violation is for people. It lists the fewest operations that show it, each
 * with its line in the file. That is the number of the recorded event plus 1, also if the history
 * was written to a sink.
 *
 * Deterministic: the same history and limits always give the same judgement, byte for byte; no
 * clock is used. Threads: any, each with its own history.
 */
#ifndef DROVER_CONSOLE_TESTING_HISTORY_VERDICT_H
#define DROVER_CONSOLE_TESTING_HISTORY_VERDICT_H

#include "console/testing/history/history.h"

enum verdict { VERDICT_HOLDS, VERDICT_VIOLATED, VERDICT_UNDECIDED };
const char *verdict_name(enum verdict v); /* "holds", "violated", "undecided" */

struct verdict_limits {
	uint64_t steps;	       /* for all searches together; 0: VERDICT_STEPS */
	uint64_t memory_bytes; /* for each search; 0: VERDICT_MEMORY */
};
#define VERDICT_STEPS UINT64_C(500000000) /* some tens of seconds */
#define VERDICT_MEMORY (UINT64_C(1) << 30)

struct judgement {
	enum verdict verdict;
	struct history_counts counts;
	char anomaly[48];  /* violated: "not linearizable", "G1c", "lost", …; else empty */
	char summary[512]; /* always one line */
	char *explanation; /* several lines; NULL if it holds */
};

/* Returns 0 if there is a judgement, whatever it is. ERR_INVALID: the history cannot be judged,
 * e.g. because a value was added to a set twice; ERR_NOMEM. */
int history_judge(const struct history *h, const struct verdict_limits *limits,
		  struct judgement *ret_judgement, struct err *e);
void judgement_done(struct judgement *j); /* also for a zeroed one */

#endif
