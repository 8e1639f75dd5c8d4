/* Finds where a restore to a position ends in a repository's log.
 *
 * Threads: one.
 */
#ifndef DROVER_AGENT_BACKUP_REPOSITORY_CUT_H
#define DROVER_AGENT_BACKUP_REPOSITORY_CUT_H

#include "agent/backup/repository/stored_log.h"
#include "common/proto/tx_position.h"

struct cut_request {
	uint32_t group;
	struct tx_position position;
	bool before;	      /* stop before the position instead of after it */
	uint64_t incarnation; /* 0: the latest */
};

struct cut {
	const struct inventory_base *base;
	/* Transactions are included up to number `tx` of entry `seq`, which may be none or all of
	 * that entry's. A transaction that spans several entries takes effect only with its last
	 * entry. */
	uint64_t seq, tx;
	uint64_t first;	    /* the first entry of the transaction or entry at the position */
	uint64_t namespace; /* of the position's entry; 0: none */
	uint64_t time_us;   /* the corresponding time, for other groups */
};

/* ERR_REFUSED: the repository does not cover the position, or there is no such transaction. */
int cut_find(struct repository *r, const struct inventory *v, const struct cut_request *q,
	     struct cut *ret_cut, struct err *e);

#endif
