#include "agent/request/admin/join_token.h"

#include "agent/request/base/service.h"
#include "agent/executor/job.h"
#include "common/clock.h"
#include "common/proto/member.h"

#include <string.h>

#define TAKE_BACK_US UINT64_C(300000000) /* longer than any attempt of droverd --join */

/* Lets droverd --join remove the node that it added but could not start. Only for a short time:
 * later a used token must be worthless to others. */
static bool may_take_back(const struct job *job, const struct member_row *row)
{
	return row->id == job->member->id && !peers_up(job->service->peers, row->id) &&
	       clock_wall_us() < row->since_us + TAKE_BACK_US;
}

bool join_token_is_good(const struct job *job, struct err *e)
{
	struct token_row token;
	struct member_row user = {0};
	struct member_list *members = job->service->members;

	if (!member_list_token(members, rpc_call_peer(job->call)->key, &token))
		err_set(e, ERR_AUTH,
			"this join token is no longer valid; create a new one (drover member "
			"token)");
	else if (token.name[0] && !(member_list_find_name(members, token.name, &user) &&
				    memcmp(user.key, job->member->key, sizeof user.key) == 0))
		err_set(e, ERR_REFUSED,
			"this join token was already used by %s; each node needs its own (drover "
			"member token)",
			token.name);
	else if (job->member->op == MEMBER_REMOVE && !may_take_back(job, &user))
		err_set(e, ERR_AUTH,
			"a join token can remove only the node that just used it and is not "
			"running");
	else if (!token.name[0] && clock_wall_us() >= token.expires_us)
		err_set(e, ERR_REFUSED,
			"this join token has expired; create a new one (drover member token)");
	else
		return true;
	return false;
}
