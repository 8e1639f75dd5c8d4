/* A set of object names that may be too large for memory: a scratch SQLite file.
 *
 * Threads: any; it has its own lock.
 */
#ifndef DROVER_AGENT_BACKUP_REPOSITORY_NAME_SET_H
#define DROVER_AGENT_BACKUP_REPOSITORY_NAME_SET_H

#include "common/err.h"

struct name_set;

/* Creates its file in `dir`, replacing an earlier one. name_set_free removes the file. */
int name_set_new(struct name_set **ret_set, const char *dir, struct err *e);
void name_set_free(struct name_set *s);
/* Returns 1 if the name is new, 0 if it was in the set, or an error. */
int name_set_add(struct name_set *s, const char *name, struct err *e);
/* Returns 1, 0 or an error. */
int name_set_has(struct name_set *s, const char *name, struct err *e);

#endif
