#include "agent/node/seed.h"

#include "common/durable.h"
#include "common/log.h"

#include <unistd.h>

#define PATH_SIZE (CONF_PATH_MAX + 64)

int seed_check_start(const struct agent_conf *conf, struct err *e)
{
	char path[PATH_SIZE];

	snprintf(path, sizeof path, "%s/" SEED_PARTIAL, conf->data);
	if (access(path, F_OK) < 0)
		return 0;
	return err_set(e, ERR_REFUSED,
		       "a restore into this node has not finished; repeat 'drover restore'. If the "
		       "other nodes are in use, empty %s to let this node copy from them",
		       conf->data);
}

struct group_paths {
	char from[PATH_SIZE], to[PATH_SIZE];
};

/* Returns whether the seed has this group, installed or not. */
static bool find_group(const struct agent_conf *conf, uint32_t group, struct group_paths *ret)
{
	snprintf(ret->from, PATH_SIZE, "%s/" SEED_COMPLETE "/group-%u", conf->data, group);
	snprintf(ret->to, PATH_SIZE, "%s/group-%u@%d", conf->data, group, SEED_INDEX);
	return access(ret->from, F_OK) == 0 || access(ret->to, F_OK) == 0;
}

static int check_groups(const struct snapshot_home *h, const char *dir, struct err *e)
{
	struct wal_group_state ws;
	struct group_paths p = {0};

	if (!find_group(h->conf, h->conf->shards, &p) ||
	    find_group(h->conf, h->conf->shards + 1, &p))
		return err_set(
			e, ERR_REFUSED,
			"%s was restored with another number of data groups; undo the change in %s",
			dir, h->conf->path);
	for (uint32_t g = 0; g <= h->conf->shards; g++) {
		wal_group(h->wal, g, &ws);
		if (ws.term > SEED_TERM || ws.vote || ws.runs_n || ws.last_index > SEED_INDEX)
			return err_set(e, ERR_REFUSED,
				       "%s is for a new node, but this one has data; move it away",
				       dir);
	}
	return 0;
}

static int install_group(const struct snapshot_home *h, uint32_t group, struct err *e)
{
	const struct wal_job job = {.group = group,
				    .hard_changed = true,
				    .term = SEED_TERM,
				    .reset_index = SEED_INDEX,
				    .reset_term = SEED_TERM};
	struct wal_synced rows[WAL_GROUPS_MAX];
	struct group_paths p = {0};
	struct wal_group_state ws;
	size_t n;

	wal_group(h->wal, group, &ws);
	int rc = ws.last_index < SEED_INDEX ? wal_stage(h->wal, &job, e) : 0;
	if (rc == 0)
		rc = wal_sync(h->wal, rows, &n, e);
	find_group(h->conf, group, &p);
	return rc || access(p.to, F_OK) == 0 ? rc : durable_rename(p.from, p.to, e);
}

int seed_install(const struct snapshot_home *h, struct err *e)
{
	char dir[PATH_SIZE];

	snprintf(dir, sizeof dir, "%s/" SEED_COMPLETE, h->conf->data);
	/* A simulated node has no directory. */
	if (!h->conf->dir[0] || access(dir, F_OK) < 0)
		return 0;
	int rc = check_groups(h, dir, e);
	for (uint32_t g = 0; g <= h->conf->shards && rc == 0; g++)
		rc = install_group(h, g, e);
	if (rc == 0)
		rc = h->disk->remove_dir(h->disk->ctx, dir, e);
	if (rc == 0)
		rc = durable_name(dir, e);
	if (rc == 0)
		log_info("store", "installed the databases from a backup");
	return rc;
}
