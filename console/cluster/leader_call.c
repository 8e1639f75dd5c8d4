#include "console/cluster/leader_call.h"

#include "common/clock.h"
#include "console/cluster/cluster.h"

#define ASK_MS 3000
#define WAIT_MS 15000
#define POLL_MS 100

static bool is_transient(int rc)
{
	return rc == ERR_NO_QUORUM || rc == ERR_NOT_LEADER || rc == ERR_BUSY || rc == ERR_CLOSED ||
	       rc == ERR_UNREACHABLE || rc == ERR_TIMEOUT || rc == ERR_UNKNOWN_OUTCOME;
}

int leader_call(struct cli *cli, uint32_t *leader, leader_call_send *send, void *ctx, struct err *e)
{
	for (uint64_t deadline_ms = clock_mono_ms() + WAIT_MS;; cli_sleep_ms(POLL_MS)) {
		if (!*leader)
			*leader = cluster_ask_leader(cli, 0, ASK_MS);
		int rc = *leader ? send(ctx, *leader, e)
				 : err_set(e, ERR_NO_QUORUM,
					   "no leader can be reached; see 'drover status'");
		if (!is_transient(rc) || cli_interrupted() || clock_mono_ms() > deadline_ms)
			return rc;
		*leader = 0;
	}
}
