#include "agent/consensus/recover.h"

#include "agent/base/flag_file.h"
#include "agent/consensus/core_config.h"
#include "agent/wal/wal.h"
#include "common/durable.h"
#include "common/proto/record.h"

#include <errno.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define LOOK_BACK 1000 /* how many entries to search for one with a time */

struct recover {
	const struct agent_conf *conf;
	struct wal *wal;
	uint32_t groups_n;
	struct recover_group groups[CORE_GROUPS_MAX];
	struct config_list lists[CORE_GROUPS_MAX];
};

#define FLAG_FILE "recovered"
#define GIVEN_UP "given-up" /* read by the command line: console/cluster/abandoned_nodes.c */

int recover_pending(const struct agent_conf *conf, const struct disk *disk, bool *ret_pending,
		    struct err *e)
{
	return flag_file_find(conf, disk, FLAG_FILE, ret_pending, e);
}

int recover_done(const struct agent_conf *conf, const struct disk *disk, struct err *e)
{
	return flag_file_remove(conf, disk, FLAG_FILE, e);
}

static uint64_t draw(void *ctx)
{
	uint64_t v;

	(void)ctx;
	randombytes_buf(&v, sizeof v);
	return v;
}

/* When the newest batch was written. Barriers and the first entries of leaders have no time. */
static uint64_t time_of_last(struct wal *w, uint32_t group, const struct wal_group_state *ws)
{
	uint64_t time_us = 0;

	for (uint64_t back = 0; back < LOOK_BACK && time_us == 0; back++) {
		struct record_head head;
		struct wal_entry entry;
		size_t n = 0;
		if (ws->last_index < ws->first_index + back ||
		    wal_read(w, group, ws->last_index - back, 1, 1, &entry, &n, NULL) < 0 || n == 0)
			break;
		if (entry.kind == RAFT_ENTRY_DATA &&
		    record_head_decode(blob_slice(entry.data), &head) &&
		    head.form == RECORD_FORM_BATCH)
			time_us = head.hlc_us;
		wal_entries_unref(&entry, 1);
	}
	return time_us;
}

static int look(struct recover *r, uint32_t group, struct err *e)
{
	struct recover_group *g = &r->groups[group];
	struct config_list *list = &r->lists[group];
	struct raft_config founding = {0};
	struct config_start start;
	struct wal_group_state ws;
	char name[32];

	for (uint32_t i = 0; i < r->conf->peers_n; i++) {
		const struct conf_node *peer = &r->conf->peers[i];
		if (peer->role != CONF_REPLICA && founding.n < RAFT_PEERS_MAX)
			founding.members[founding.n++] = (struct raft_member){
				.id = peer->id,
				.role = peer->role == CONF_VOTER ? RAFT_VOTER : RAFT_LEARNER};
	}
	wal_group(r->wal, group, &ws);
	uint64_t snapshot = ws.first_index > 1 ? ws.first_index - 1 : 0;
	if (config_start(&start, ws.meta, &founding, snapshot, ws.last_index, e) < 0)
		return err_wrap(e, "group %s", core_group_name(group, name, sizeof name));
	list->promise_ms = start.promise_ms;
	list->configs[list->n++] = start.base;
	for (unsigned i = 0; i < start.after.n; i++) {
		if (list->n == RAFT_CONFIGS_MAX)
			memmove(list->configs, list->configs + 1,
				--list->n * sizeof list->configs[0]);
		list->configs[list->n++] = start.after.configs[i];
	}
	const struct raft_config *newest = &list->configs[list->n - 1];
	g->last_index = ws.last_index;
	g->term = ws.runs_n ? ws.runs[ws.runs_n - 1].term : ws.base_term;
	for (unsigned i = 0; i < newest->n; i++)
		g->members[g->members_n++] = newest->members[i].id;
	g->done = newest->n == 1 && newest->members[0].id == r->conf->id &&
		  newest->members[0].role == RAFT_VOTER;
	g->time_us = time_of_last(r->wal, group, &ws);
	return 0;
}

int recover_open(struct recover **ret_recover, const struct agent_conf *conf, bool *ret_behind,
		 struct err *e)
{
	struct recover *r = calloc(1, sizeof *r);
	char dir[CONF_PATH_MAX + 32];
	struct wal_options o = {.dir = dir,
				.disk = disk_real(),
				.random = draw,
				.segment_bytes = conf->segment_bytes,
				.tail_bytes = conf->tail_bytes};
	uint64_t entries = 0;
	bool behind = false;

