/* Shared by frozen.c (the list of snapshots) and frozen_rows.c (a snapshot's overlay). */
#ifndef DROVER_AGENT_STORE_TRANSACTION_FROZEN_STATE_H
#define DROVER_AGENT_STORE_TRANSACTION_FROZEN_STATE_H

#include "agent/store/namespace/state.h"
#include "agent/store/sqlite/overlay.h"
#include "agent/store/transaction/frozen.h"

struct frozen {
	/* Guarded by the list's lock. */
	struct frozen *next;
	uint64_t client, number; /* client 0: it has ended */
	bool busy;		 /* in use by a thread */
	bool owned;		 /* by a native transaction */
	bool lasting;		 /* no time limit applies; only its session ends it */
	uint64_t begun_ms, used_ms;
	uint64_t ns;
	char *dir;
	/* Only for the thread that has set `busy`. */
	struct namespace *counted; /* whose `views` count includes this; or NULL */
	struct reader_view *view;  /* NULL: the namespace had no file */
	uint64_t index, defined;
	struct frames frames;
	struct overlay *overlay; /* NULL: never needed so far */
	struct connection own;	 /* to the overlay */
	bool has_rows;		 /* queries use `own` */
	bool has_definitions;	 /* temporary tables were created in the overlay */
};

/* ERR_OUTDATED: a table has been altered since the snapshot. */
int frozen_add_rows(struct frozen *f, const char *vfs, struct slice rows, struct err *e);
void frozen_drop_rows(struct frozen *f);
void frozen_close_overlay(struct frozen *f);

#endif
