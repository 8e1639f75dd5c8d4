/* Parses the words of `drover fault add` and works out what to tell each node. Pure: does not talk
 * to any node.
 *
 *   n1:n2 delay 100±20ms loss 1%          on the link, both ways
 *   leader>followers types append loss 50%   only messages in this direction
 *   followers fsync-stall 200ms           of the nodes themselves
 *
 * The targets come first: A:B, A>B or A. Each side is one or several node words, separated by
 * commas; for a fault of links, A alone means A:all. Then come the faults, which the table
 * fault_forms lists, each with its amount. `types` restricts all of them.
 *
 * With `follow`, leader and followers are not looked up. Every node gets the faults with the role
 * as a condition, so that they move with the role.
 *
 * Nodes are positions in the cluster's list, as in partition.h.
 */
#ifndef DROVER_CONSOLE_TESTING_FAULTS_FAULT_SPEC_H
#define DROVER_CONSOLE_TESTING_FAULTS_FAULT_SPEC_H

#include "common/proto/fault.h"
#include "console/cluster/partition.h"

#define FAULT_SPEC_FAULTS_MAX 8
#define FAULT_SPEC_TARGETS_MAX 8

/* One direction of a link target, or a set of nodes. */
struct fault_span {
	uint64_t from, to; /* `to` is 0 for faults of the nodes themselves */
	unsigned when;
};

struct fault_spec {
	const struct cluster_conf *conf;
	uint32_t spans_n;
	struct fault_span spans[3 * FAULT_SPEC_TARGETS_MAX];
	uint32_t faults_n;
	struct fault faults[FAULT_SPEC_FAULTS_MAX]; /* without peer and ways */
};

struct fault_spec_options {
	uint64_t for_ms, seed;
	bool follow;
};

/* ERR_INVALID: the text says what would be right. For view see cluster_resolve. */
int fault_spec_parse(struct fault_spec *ret, const struct cluster_conf *conf,
		     const struct cluster_view *view, int argc, char *const *argv,
		     const struct fault_spec_options *o, struct err *e);

/* Makes the request for node i; faults_n is 0 if it has no faults. ERR_LIMIT: too many for one
 * call. */
int fault_spec_request(const struct fault_spec *s, uint32_t i, struct fault_request *ret_request,
		       struct err *e);
/* Writes "delay 100ms, loss 1%", or for node i only its own part: "delay 100ms to n2, n3". */
void fault_spec_describe(const struct fault_spec *s, char *ret_text, size_t size);
void fault_spec_describe_node(const struct fault_spec *s, uint32_t i, char *ret_text, size_t size);

/* Returns the nodes that can still lead while all faults last; see partition_can_lead. */
uint64_t fault_spec_can_lead(const struct fault_spec *s, uint64_t voters, uint64_t running);

#endif
