#include "agent/backup/repository/scratch_group.h"

#include "agent/store/snapshot/snapshot.h"

#include <errno.h>
#include <stdio.h>
#include <sys/stat.h>

#define CACHE_KIB 65536
#define STATEMENTS_MAX 256
/* Flush after this many bytes of entries, since the store keeps them in memory until then. */
#define SAVE_BYTES (32u << 20)

static bool is_wanted(const struct scratch_group *g, uint64_t ns)
{
	return !g->wanted || g->wanted(g->ctx, ns);
}

int scratch_group_open(struct scratch_group *g, const char *parent, struct err *e)
{
	const struct stored_base source = {
		.repository = g->repository, .base = g->base, .dir = g->dir};
	const struct store_options o = {.dir = g->dir,
					.group = g->group,
					.cache_kib = CACHE_KIB,
					.statements_max = STATEMENTS_MAX,
					.sessions_max = (uint32_t)g->base->sessions};
	struct manifest *m = &g->manifest;
	size_t kept = 0;

	snprintf(g->dir, sizeof g->dir, "%s/group-%u", parent, g->group);
	if (mkdir(g->dir, 0700) < 0)
		return err_sys(e, ERR_IO, errno, "cannot create %s", g->dir);
	int rc = stored_base_manifest(&source, g->group, m, e);
	if (rc)
		return rc;
	for (size_t i = 0; i < m->files_n; i++) {
		if (is_wanted(g, m->files[i].ns))
			m->files[kept++] = m->files[i];
	}
	m->files_n = kept;
	g->index = m->index;
	g->term = m->term;
	rc = stored_base_download(&source, m, e);
	if (!rc)
		rc = store_snapshot_adopt(g->dir, &o, m, e);
	return rc ? rc : store_open(&g->store, &o, e);
}

struct log_span scratch_group_span(const struct scratch_group *g, const struct inventory_range *r)
{
	return (struct log_span){.group = g->group,
				 .first_epoch = g->base->epoch,
				 .last_epoch = r->last_epoch,
				 .first = g->base->index[g->group] + 1,
				 .last = r->shipped[g->group]};
}

int scratch_group_apply(struct scratch_group *g, const struct log_entry *entry, struct err *e)
{
	struct slice payload = entry->payload;
	struct record_head head;

	if (record_head_decode(payload, &head) && head.form == RECORD_FORM_BATCH &&
	    !is_wanted(g, head.namespace))
		payload.n = 0;
	int rc = store_apply(g->store, entry->index, entry->term, payload, e);
	g->unsaved_bytes += payload.n;
	if (store_is_unfinished(g->store))
		return rc;
	g->index = entry->index;
	g->term = entry->term;
	return rc || g->unsaved_bytes < SAVE_BYTES ? rc : scratch_group_save(g, e);
}

int scratch_group_save(struct scratch_group *g, struct err *e)
{
	int rc = store_is_unfinished(g->store) ? store_rewind(g->store, e) : 0;

	if (!rc)
		rc = store_flush(g->store, 0, e);
	g->unsaved_bytes = 0;
	return rc ? rc : store_checkpoint(g->store, 0, e);
}

void scratch_group_close(struct scratch_group *g)
{
	store_free(g->store);
	manifest_done(&g->manifest);
}
