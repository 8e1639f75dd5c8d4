/* What each kind of object store implements, with the contracts of objects.h. Names, prefixes and
 * sizes have been checked. A backend's own structure begins with `struct objects`. */
#ifndef DROVER_AGENT_BACKUP_OBJECTS_BACKEND_H
#define DROVER_AGENT_BACKUP_OBJECTS_BACKEND_H

#include "agent/backup/objects/objects.h"

struct objects {
	int (*put)(struct objects *o, const char *name, struct slice data, bool exclusive,
		   struct err *e);
	/* `data` is empty, or NULL if only the object's existence matters. */
	int (*get)(struct objects *o, const char *name, struct buf *data, struct err *e);
	int (*remove)(struct objects *o, const char *name, struct err *e);
	int (*list)(struct objects *o, const char *prefix, objects_found *found, void *ctx,
		    struct err *e);
	void (*destroy)(struct objects *o);
	/* Only for a store that can have versions. */
	int (*discard)(struct objects *o, const char *name, struct err *e);
	void (*review)(struct objects *o, char *ret_warning);
	atomic_bool versioned;
};

bool objects_is_name(struct slice name);

#endif
