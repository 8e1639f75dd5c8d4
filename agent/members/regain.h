/* The agent's part in `drover regain`: it follows a plan (common/proto/regain_plan.h) that only
 * someone who can write to the node's directory can give it.
 *
 * The plan overrides the member list's keys until the list has them; then its file is deleted. It
 * never admits a user: the new admin exists only once group 0 has committed the plan. A node that
 * proposes this has closed all links with old keys, so it needs a majority of voters whose keys
 * were replaced on their hosts. A minority only isolates itself.
 *
 * A malformed file is ignored with an error in the log.
 *
 * Threads: any, but one at a time in regain_look.
 */
#ifndef DROVER_AGENT_MEMBERS_REGAIN_H
#define DROVER_AGENT_MEMBERS_REGAIN_H

#include "common/proto/regain_plan.h"

struct regain;
struct member_list;

/* NULL: no memory. It lasts as long as the process. */
struct regain *regain_new(const struct agent_conf *conf, struct member_list *members);
/* Reads the files. Returns whether the plan has changed, so that all links must be judged again. */
bool regain_look(struct regain *r);
/* The id of the last plan that was read, even if it is fulfilled; 0: none. */
uint32_t regain_seen(struct regain *r);

enum regain_verdict { REGAIN_AS_USUAL, REGAIN_ACCEPT, REGAIN_REFUSE };
enum regain_verdict regain_judge(struct regain *r, const struct link_identity *claimed);
/* Whether there is a plan that the leader of group 0 has to store. */
bool regain_is_due(struct regain *r, struct regain_plan *ret_plan);

/* Adds "former_key" (common/tls/former.h) to the objects in an array of members that have one. r
 * may be NULL. */
void regain_add_former_keys(struct regain *r, json_t *members);

#endif
