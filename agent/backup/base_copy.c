#include "agent/backup/base_copy.h"

#include "agent/backup/repository/stored_base.h"
#include "agent/store/namespace/namespace.h"
#include "common/clock.h"
#include "common/latch.h"

#include <errno.h>
#include <limits.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#define RETRY_MS 600000
#define PAUSE_US 500000

struct group_copy {
	char dir[PATH_MAX];
	struct manifest manifest;
	struct latch made;
	struct err error;
};

static void group_dir(const char *dir, uint32_t group, char *ret_path)
{
	snprintf(ret_path, PATH_MAX, "%s/%u", dir, group);
}

void base_copy_clean(const char *dir)
{
	char path[PATH_MAX];

	for (uint32_t g = 0; g < INVENTORY_GROUPS_MAX; g++) {
		group_dir(dir, g, path);
		disk_remove_dir(disk_real(), path, NULL);
	}
}

static int link_files(struct group_copy *g, const char *snapshot, struct err *e)
{
	char from[PATH_MAX], to[PATH_MAX];
	int rc = manifest_load(&g->manifest, disk_real(), snapshot, e);

	if (!rc && mkdir(g->dir, 0700) < 0)
		rc = err_sys(e, ERR_IO, errno, "cannot create %s", g->dir);
	for (size_t i = 0; i < g->manifest.files_n && !rc; i++) {
		namespace_path(snapshot, g->manifest.files[i].ns, from, sizeof from);
		namespace_path(g->dir, g->manifest.files[i].ns, to, sizeof to);
		if (link(from, to) < 0)
			rc = err_sys(e, ERR_IO, errno, "cannot link %s to %s", from, to);
	}
	return rc;
}

static void snapshot_made(void *ctx, const struct snapshot_made *m, const struct err *why)
{
	struct group_copy *g = ctx;

	if (m)
		g->error.code = link_files(g, m->dir, &g->error);
	else
		g->error = *why;
	latch_done(&g->made);
}

static int scan_files(struct chunk_scan *scan, const struct group_copy *g, struct err *e)
{
	int rc = 0;

	for (size_t i = 0; i < g->manifest.files_n && !rc; i++)
		rc = chunk_scan_file(scan, g->dir, g->manifest.files[i].ns, e);
	return rc ? rc : chunk_scan_flush(scan, e);
}

static int capture(struct base_copy *c, uint32_t group, struct group_copy *g, struct err *e)
{
	struct service *svc = c->contents.service;
	struct chunk_scan scan = {.volumes = &c->volumes};
	uint64_t committed = 0;
	int rc = groups_confirm(svc, group, &committed, e);

	if (rc)
		return rc;
	group_dir(c->dir, group, g->dir);
	g->made = LATCH(1);
	snapshot_source_make(snapshots_source(svc->snapshots), group, snapshot_made, g);
	latch_wait(&g->made);
	if (g->error.code)
		return err_set(e, g->error.code, "%s", g->error.text);
	/* The copy must reach `committed`: entries up to there may be stored in earlier epochs, on
	 * which a base copy must not depend. */
	if (g->manifest.index < committed)
		return err_set(e, ERR_STALE, "this node is applying its log again");
	c->base.index[group] = g->manifest.index;
	c->base.bytes += manifest_bytes(&g->manifest);
	return scan_files(&scan, g, e);
}

static int review(void *ctx, int rc, struct err *e)
{
	struct base_copy *c = ctx;
	const struct agent_conf *conf = c->contents.service->conf;

	if (*c->stop)
		return err_set(e, ERR_CLOSED, "interrupted");
	if (disk_space(disk_real(), conf->data) < SNAPSHOT_SPARE_BYTES + 2 * conf->segment_bytes)
		return err_set(e, ERR_DISK_FULL, "the disk of %s needs the space of the local copy",
			       conf->data);
	if (base_check_data(&c->check, e))
		return ERR_REFUSED;
	if (!rc)
		c->progress_ms = clock_mono_ms();
	if (rc != ERR_UNREACHABLE || clock_mono_ms() > c->progress_ms + RETRY_MS)
		return rc;
	usleep(PAUSE_US);
	return 1;
}

