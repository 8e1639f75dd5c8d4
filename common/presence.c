#include "common/presence.h"

#include <stdatomic.h>
#include <stdlib.h>

struct presence {
	atomic_uint holders;
	atomic_bool gone;
};

void presence_hold(struct presence **holder, struct presence *p)
{
	struct presence *old = *holder;

	if (old == p)
		return;
	if (p)
		atomic_fetch_add(&p->holders, 1);
	*holder = p;
	if (old && atomic_fetch_sub(&old->holders, 1) == 1)
		free(old);
}

bool presence_is_gone(const struct presence *p)
{
	return p && atomic_load(&p->gone);
}

struct presence *presence_new(void)
{
	struct presence *p = malloc(sizeof *p);

	if (p) {
		atomic_init(&p->holders, 1);
		atomic_init(&p->gone, false);
	}
	return p;
}

bool presence_has_other_holders(const struct presence *p)
{
	return atomic_load(&p->holders) > 1;
}

void presence_end(struct presence *p)
{
	atomic_store(&p->gone, true);
}
