/* The scheduled comparison of the nodes' data, the automatic form of `drover verify`.
 *
 * The leader of group 0 commits a barrier in each group, collects every member's digests at it, and
 * stores the result in group 0 (agent/request/report/comparison_result.h). So the schedule and the
 * findings survive restarts and leader changes; an interrupted comparison is repeated by the next
 * leader.
 *
 * A member that does not deliver its digests is reported as missing and keeps its earlier finding.
 * A comparison with findings or missing members is repeated early, so that a repair is noticed.
 * Nothing is compared until all members have feature level 3.
 *
 * Threads: one of its own.
 */
#ifndef DROVER_AGENT_NODE_COMPARISON_H
#define DROVER_AGENT_NODE_COMPARISON_H

#include "common/err.h"

struct digest_comparison;
struct service;

int comparison_start(struct digest_comparison **ret_comparison, struct service *svc, struct err *e);
/* Abandons a running comparison, and frees c. Waits for at most one request. */
void comparison_stop(struct digest_comparison *c);

#endif
