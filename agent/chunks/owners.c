#include "agent/chunks/owners.h"

#include "common/array.h"

#include <stdio.h>
#include <stdlib.h>

struct owner_names {
	char (*list)[SQL_NAMESPACE_MAX];
	size_t n;
};

static int add_name(void *ctx, const char *name, struct err *e)
{
	struct owner_names *all = ctx;

	if (!ARRAY_GROW(all->list, all->n))
		return err_set(e, ERR_NOMEM, "no memory for the list of namespaces");
	snprintf(all->list[all->n++], SQL_NAMESPACE_MAX, "%s", name);
	return 0;
}

static int ask_one(struct chunk_owner *owner, struct chunk_asker *a, const char *name,
		   uint32_t flags, struct err *e)
{
	const struct fs_op op = {.verb = FS_INFO, .flags = flags};
	struct fs_reply reply;
	struct fs_info info;
	int rc = chunk_asker_file(a, name, &op, &reply, e);

	if (rc == 0 && (!fs_info_get(reply.data, &info) || info.volume == 0))
		rc = err_set(e, ERR_PROTOCOL, "malformed file system response");
	if (rc < 0)
		return rc;
	snprintf(owner->name, sizeof owner->name, "%s", name);
	owner->volume = info.volume;
	owner->copies = info.copies;
	owner->info = info;
	return 0;
}

int chunk_owners_find(struct chunk_owners *o, struct chunk_asker *a, struct err *e)
{
	struct owner_names all = {0};

	chunk_owners_done(o);
	int rc = chunk_asker_namespaces(a, add_name, &all, e);
	if (rc == 0) {
		o->list = calloc(all.n + 1, sizeof *o->list);
		rc = o->list ? 0 : err_set(e, ERR_NOMEM, "no memory for the file systems");
	}
	/* "main" always exists, so an empty list cannot be complete. */
	o->all = rc == 0 && all.n > 0;
	for (size_t i = 0; i < all.n && rc == 0; i++) {
		int one = ask_one(&o->list[o->n], a, all.list[i], FS_SETTINGS, e);
		o->n += one == 0;
		o->all &= one == 0 || one == ERR_NOT_FOUND;
	}
	free(all.list);
	return rc;
}

int chunk_owners_update(struct chunk_owners *o, struct chunk_asker *a, struct err *e)
{
	for (size_t i = 0; i < o->n; i++) {
		struct chunk_owner *old = &o->list[i], now = {0};
		int rc = ask_one(&now, a, old->name, old->info.trash_hours ? FS_SETTINGS : 0, e);
		if (rc < 0)
			return rc;
		if (now.volume != old->volume)
			return err_set(e, ERR_STALE, "file system %s was replaced", old->name);
		*old = now;
	}
	return 0;
}

void chunk_owners_done(struct chunk_owners *o)
{
	free(o->list);
	*o = (struct chunk_owners){0};
}

const struct chunk_owner *chunk_owners_next(const struct chunk_owners *o, uint64_t volume,
					    size_t *at)
{
	while (*at < o->n) {
		const struct chunk_owner *one = &o->list[(*at)++];
		if (one->volume == volume)
			return one;
	}
	return NULL;
}

int chunk_owners_tell(const struct chunk_owners *o, struct chunk_asker *a, uint64_t volume,
		      struct slice copies, struct slice forgotten, struct err *e)
{
	const struct fs_op ops[] = {{.verb = FS_COPY, .data = copies},
				    {.verb = FS_FORGET, .data = forgotten}};
	struct fs_reply replies[2];
	size_t at = 0;
	int rc = 0;

	if (copies.n == 0)
		return 0;
	for (const struct chunk_owner *one; rc == 0 && (one = chunk_owners_next(o, volume, &at));)
		rc = chunk_asker_files(a, one->name, ops, forgotten.n ? 2 : 1, replies, e);
	return rc;
}
