/* The fault filter. It injects faults into this node on purpose: into the network between it and
 * its peers, the log's disk (agent/node/disk_faults.h) and the wall clock.
 *
 * It filters every send to a peer (outbox.h) and every receive from one (peers.c), on both links. A
 * dropped message is lost as on an unreliable network: the sender is told that it was sent, and the
 * links stay up, so that healing takes effect with the next message. RPC between nodes (forwarded
 * client requests) is cut and delayed too, but has no other faults. Calls from clients and from
 * the console are not filtered, so that a cut node can still be inspected and healed.
 *
 * A rule (fault_rule.h) has one kind, one peer, one direction, some message types and perhaps a
 * condition. Setting the same rule again renews its lease. A rule expires when its lease ends, on
 * the monotonic clock, even if nobody calls faults_tick, which only removes and logs expired rules
 * and adjusts the wall clock. Rules are in memory: a restarted node has none, while its peers still
 * have theirs. There are at most FAULT_RULES_MAX at once.
 *
 * A rule with a condition ("while it leads") is sent to all nodes that might meet it, and has an
 * effect only where the condition holds. So a fault can follow a role.
 *
 * Links of read replicas are ordered and have their own flow control: frames can be lost there, but
 * not delayed or repeated.
 *
 * Every change of a rule is logged as a warning, so that a cluster broken on purpose can be
 * recognised.
 *
 * Threads: any. faults_any costs a relaxed load; the rest takes a lock.
 */
#ifndef DROVER_AGENT_NET_FAULTS_H
#define DROVER_AGENT_NET_FAULTS_H

#include "agent/net/fault_rule.h"
#include "common/config/conf.h"

#define FAULT_RULES_MAX 256

struct faults;

/* `conf` must outlive it. A rule may concern one of its peers, or of those set later. */
int faults_new(struct faults **ret_faults, const struct agent_conf *conf, struct err *e);
void faults_free(struct faults *f);
/* Sets the nodes that rules may concern; rules for other nodes are removed. */
void faults_peers(struct faults *f, const struct conf_node *nodes, uint32_t n);
/* Sets the leader of group 1, as far as this node knows; 0: none. */
void faults_led_by(struct faults *f, uint32_t leader);

/* Sets all rules or none. `by` is shown in the log and in the list. ERR_INVALID: the rule is for a
 * node that is no peer, or impossible there. ERR_LIMIT: there would be too many. ERR_REFUSED:
 * agent.ini does not allow damage. Faults that happen once are only checked: fault_damage.h. */
int faults_set(struct faults *f, const struct fault_request *r, const char *by, uint64_t now_ms,
	       struct err *e);
/* Removes the rules for the named peers, or all if none is named. */
void faults_clear(struct faults *f, const struct fault_request *r, const char *by, uint64_t now_ms);

/* Whether there is any rule. f may be NULL. */
bool faults_any(const struct faults *f);
/* Decides what happens to a message that this node sends, and counts it. */
void faults_send(struct faults *f, uint32_t peer, enum fault_type type, size_t size_bytes,
		 uint64_t now_ms, struct passage *ret_passage);
/* Whether a message may pass: anything received, or a frame on a replica's link. */
bool faults_passes(struct faults *f, enum fault_way way, uint32_t peer, uint64_t now_ms);
/* Makes the rules also apply to RPC between nodes. */
struct hub;
void faults_guard(struct faults *f, struct hub *h);
/* Counts a delayed message that was dropped because there were too many. */
void faults_overflowed(struct faults *f, uint32_t peer);

/* Whether a fault of the node itself, of this kind, applies now; if so, counts the hit. A fault
 * whose amount is a count applies only that many times. ret_amount may be NULL. */
bool faults_strikes(struct faults *f, enum fault_kind kind, uint64_t now_ms, int64_t *ret_amount);

/* Whether there is such a fault now, without counting it. */
bool faults_applies(struct faults *f, enum fault_kind kind, uint64_t now_ms);

/* Removes expired rules and lets the wall clock drift; call a few times a second. */
void faults_tick(struct faults *f, uint64_t now_ms);

struct fault_state {
	struct fault fault; /* a cut includes both directions if they have the same lease */
	bool is_met;	    /* its condition holds at the moment */
	uint64_t left_ms;
	uint64_t count; /* affected messages or operations */
	uint64_t lost;	/* messages */
	char by[LINK_NAME_MAX];
};
/* ret_states: FAULT_RULES_MAX. */
size_t faults_list(struct faults *f, struct fault_state *ret_states, uint64_t now_ms);

#endif
