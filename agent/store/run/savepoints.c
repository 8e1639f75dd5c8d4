#include "agent/store/run/savepoints.h"

#include <stdlib.h>

int savepoints_add(struct savepoints *all, const char *name, struct capture_mark mark,
		   struct err *e)
{
	if (all->n == SAVEPOINTS_MAX)
		return err_set(e, ERR_LIMIT, "more than %d savepoints", SAVEPOINTS_MAX);
	if (!(all->names[all->n] = strdup(name)))
		return err_set(e, ERR_NOMEM, "no memory for a savepoint");
	all->marks[all->n++] = mark;
	return 0;
}

int savepoints_find(const struct savepoints *all, const char *name, struct err *e)
{
	for (int i = (int)all->n; i-- > 0;)
		if (strcasecmp(all->names[i], name) == 0)
			return i;
	return err_because(e, ERR_SQL, REASON_NO_SAVEPOINT, name, "no such savepoint: %s", name);
}

void savepoints_keep(struct savepoints *all, uint32_t n)
{
	while (all->n > n)
		free(all->names[--all->n]);
}
