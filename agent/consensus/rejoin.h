/* Brings back a node whose data directory was emptied.
 *
 * The node has forgotten its term, its vote and which entries it acknowledged, so it must not take
 * part like a new one: it could vote twice in one term, or let an old leader overwrite entries that
 * it once held. Therefore, before it accepts any message:
 *
 *   1. it asks every other voter for its current terms and waits until all have answered. Any term
 *      in which it may have voted is known to the candidate that got the vote, and any term in
 *      which it followed a leader is known to that leader, so the highest term reported is at least
 *      as high as all of these. Only terms in which it campaigned itself and nobody heard it yet
 *      may be higher: replies to such a campaign are ignored (raft_state.h, campaign). A voter that
 *      is asking too has lost its data, and with them every effect of a term that only it knew: it
 *      is not waited for, as long as a majority of all voters answers;
 *   2. it adopts that term, with its vote given to itself, durably in every group (if it crashes
 *      before, it asks again);
 *   3. it neither votes nor campaigns until a leader of that term or a later one has stopped
 *      counting its lost acknowledgements, and it has caught up with what that leader has committed
 *      (raft_options.abstain).
 *
 * The voters may have changed since agent.ini was written. So the node reads the file of members
 * beside it (member_list_load), and each answer contains the members that the sender knows
 * (member_list_put); the newest list determines which voters are waited for. That is group 0's
 * list, which the other groups follow with a delay. So each answer also names the voters of all
 * groups that the sender knows (rejoin_put_voters), and these are waited for too. A former voter
 * that every group has removed is not: a majority of today's voters has the entry that removed it,
 * so it cannot be elected any more, and a vote it may have got has no effect. (If only removed
 * nodes answer that do not know of their removal, their list is used: stop the agents of removed
 * nodes.)
 *
 * The file `founding` in the data directory marks a founding member of a cluster; `drover init`
 * makes it, and it is removed once the log has an entry. A node that is being added has the file
 * `joining` instead: it never voted or acknowledged anything, so it need not ask, and it takes no
 * part in votes until a leader's entries make it a voter. While a node rejoins, the file
 * `rejoining` records that across restarts.
 *
 * Threads: the loop; rejoin_awaits and `abstaining`: any.
 */
#ifndef DROVER_AGENT_CONSENSUS_REJOIN_H
#define DROVER_AGENT_CONSENSUS_REJOIN_H

#include "agent/consensus/core.h"
#include "agent/members/member_list.h"
#include "common/config/conf.h"
#include "common/disk.h"

#include <stdatomic.h>

#define REJOIN_VOTERS_MAX 32 /* maximum number of voters named in one answer */

struct rejoin {
	const struct agent_conf *conf;
	const struct disk *disk;     /* for the flag files */
	struct member_list *members; /* says who the voters are */
	bool asking;		     /* step 1 */
	atomic_bool abstaining;	     /* step 3 */
	uint32_t groups_n;
	uint64_t terms[CORE_GROUPS_MAX]; /* the highest reported */
	/* The voters that have answered: */
	unsigned answers_n;
	struct rejoin_answer {
		uint32_t id;
		bool reported; /* it reported its terms */
		bool lost;     /* it has lost its data too */
		unsigned voters_n;
		uint32_t voters[REJOIN_VOTERS_MAX]; /* voters of any group, from its last answer */
	} answers[CONF_NODES_MAX];
	/* Union of these voters, for other threads. */
	atomic_uint awaited_n;
	atomic_uint awaited[CONF_NODES_MAX];
};

/* Reads the flag files. `empty`: the log holds nothing; `blank`: some group's log holds nothing. */
int rejoin_init(struct rejoin *r, const struct agent_conf *conf, const struct disk *disk,
		struct member_list *members, uint32_t groups_n, bool empty, bool blank,
		struct err *e);
/* Takes an answer; it has no terms if the sender is asking itself. Returns true when it was the
 * last one missing. Its member list is taken over if it is newer. */
bool rejoin_receive_terms(struct rejoin *r, uint32_t peer, struct slice terms);
/* For a node that does not need terms: takes only the member list of an answer, if newer. */
void rejoin_learn(struct member_list *r, struct slice terms);
/* While asking: is this one of the voters that an answer named? */
bool rejoin_awaits(struct rejoin *r, uint32_t id);
/* Appends the last part of an answer: the voters of these groups. */
void rejoin_put_voters(struct buf *b, const struct core_view *views, uint32_t n);
/* While asking: what it still waits for, for the log. */
void rejoin_why(struct rejoin *r, char *ret_text, size_t size);
/* Step 2: stages the terms; the caller waits until they are durable. */
int rejoin_stage(struct rejoin *r, struct wal *w, struct err *e);
/* rejoin_done: the node has caught up in every group; rejoin_founded: the founding log has its
 * first entry. Both remove the flag file. */
int rejoin_done(struct rejoin *r, struct err *e);
int rejoin_founded(const struct rejoin *r, struct err *e);

#endif
