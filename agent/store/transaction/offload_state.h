/* Internal state of a write that is offloaded. offload.c begins and ends it, offload_run.c runs
 * it. */
#ifndef DROVER_AGENT_STORE_TRANSACTION_OFFLOAD_STATE_H
#define DROVER_AGENT_STORE_TRANSACTION_OFFLOAD_STATE_H

#include "agent/store/sqlite/pinned.h"
#include "agent/store/transaction/offload.h"

enum offload_state {
	OFFLOAD_WANTED, /* it is to be offloaded, or is running */
	OFFLOAD_BACK,
	OFFLOAD_REFUSED, /* must run on the writer */
};

struct offload {
	atomic_uint owners; /* the request, and its transaction while that is open */
	atomic_bool over;   /* the transaction has ended, so the run is useless */
	atomic_bool left;   /* the request was abandoned; nobody will commit it */
	enum offload_state state;
	uint64_t client, sequence; /* of the request */
	unsigned tries;		   /* how many tries others' changes have invalidated */
	bool step;	/* of a transaction over several requests: `records` begins with that
			   transaction's own */
	bool first;	/* the transaction has neither read nor written before */
	bool grows;	/* others wrote since the transaction's first write: applier.grows */
	uint64_t since; /* the stamp (lock/history.h) of the state on which it is based */
	/* Input of the run: */
	struct store_options o;
	char *vfs; /* the store's */
	uint64_t ns;
	struct pinned *pinned;
	struct numbering skipped; /* the writer's: run/numbering.h */
	/* Output of the run: */
	bool unfit;
	bool refused;	    /* a step has failed, and keeps some of its locks */
	bool too_large;	    /* for an entry, or for memory */
	struct buf records; /* head, BEGIN, items */
	size_t items_at;
	uint64_t rows;
	int64_t changes, last_rowid;
	struct numbering numbered; /* what the run has added to `skipped` */
	struct write_set write_set;
	struct transaction guards; /* holds nothing but its guards */
	int status;
	struct err err;
	uint32_t statement;
	int32_t offset;
	uint64_t took_us;
	struct buf results;
	uint32_t results_n;
};

#endif
