/* Repairs a log that is found damaged while the node runs (agent/wal/damage.h).
 *
 * The node reports PROBLEM_LOG_DAMAGED, and with auto_repair compacts past the damaged segment as
 * soon as its databases hold those entries durably. That needs no other node, and forgets no vote.
 * Members that still need the entries get a snapshot. The backup and exports have
 * LOG_REPAIR_SHIP_MS to ship them first. The file goes to the quarantine.
 *
 * If the segment is still there after LOG_REPAIR_MS, the node's data is given up as a whole
 * (agent/base/unusable.h).
 *
 * Threads: the background's.
 */
#ifndef DROVER_AGENT_NODE_LOG_REPAIR_H
#define DROVER_AGENT_NODE_LOG_REPAIR_H

#define LOG_REPAIR_SHIP_MS 10000
#define LOG_REPAIR_MS 120000
#define LOG_REPAIR_STOP_MS 8000

struct node;

/* Initially all zero. */
struct log_repair {
	bool reported;
	bool given_up;
};

/* Call it about once a second. The compaction itself is done by compact.h. */
void log_repair_step(struct log_repair *r, struct node *n);
/* At shutdown: waits a bounded time for the repair of a damaged log, with which the node could not
 * start again by itself. The repair then waits for no backup or snapshot. */
void log_repair_await(struct node *n);

#endif
