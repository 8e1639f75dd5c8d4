#include "agent/snapshot/place.h"

#include "agent/consensus/core_config.h"
#include "agent/store/store.h"
#include "common/log.h"
#include "common/mark.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define PATH_SIZE (CONF_PATH_MAX + 96)
#define NAMES_MAX 64

/* The names of the form PREFIX or PREFIX@INDEX in a directory. */
struct found_indexes {
	const char *prefix;
	unsigned n;
	uint64_t indexes[NAMES_MAX]; /* 0: a name without index */
};

static int note(void *ctx, const char *name, struct err *e)
{
	struct found_indexes *f = ctx;
	size_t n = strlen(f->prefix);
	char *end;

	(void)e;
	if (strncmp(name, f->prefix, n) != 0 || f->n == NAMES_MAX)
		return 0;
	if (name[n] == 0)
		f->indexes[f->n++] = 0;
	if (name[n] != '@' || name[n + 1] < '0' || name[n + 1] > '9')
		return 0;
	uint64_t index = strtoull(name + n + 1, &end, 10);
	if (*end == 0 && index > 0)
		f->indexes[f->n++] = index;
	return 0;
}

static void group_path(const struct snapshot_home *h, uint32_t group, uint64_t index, char *ret,
		       size_t size)
{
	if (index == 0)
		snprintf(ret, size, "%s/group-%u", h->conf->data, group);
	else
		snprintf(ret, size, "%s/group-%u@%" PRIu64, h->conf->data, group, index);
}

static void whole_path(const struct snapshot_home *h, uint32_t group, uint64_t index, char *ret,
		       size_t size)
{
	snprintf(ret, size, "%s/snapshots/whole-%u@%" PRIu64, h->conf->data, group, index);
}

int snapshot_place_find(const struct snapshot_home *h, uint32_t group, char *ret_dir, size_t size,
			struct err *e)
{
	const struct disk *d = h->disk;
	char prefix[32], path[PATH_SIZE];
	struct found_indexes f = {.prefix = prefix};
	uint64_t best = 0;

	snprintf(prefix, sizeof prefix, "group-%u", group);
	int rc = d->list(d->ctx, h->conf->data, note, &f, e);
	for (unsigned i = 0; i < f.n && rc == 0; i++) {
		if (f.indexes[i] > best)
			best = f.indexes[i];
	}
	for (unsigned i = 0; i < f.n && rc == 0; i++) {
		if (f.indexes[i] == best)
			continue;
		group_path(h, group, f.indexes[i], path, sizeof path);
		rc = disk_remove_dir(d, path, e);
	}
	group_path(h, group, best, ret_dir, size);
	if (rc == 0 && f.n == 0)
		rc = d->make_dir(d->ctx, ret_dir, e);
	/* Sync even if the directory existed: a killed process may have created it unsynced. */
	return rc ? rc : d->sync_dir(d->ctx, h->conf->data, e);
}

/* Adopts and renames the directory; from then on a start finds it. */
static int move_in(const struct snapshot_home *h, uint32_t group, const struct store_options *o,
		   const char *whole, const struct manifest *m, char *ret_dir, size_t size,
		   struct err *e)
{
	const struct disk *d = h->disk;
	char parent[PATH_SIZE];

	group_path(h, group, m->index, ret_dir, size);
	snprintf(parent, sizeof parent, "%s/snapshots", h->conf->data);
	int rc = store_snapshot_adopt(whole, o, m, e);
	if (rc == 0)
		rc = d->rename(d->ctx, whole, ret_dir, e);
	if (rc == 0)
		rc = d->sync_dir(d->ctx, h->conf->data, e);
	if (rc == 0)
		rc = d->sync_dir(d->ctx, parent, e);
	return rc;
}

int snapshot_place(const struct snapshot_home *h, uint32_t group, struct store *s,
		   const struct store_options *o, const char *whole_dir, const struct manifest *m,
		   struct err *e)
{
	char old[PATH_SIZE], dir[PATH_SIZE];
	struct err why;
	struct found_indexes f = {.prefix = strrchr(whole_dir, '/') + 1};
	const struct disk *d = h->disk;