	if (!r)
		return err_set(e, ERR_NOMEM, "no memory to inspect the log");
	if (agent_conf_is_replica(conf)) {
		free(r);
		return err_set(
			e, ERR_REFUSED,
			"node %u (%s) is a replica, and a cluster can only be recovered from a "
			"voter. If no voter is left, start this node, back it up (drover backup "
			"DIR/ --node %s), and restore the backup into a new cluster",
			conf->id, conf->name, conf->name);
	}
	r->conf = conf;
	r->groups_n = conf->shards + 1;
	snprintf(dir, sizeof dir, "%s/log", conf->data);
	int rc = access(dir, F_OK) == 0
			 ? wal_open(&r->wal, &o, e)
			 : err_set(e, ERR_NOT_FOUND,
				   "%s does not exist: this node has no data to recover from", dir);
	for (uint32_t g = 0; g < r->groups_n && rc == 0; g++) {
		rc = look(r, g, e);
		entries += r->groups[g].last_index;
	}
	if (rc == 0 && entries == 0)
		rc = err_set(e, ERR_NOT_FOUND,
			     "the log in %s is empty: this node has no data to recover from", dir);
	if (rc < 0) {
		recover_free(r);
		return rc;
	}
	rc = flag_file_find(conf, disk_real(), "rejoining", &behind, e);
	if (rc < 0) {
		recover_free(r);
		return rc;
	}
	if (ret_behind)
		*ret_behind = behind;
	*ret_recover = r;
	return 0;
}

void recover_free(struct recover *r)
{
	if (!r)
		return;
	if (r->wal)
		wal_free(r->wal);
	free(r);
}

void recover_look(const struct recover *r, uint32_t group, struct recover_group *ret_group)
{
	*ret_group = r->groups[group];
}

static int force_group(struct recover *r, uint32_t group, struct err *e)
{
	struct config_list *list = &r->lists[group];
	struct raft_config alone = {
		.index = r->groups[group].last_index + 1,
		.n = 1,
		.members = {{.id = r->conf->id, .role = RAFT_VOTER}},
	};
	struct wal_group_state ws;
	struct wal_entry entry = {.index = alone.index, .kind = RAFT_ENTRY_CONFIG};
	struct buf payload, meta;

	wal_group(r->wal, group, &ws);
	entry.term = (ws.term > r->groups[group].term ? ws.term : r->groups[group].term) + 1;
	if (list->n == RAFT_CONFIGS_MAX)
		memmove(list->configs, list->configs + 1, --list->n * sizeof list->configs[0]);
	list->configs[list->n++] = alone;
	buf_init(&payload, CONFIG_BYTES_MAX);
	buf_init(&meta, CONFIGS_BYTES_MAX);
	config_put(&payload, &alone);
	configs_put(&meta, list);
	if (buf_ok(&payload) && buf_ok(&meta))
		entry.data = blob_new(payload.data, (uint32_t)payload.len);
	struct wal_job job = {
		.group = group,
		.persist_id = 1,
		.hard_changed = true,
		.term = entry.term,
		.vote = r->conf->id,
		.meta = buf_slice(&meta),
		.entries = &entry,
		.entries_n = 1,
	};
	int rc = entry.data ? wal_stage(r->wal, &job, e)
			    : err_set(e, ERR_NOMEM, "no memory for a log entry");
	blob_unref(entry.data);
	buf_done(&payload);
	buf_done(&meta);
	return rc;
}

/* Appends the ids of the abandoned nodes, one a line; duplicates do no harm. */
static int write_abandoned(const struct recover *r, struct err *e)
{
	char path[CONF_PATH_MAX + 32];

	snprintf(path, sizeof path, "%s/" GIVEN_UP, r->conf->data);
	FILE *f = fopen(path, "ae");
	for (uint32_t g = 0; f && g < r->groups_n; g++) {
		for (unsigned i = 0; i < r->groups[g].members_n; i++)
			if (r->groups[g].members[i] != r->conf->id)
				fprintf(f, "%u\n", r->groups[g].members[i]);
	}
	return f ? durable_close(f, 0, path, e)
		 : err_sys(e, ERR_IO, errno, "cannot write %s", path);
}

int recover_force(struct recover *r, struct err *e)
{
	struct wal_synced rows[WAL_GROUPS_MAX];
	size_t n;
	int rc = write_abandoned(r, e);

	if (rc == 0)
		rc = flag_file_make(r->conf, disk_real(), FLAG_FILE, e);

	for (uint32_t g = 0; g < r->groups_n && rc == 0; g++) {
		if (!r->groups[g].done)
			rc = force_group(r, g, e);
	}
	if (rc == 0)
		rc = wal_sync(r->wal, rows, &n, e);
	if (rc == 0)
		rc = flag_file_remove(r->conf, disk_real(), "rejoining", e);
	return rc;
}
