/* The consistency run on a cluster that is in use, for `test`. It needs no more than what any
 * client has: SQL and RPC. It works in a namespace of its own, with a name that no other run has,
 * and touches nothing else.
 *
 * Nodes that do not answer, or that are cut off from the leaders, are left out. Replicas take part
 * in reads, but filtered ones only in checks that do not need the whole namespace.
 *
 * Errors: ERR_CORRUPT: a node contradicts what was acknowledged; any other: the step could not be
 * carried out.
 *
 * Order of calls: begin, the steps one after the other until one fails, end.
 *
 * Threads: one.
 */
#ifndef DROVER_CONSOLE_TESTING_CHECK_CONSISTENCY_H
#define DROVER_CONSOLE_TESTING_CHECK_CONSISTENCY_H

#include "console/cli/command.h"
#include "console/testing/check/asker.h"

struct consistency {
	struct cli *cli;
	uint32_t timeout_ms; /* for each step */
	/* The nodes that take part: members, then replicas, then replicas with filters. */
	const struct conf_node *nodes[CONF_NODES_MAX];
	uint32_t members_n;
	uint32_t whole_n; /* members and replicas that hold everything */
	uint32_t nodes_n;
	json_t *left_out; /* names of the other nodes */
	char namespace[SQL_NAMESPACE_MAX];
	uint64_t namespace_id;
	uint32_t group;
	bool is_made;			  /* the namespace may exist */
	struct check_asker *first, *last; /* clients of the first member and of the last one */
	char detail[300];		  /* what the last step has seen */
};

/* Finds the nodes, and says on stderr which are left out. ERR_NO_QUORUM, ERR_UNREACHABLE: the text
 * names what brings the nodes back. */
int consistency_begin(struct consistency *c, struct err *e);

/* Removes the namespace if the last step has not done so; if that is impossible, says on stderr how
 * to do it later. */
void consistency_end(struct consistency *c);

struct consistency_step {
	const char *name;
	int (*run)(struct consistency *c, struct err *e);
};
extern const struct consistency_step consistency_steps[]; /* ends with name NULL */

/* Waits until the namespace is there on all nodes, or gone from all. Learns its id and group. */
int consistency_await_namespace(struct consistency *c, bool there, struct err *e);

#endif
