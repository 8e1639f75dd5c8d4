/* The savepoints of a request or transaction, with where each is in its records. */
#ifndef DROVER_AGENT_STORE_RUN_SAVEPOINTS_H
#define DROVER_AGENT_STORE_RUN_SAVEPOINTS_H

#include "agent/store/rows/capture.h"

#define SAVEPOINTS_MAX 64

struct savepoints {
	char *names[SAVEPOINTS_MAX];
	struct capture_mark marks[SAVEPOINTS_MAX];
	uint32_t n;
};

/* ERR_LIMIT, ERR_NOMEM. */
int savepoints_add(struct savepoints *all, const char *name, struct capture_mark mark,
		   struct err *e);
/* The position of the newest one of this name, or ERR_SQL. */
int savepoints_find(const struct savepoints *all, const char *name, struct err *e);
void savepoints_keep(struct savepoints *all, uint32_t n); /* forgets the later ones */

#endif
