#include "agent/node/revoke.h"

#include "agent/members/users.h"
#include "agent/node/node.h"
#include "agent/request/base/sessions.h"
#include "common/thread.h"

#include <pthread.h>
#include <unistd.h>

#define LOOK_MS 200
#define GRACE_MS 200

static void *watch(void *arg)
{
	struct node *n = arg;
	/* Initial values that never match, so that connections made before the first check are
	 * checked too. */
	uint64_t users = 0, logins = UINT64_MAX;

	for (;;) {
		usleep(LOOK_MS * 1000);
		uint64_t users_now = users_version(n->service.users),
			 logins_now = users_changes(n->service.users);
		if (users_now == users && logins_now == logins)
			continue;
		usleep(GRACE_MS * 1000);
		if (users_now != users)
			hub_judge_again(n->service.hub);
		sessions_judge(n->service.sessions, n->service.users);
		users = users_now;
		logins = logins_now;
	}
	return NULL;
}

int revoke_run(struct node *n, struct err *e)
{
	return thread_spawn(NULL, "revoke", watch, n, e);
}