static int found_chunk(void *ctx, const char *name, struct err *e)
{
	struct base_copy *c = ctx;
	int rc = *c->stop ? err_set(e, ERR_CLOSED, "interrupted")
			  : name_set_add(c->contents.listed, name, e);

	return rc < 0 ? rc : 0;
}

/* Lists the stored chunks, which takes one request per thousand instead of one each. The list stays
 * valid, because no chunk is pruned during a base copy. */
static int list_chunks(struct base_copy *c, struct err *e)
{
	struct objects *objects = c->contents.repository->objects;
	int rc = name_set_new(&c->contents.listed, c->dir, e);

	if (rc)
		return rc;
	do
		rc = review(c, objects_list(objects, "chunks/", found_chunk, c, e), e);
	while (rc == 1);
	return rc;
}

static int ship_chunks(void *ctx, const struct chunk_ref *batch, size_t n, struct err *e)
{
	struct base_copy *c = ctx;
	int rc = c->contents.listed || c->contents.rereads ? 0 : list_chunks(c, e);

	if (rc)
		return rc;
	do
		rc = review(c, chunk_upload_batch(&c->contents, batch, n, e), e);
	while (rc == 1);
	return rc;
}

static int upload(struct base_copy *c, const struct group_copy *g, struct err *e)
{
	const struct stored_base to = {.repository = c->contents.repository,
				       .base = &c->base,
				       .dir = g->dir,
				       .review = review,
				       .ctx = c};
	struct chunk_scan scan = {.take = ship_chunks, .ctx = c};

	c->progress_ms = clock_mono_ms();
	/* Chunks come first, because the nodes keep removed ones only for a while. */
	int rc = scan_files(&scan, g, e);
	if (!rc)
		rc = stored_base_upload(&to, &g->manifest, e);
	return rc ? rc : disk_remove_dir(disk_real(), g->dir, e);
}

static int store_comparison(struct base_copy *c, struct err *e)
{
	const struct stored_base to = {
		.repository = c->contents.repository, .base = &c->base, .review = review, .ctx = c};
	json_t *voters = NULL;
	int rc = base_check_finish(&c->check, c->base.bytes, &voters, e);

	c->progress_ms = clock_mono_ms();
	if (!rc && json_array_size(voters))
		rc = stored_base_put_voters(&to, voters, e);
	json_decref(voters);
	return rc;
}

int base_copy_run(struct base_copy *c, struct err *e)
{
	struct service *svc = c->contents.service;
	struct group_copy *groups = calloc(svc->groups_n, sizeof *groups);

	if (!groups)
		return err_set(e, ERR_NOMEM, "no memory for a base copy");
	base_check_begin(&c->check, svc, c->stop);
	int rc = base_check_data(&c->check, e);
	c->base = (struct inventory_base){.epoch = c->contents.epoch,
					  .begun_us = clock_wall_us(),
					  .sessions = svc->conf->sessions};
	randombytes_buf(&c->base.id, sizeof c->base.id);
	for (uint32_t g = 0; g < svc->groups_n && !rc; g++)
		rc = *c->stop ? err_set(e, ERR_CLOSED, "interrupted")
			      : capture(c, g, &groups[g], e);
	c->base.time_us = clock_wall_us();
	c->captured = !rc;
	for (uint32_t g = 0; g < svc->groups_n && !rc; g++)
		base_check_request(&c->check, c->contents.cluster, g);
	for (uint32_t g = 0; g < svc->groups_n; g++) {
		if (!rc)
			rc = upload(c, &groups[g], e);
		manifest_done(&groups[g].manifest);
	}
	if (!rc)
		rc = store_comparison(c, e);
	c->base.chunks = c->contents.chunks;
	c->base.missing = c->contents.missing;
	name_set_free(c->contents.listed);
	base_copy_clean(c->dir);
	free(groups);
	return rc;
}
