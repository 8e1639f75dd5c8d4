/* Decides which nodes' data is wrong, from their digests at the same log entry (a barrier).
 *
 * The reference is what a majority of all voters holds. Learners and replicas have no say, since
 * they may have copied one bad node. Without a reference, every voter that responded is suspect.
 * A replica with filters is compared on the tables that it has.
 *
 * Threads: pure.
 */
#ifndef DROVER_AGENT_REPAIR_DIGEST_VOTE_H
#define DROVER_AGENT_REPAIR_DIGEST_VOTE_H

#include "common/proto/sql.h"

#include <jansson.h>

/* One member. */
struct digest_vote {
	bool voter;
	json_t *digests; /* its response to RPC_DIGEST; NULL: none */
	bool missing;	 /* it was not compared in some group */
	bool damaged;	 /* it cannot read one of its databases */
	/* Results: */
	unsigned differences;		   /* number of namespaces that differ */
	char namespace[SQL_NAMESPACE_MAX]; /* the first of them */
};

/* Has a majority of the voters responded? Required for digest_vote_count. */
bool digest_vote_has_quorum(const struct digest_vote *votes, size_t n);
/* Compares one namespace, and adds to the results. */
void digest_vote_count(struct digest_vote *votes, size_t n, const char *namespace);
/* The name of a table in the namespace whose STORED generated columns differ between members that
 * agree on its other columns; or NULL. It is borrowed from their responses. No member is wrong:
 * each has the values that its SQLite computes. */
const char *digest_vote_generated(const struct digest_vote *votes, size_t n, const char *namespace);
/* Is a majority of the voters right about everything, so that the others can be rebuilt? */
bool digest_vote_is_decided(const struct digest_vote *votes, size_t n);

/* What the responses so far say about one member's copy of one namespace. */
struct digest_verdict {
	bool confirmed; /* it agrees with the reference */
	bool unanimous; /* it agrees with every voter too */
	bool outvoted;	/* there is a reference, and it differs */
	bool proven;	/* it is outvoted, and proven to be the wrong one (crosscheck.h) */
	bool disputed;	/* some voter differs from it */
	unsigned same;	/* a bit for each voter that agrees with it */
};
#define DIGEST_JUDGED_MAX 16 /* maximum number of members in one vote */
/* votes[self] must have a digest of that namespace. */
struct digest_verdict digest_vote_judge(const struct digest_vote *votes, size_t n, size_t self,
					const char *namespace);
/* The same for the copy with that id. Digests are listed by name, which at the barrier may have
 * been another namespace's. A copy that had no entries then counts as confirmed. */
struct digest_verdict digest_vote_judge_copy(const struct digest_vote *votes, size_t n, size_t self,
					     const char *namespace, uint64_t id);

#endif