	int rc = store_dir(s, old, sizeof old, e);
	/* Does the directory still have its old name? If not, an earlier attempt renamed it. */
	snprintf(dir, sizeof dir, "%s/snapshots", h->conf->data);
	if (rc == 0)
		rc = d->list(d->ctx, dir, note, &f, e);
	if (rc == 0 && f.n > 0)
		rc = move_in(h, group, o, whole_dir, m, dir, sizeof dir, e);
	else if (rc == 0)
		group_path(h, group, m->index, dir, sizeof dir);
	if (rc == 0)
		rc = store_replace(s, dir, e);
	if (rc < 0)
		return rc;
	MARK(snapshot_installed);
	/* If it cannot be removed now, the next start does it. */
	if (disk_remove_dir(d, old, &why) < 0)
		log_warn("snapshot", "cannot remove the old data directory yet: %s", why.text);
	return 0;
}

/* The log was restarted after the snapshot, but a crash may have prevented the record of the
 * configuration from being written with it. The snapshot contains the configuration. */
static int restore_members(const struct snapshot_home *h, uint32_t group, const struct manifest *m,
			   struct err *e)
{
	struct wal_synced rows[WAL_GROUPS_MAX];
	struct config_list list = {.n = 1}, before;
	struct raft_config *c = &list.configs[0];
	struct wal_group_state ws;
	struct buf b;
	size_t rows_n;

	*c = (struct raft_config){.index = m->config_index, .n = m->members_n};
	for (unsigned i = 0; i < m->members_n; i++)
		c->members[i] = (struct raft_member){
			.id = m->members[i].id, .role = (enum raft_member_role)m->members[i].role};
	wal_group(h->wal, group, &ws);
	/* A replica's snapshots have no configuration. */
	if (c->n == 0 || config_record_follows(ws.meta, c, m->index, ws.last_index))
		return 0;
	if (ws.meta.p && configs_get(ws.meta, &before))
		list.promise_ms = before.promise_ms;
	buf_init(&b, CONFIGS_BYTES_MAX);
	configs_put(&b, &list);
	struct wal_job job = {.group = group, .meta = buf_slice(&b)};
	int rc = buf_ok(&b) ? wal_stage(h->wal, &job, e)
			    : err_set(e, ERR_NOMEM, "no memory for the members");
	buf_done(&b);
	return rc == 0 ? wal_sync(h->wal, rows, &rows_n, e) : rc;
}

static int remove_whole(const struct snapshot_home *h, uint32_t group, struct err *e)
{
	char prefix[32], path[PATH_SIZE];
	struct found_indexes f = {.prefix = prefix};
	const struct disk *d = h->disk;

	snprintf(prefix, sizeof prefix, "whole-%u", group);
	snprintf(path, sizeof path, "%s/snapshots", h->conf->data);
	int rc = d->list(d->ctx, path, note, &f, e);
	for (unsigned i = 0; i < f.n && rc == 0; i++) {
		whole_path(h, group, f.indexes[i], path, sizeof path);
		rc = disk_remove_dir(d, path, e);
	}
	return rc;
}

int snapshot_place_start(const struct snapshot_home *h, uint32_t group, struct store *s,
			 const struct store_options *o, struct err *e)
{
	struct wal_group_state ws;
	struct manifest m;
	char path[PATH_SIZE], name[32];

	wal_group(h->wal, group, &ws);
	uint64_t base = ws.first_index > 1 ? ws.first_index - 1 : 0;
	uint64_t durable = store_durable(s);
	if (durable >= base)
		return remove_whole(h, group, e);
	whole_path(h, group, base, path, sizeof path);
	int rc = manifest_load(&m, h->disk, path, e);
	if (rc == ERR_NOT_FOUND)
		return err_set(e, ERR_CORRUPT,
			       "group %s: the log starts after entry %" PRIu64
			       ", but the data ends at %" PRIu64
			       ", and no snapshot in %s/snapshots fills the gap: files are missing "
			       "or were restored from an older copy; remove the whole data "
			       "directory to let this node recover from the others",
			       core_group_name(group, name, sizeof name), base, durable,
			       h->conf->data);
	if (rc < 0)
		return rc;
	MARK(snapshot_installed_at_the_start);
	log_info("snapshot", "%s: installing the snapshot at %" PRIu64,
		 core_group_name(group, name, sizeof name), base);
	rc = restore_members(h, group, &m, e);
	if (rc == 0)
		rc = snapshot_place(h, group, s, o, path, &m, e);
	manifest_done(&m);
	return rc == 0 ? remove_whole(h, group, e) : rc;
}
