/* Applies one link fault to a message. Pure: the same rule gives the same results for the same
 * messages at the same times on every machine, because its random numbers start from the fault's
 * seed.
 *
 * A message passes the rules of its link one after the other, ordered by kind. `passage` is the
 * result so far: how many copies of the message arrive, and when.
 *
 * Threads: one at a time for a rule.
 */
#ifndef DROVER_AGENT_NET_FAULT_RULE_H
#define DROVER_AGENT_NET_FAULT_RULE_H

#include "common/proto/fault.h"
#include "common/prng.h"

#define PASSAGE_COPIES_MAX 3

struct passage {
	unsigned n; /* copies; 0: it is lost */
	uint64_t at_ms[PASSAGE_COPIES_MAX];
};

struct fault_rule {
	struct fault fault;
	enum fault_way way; /* a single direction; meaningless for a fault of the node */
	uint64_t from_ms, until_ms;
	struct prng prng;
	uint64_t last_ms; /* DELAY: when the previous message arrives, so that none overtakes it */
	uint64_t free_us; /* RATE: when the simulated line is free again */
	uint64_t count;	  /* affected messages, or operations of the disk */
	uint64_t lost;	  /* messages lost */
};

void fault_rule_begin(struct fault_rule *r, const struct fault *f, enum fault_way way,
		      uint64_t now_ms);
/* Whether the rule is for this message type and has not expired. The caller checks `when`. */
bool fault_rule_applies(const struct fault_rule *r, enum fault_type type, uint64_t now_ms);
/* Requires p->n > 0 and p->at_ms[0] >= now_ms. */
void fault_rule_apply(struct fault_rule *r, size_t size_bytes, uint64_t now_ms, struct passage *p);

#endif
