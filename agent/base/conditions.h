/* The one table of what can be wrong: each kind of problem (problems.h), and the conditions that a
 * node cannot report about itself.
 *
 * Status, /health and the metrics take names and grades from it, and the webhook (agent/alerts)
 * everything. tests/unit/mysql/test_conditions.c checks the Prometheus rules and the manual against
 * it.
 *
 * Threads: constant.
 */
#ifndef DROVER_AGENT_BASE_CONDITIONS_H
#define DROVER_AGENT_BASE_CONDITIONS_H

#include "agent/base/problems.h"

/* These continue enum problem_kind. */
enum {
	CONDITION_NODE_DOWN = PROBLEM_KINDS,
	CONDITION_REPLICA_DOWN,
	CONDITION_QUORUM_LOST,
	CONDITIONS
};

#define CONDITION_DELAY_S 15 /* the shortest wait_s; `alerts enable --delay` scales them all */

/* Which reports of a condition are combined into one incident. */
enum condition_scope {
	PER_NODE,
	PER_CLUSTER,
	/* Reports with the same `about`, from any node: the reporting node changes with the
	 * leader. */
	PER_SUBJECT,
};

/* When a condition is only a symptom of another incident. */
enum condition_symptom {
	SYMPTOM_NEVER,
	SYMPTOM_OF_OUTAGE, /* while a voter or learner is down */
	/* While its node has an open incident for being down, or has a problem of grade
	 * PROBLEM_STOPS that comes earlier in enum problem_kind. */
	SYMPTOM_OF_NODE,
};

extern const struct condition_row {
	const char *name;
	enum problem_grade grade;
	const char *severity;
	uint32_t wait_s; /* how long it must last to be posted; 0: it never is */
	enum condition_scope scope;
	enum condition_symptom symptom;
	const char *rule; /* in ini/watch/alerts.yml, without "Drover" */
} condition_rows[CONDITIONS];

/* Returns CONDITIONS for an unknown name. */
unsigned conditions_find(const char *name);

#endif
