/* Makes ALTER and DROP NAMESPACE take effect in the data groups before they return.
 *
 * A node looks up a namespace and its options in its own copy of group 0, which may lag. So the
 * change is also ordered in each data group's log:
 *   1. The statement raises a version in group 0.
 *   2. A data group's leader that sees a new version writes it into its log, as a MARK.
 *   3. The statement returns when its node has applied that mark in every data group.
 *   4. A leader begins no entry while its node's version is below a mark that it has applied.
 *      On such a node, a linearizable read first catches up with group 0.
 *
 * Invariant: each entry after a mark is written with a namespace list of at least its version.
 *
 * Marks are remembered only in memory, so a start or a snapshot may skip some. The node then asks
 * group 0's leader for its commit index, and begins no entry until it has applied that. It asks at
 * once, also as a follower, so that a later election need not wait for group 0.
 *
 * If a group does not write the mark in time, the statement ends with ERR_UNKNOWN_OUTCOME, and
 * can be repeated.
 *
 * Threads: the executor's strand, except where noted.
 */
#ifndef DROVER_AGENT_EXECUTOR_EXECUTOR_OPTIONS_H
#define DROVER_AGENT_EXECUTOR_EXECUTOR_OPTIONS_H

#include "agent/executor/executor.h"

#define EXECUTOR_OPTIONS_SELECT "SELECT value FROM secrets WHERE name = 'options'"
#define EXECUTOR_OPTIONS_COUNT                                                               \
	"INSERT INTO secrets(name, value) VALUES('options', 1) ON CONFLICT(name) DO UPDATE " \
	"SET value = value + 1"

struct executor_options {
	uint64_t marked;	     /* the highest version in an applied mark */
	atomic_bool doubts;	     /* the node's options may be older than a mark */
	uint64_t proposed, again_us; /* the last mark proposed, and when it may be repeated */
	/* The request for group 0's commit index. The loop's strand sets `answer`. */
	struct job question;
	bool asked, outdated; /* outdated: `doubts` was set again after the request was sent */
	atomic_uint_fast64_t answer;
	struct job_list waiting; /* ALTER and DROP NAMESPACE */
};

void executor_options_init(struct executor *s);
void executor_options_stop(struct executor *s);
/* Group 0's strand: the namespace list has options of this version. */
void executor_options_loaded(struct executors *all, uint64_t version);
/* Any thread: takes such a statement that group 0 has applied at `index`, and calls
 * job_reply_sql() when it is in effect. */
void executor_options_await(struct executors *all, struct job *take_job, uint64_t index);

void executor_options_marked(struct executor *s, uint64_t version); /* a mark is being applied */
void executor_options_skipped(struct executor *s);		    /* a snapshot was installed */
bool executor_options_are_current(const struct executor *s);	    /* any thread */
/* Does what is due. Returns when to check again, in us. */
uint64_t executor_options_step(struct executor *s);

#endif
