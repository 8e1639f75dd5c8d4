/* Requests to change the members: RPC_MEMBER and RPC_JOIN.
 *
 * A change is a write to group 0's table `members` (member_list.h), made by the leader of group 0;
 * the groups' leaders then carry it out (reconcile.h). So the answer says that the change is
 * decided, not that it is finished: MEMBER_LIST shows the progress.
 *
 * Refused, with the reason: a change while another is in progress in some group (except removing
 * the node that is being changed, which reverts that change); one after which too few voters would
 * answer to commit anything; an id, name or key that ever belonged to another node; more members
 * than a group can have; removing the last voter; without MEMBER_FORCE, removing a node that has
 * the last available copy of a chunk. A change that is already in effect is answered as done.
 *
 * Concurrent changes: each write names the newest change that it was checked against, and fails if
 * there is a newer one.
 *
 * Threads: member_check: pure. member_call: any (it is called for RPCs); it only enqueues.
 */
#ifndef DROVER_AGENT_REQUEST_ADMIN_MEMBER_H
#define DROVER_AGENT_REQUEST_ADMIN_MEMBER_H

#include "agent/consensus/core.h"
#include "agent/members/member_list.h"
#include "common/proto/incarnation.h"
#include "common/proto/member.h"

/* The state that a change is checked against. */
struct member_view {
	const struct member_row *rows;
	size_t rows_n;
	bool kept; /* the rows come from the table, not from agent.ini */
	const struct core_view *groups;
	uint32_t groups_n;
	uint32_t self;
	bool (*up)(void *ctx, uint32_t id); /* is it connected now? */
	void *ctx;
};

enum member_verdict { MEMBER_GO, MEMBER_DONE_ALREADY, MEMBER_NOT };

/* Also fills in what the request leaves open (ADD: id, name; others: name, role). MEMBER_NOT: the
 * reason is in *e. Not for LIST and TOKEN. */
enum member_verdict member_check(const struct member_view *v, struct member_request *r,
				 struct err *e);

struct job;
struct service;

/* Handles the job of an RPC_MEMBER or RPC_JOIN. */
void member_call(struct job *take_job);
/* Continues a removal whose chunks were checked (service_chunks). `members_us` identifies the
 * member list at the start of that check; if it has changed since, they are checked again. */
void member_checked(struct job *take_job, uint64_t members_us);
/* Answers after the write was committed or has failed. Frees the job. */
void member_done(struct job *take_job);
/* Answers LIST; called by a worker of the pool. */
void member_answer_list(struct service *svc, struct job *take_job);

/* Changes by the node itself, without a client. member_alone: the member list becomes this node
 * alone (recover.h), and `renewed`, unless it is none, the incarnation. member_moved: this node's
 * addresses become those of agent.ini. They do nothing unless this node leads group 0. */
void member_alone(struct service *svc, const struct incarnation *renewed);
void member_moved(struct service *svc);
/* Carries out a MEMBER_SQLITE of this node, if it leads group 0. */
void member_record_sqlite(struct service *svc, const struct member_request *r);
/* Raises the feature level (features.h), if the members are still those that were found to
 * understand it. The entry that enables FEATURE_INCARNATION also gives the cluster its id. */
void member_raise(struct service *svc, uint32_t level);
/* Stores the plan's keys, and invalidates all HTTP and join tokens, in one transaction. */
struct regain_plan;
void member_regain(struct service *svc, const struct regain_plan *plan);

#endif
