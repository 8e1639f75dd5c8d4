#include "agent/consensus/core_state.h"

#include "agent/consensus/core_config.h"
#include "common/log.h"
#include "common/mark.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define READ_WAIT_GROWS 16 /* read_wait_ms grows to at most this multiple of read_retry_ms */

/* An append that was passed to a link and not yet reported to Raft. */
struct sent {
	raft_id peer;
	uint64_t prev_index;
	uint32_t count;
	uint64_t size_bytes;
};

const char *core_group_name(uint32_t group, char *ret_name, size_t size)
{
	if (group == 0)
		snprintf(ret_name, size, "meta");
	else
		snprintf(ret_name, size, "shard-%u", group);
	return ret_name;
}

bool core_abstaining(const struct core *c)
{
	for (uint32_t i = 0; i < c->o.groups_n; i++) {
		if (c->groups[i].raft.abstain)
			return true;
	}
	return false;
}

static void publish_before(const struct raft *r, struct core_view *v)
{
	v->before_n = 0;
	if (r->config.index <= v->commit || r->past_n == 0)
		return;
	const struct raft_config *before = &r->past[r->past_n - 1];
	for (unsigned i = 0; i < before->n; i++) {
		if (before->members[i].role == RAFT_VOTER)
			v->before[v->before_n++] = before->members[i].id;
	}
}

void core_publish(struct core *c, struct core_group *g, uint64_t now_ms, bool changed)
{
	const struct raft_config *config = &g->raft.config;

	pthread_mutex_lock(&c->lock);
	struct core_view *v = &g->view;
	v->role = raft_role(&g->raft);
	v->term = raft_term(&g->raft);
	v->leader = raft_leader(&g->raft);
	v->first_index = g->first_index;
	v->last_index = raft_last_index(&g->raft);
	v->commit = raft_commit(&g->raft);
	v->synced = g->synced;
	v->ready = raft_ready(&g->raft);
	v->lease_obstacle = raft_lease_obstacle(&g->raft);
	if (changed)
		v->since_ms = now_ms;
	v->config_index = config->index;
	v->entry_bytes = (uint64_t)g->entry_bytes;
	publish_before(&g->raft, v);
	v->members_n = config->n;
	for (unsigned i = 0; i < config->n; i++) {
		raft_id id = config->members[i].id;
		v->members[i] = id;
		v->roles[i] = config->members[i].role;
		v->snapshot[i] = g->raft.peers[i].snapshot_awaited;
		v->match[i] = id == c->o.raft.id ? g->synced : raft_match(&g->raft, id);
	}
	pthread_mutex_unlock(&c->lock);
}

void core_view(struct core *c, uint32_t group, struct core_view *ret_view)
{
	pthread_mutex_lock(&c->lock);
	*ret_view = c->groups[group].view;
	pthread_mutex_unlock(&c->lock);
}

/* Stages an update's hard state, truncation, configurations and entries as one unit. `in` holds the
 * entries that came with the message or proposal, the first at index in_first; NULL: Raft makes the
 * entry itself. */
static int stage(struct core *c, uint32_t group, const struct raft_update *up,
		 const struct wal_entry *in, uint64_t in_first, struct err *e)
{
	struct core_group *g = &c->groups[group];
	struct wal_entry own = {0};
	struct config_list remembered;
	struct buf meta;
	struct wal_job job = {
		.group = group,
		.persist_id = up->persist_id,
		.hard_changed = up->hard_changed,
		.term = up->hard.term,
		.vote = up->hard.vote,
		.reset_index = up->reset_index,
		.reset_term = up->reset_term,
		.truncate_from = up->truncate_from,
	};
	int rc = 0;

	if (up->append_first != 0) {
		job.entries_n = (size_t)(up->append_last - up->append_first + 1);
		if (in) {
			assert(up->append_first >= in_first);
			job.entries = in + (up->append_first - in_first);
		} else {
			assert(job.entries_n == 1);
			rc = core_own_entry(g, up, &own, e);
			job.entries = &own;
		}
	}
	buf_init(&meta, CONFIGS_BYTES_MAX);
	if (g->configs_staged != g->raft.config_changes || up->promise_changed) {
		configs_of(&g->raft, &remembered);
		configs_put(&meta, &remembered);
		job.meta = buf_slice(&meta);
	}
	if (rc == 0 && !buf_ok(&meta))
		rc = err_set(e, ERR_NOMEM, "no memory for the members");
	if (rc == 0)
		rc = wal_stage(c->o.wal, &job, e);
	if (rc == 0)
		g->configs_staged = g->raft.config_changes;
	for (size_t i = 0; i < job.entries_n && rc == 0; i++)
		g->entry_bytes += (job.entries[i].data->size_bytes - g->entry_bytes) / 64;
	if (rc == 0 && up->reset_index)
		g->first_index = up->reset_index + 1;
	buf_done(&meta);
	blob_unref(own.data);
	return rc;
}

/* Sends one append with the entries that are in memory. *ret_pending: they are not, and core_sent()
 * follows later. */
static struct sent send_append(struct core *c, uint32_t group, struct raft_message *m,
			       bool *ret_pending)
{
	struct sent s = {.peer = m->to, .prev_index = m->prev_index};
	size_t want = m->count < ENTRIES_PER_APPEND ? m->count : ENTRIES_PER_APPEND;
	size_t n = wal_read_tail(c->o.wal, group, m->prev_index + 1, want, c->o.append_bytes,
				 c->entries);

	*ret_pending = false;
	if (n == 0) {
		*ret_pending = c->o.ports.fetch(c->o.ports.ctx, group, m);
		return s;
	}
	m->count = (uint32_t)n;
	if (c->o.ports.send(c->o.ports.ctx, group, m, c->entries, n)) {
		s.count = (uint32_t)n;
		for (size_t i = 0; i < n; i++)
			s.size_bytes += c->entries[i].data->size_bytes;
	}
	wal_entries_unref(c->entries, n);
	return s;
}

static uint64_t read_wait_ms(const struct core *c, const struct core_group *g)
{
	return g->read_wait_ms ? g->read_wait_ms : c->o.read_retry_ms;
}

/* Sets how long the next confirmations may take. */
static void set_read_wait(const struct core *c, struct core_group *g, uint64_t wait_ms)
{
	uint64_t least_ms = c->o.read_retry_ms, most_ms = least_ms * READ_WAIT_GROWS;

	g->read_wait_ms = wait_ms < least_ms ? least_ms : wait_ms > most_ms ? most_ms : wait_ms;
}

/* Queues the refused reads that may be retried, and returns the others. */
static struct core_read *retry_reads(struct core *c, uint32_t group, struct core_read *list,
				     uint64_t now_ms)
{
	for (struct core_read **at = &list, *read; (read = *at);) {
		if (now_ms >= read->retry_until_ms) {
			at = &read->next;
			continue;
		}
		*at = read->next;
		core_read(c, group, read);
	}
	return list;
}

static void finish_read(struct core *c, uint32_t group, uint64_t now_ms,
			const struct raft_read_done *done)
{
	struct core_group *g = &c->groups[group];

	for (unsigned i = 0; i < READS_RUNNING_MAX; i++) {
		struct running_read *r = &g->running[i];
		if (r->id != done->read_id)
			continue;
		struct core_read *list = r->list;
		if (done->index)
			set_read_wait(c, g, 2 * (now_ms - r->begun_ms));
		*r = (struct running_read){0};
		if (!done->index)
			list = retry_reads(c, group, list, now_ms);
		if (list)
			c->o.ports.reads(c->o.ports.ctx, group, list, done->index);
		return;
	}
}

static bool tell_role(struct core *c, uint32_t group)
{
	struct core_group *g = &c->groups[group];
	enum raft_role role = raft_role(&g->raft);
	uint64_t term = raft_term(&g->raft);
	raft_id leader = raft_leader(&g->raft);

	if (role == g->role && term == g->term && leader == g->leader)
		return false;
	g->role = role;
	g->term = term;
	g->leader = leader;
	c->o.ports.role(c->o.ports.ctx, group, role, term, leader);
	return true;
}

/* Sends an update's messages; adds the appends that were sent to todo. */
static unsigned send_messages(struct core *c, uint32_t group, struct raft_update *up,
			      struct sent *todo, unsigned todo_n)
{
	for (unsigned i = 0; i < up->messages_n; i++) {
		struct raft_message *m = &up->messages[i];
		bool pending;
		if (m->kind == RAFT_SNAPSHOT) {
			c->o.ports.snapshot(c->o.ports.ctx, group, m->to, m->prev_index, m->term);
			continue;
		}
		if (m->kind != RAFT_APPEND || m->count == 0) {
			c->o.ports.send(c->o.ports.ctx, group, m, NULL, 0);
			continue;
		}
		struct sent s = send_append(c, group, m, &pending);
		if (!pending) {
			assert(todo_n < RAFT_MESSAGES_MAX);
			todo[todo_n++] = s;
		}
	}
	return todo_n;
}

/* Steps a group's Raft and carries out the update. Repeats that for every append sent, since each
 * may allow the next. */
int core_step(struct core *c, uint32_t group, struct raft_event ev, const struct wal_entry *in,
	      uint64_t in_first, enum raft_refusal *ret_refused, struct err *e)
{
	struct core_group *g = &c->groups[group];
	struct raft_update *up = &c->update;
	struct sent todo[RAFT_MESSAGES_MAX];
	unsigned todo_n = 0;
	uint64_t agreed = raft_commit(&g->raft);
	bool changed = false;

	raft_step(&g->raft, &ev, up);
	if (ret_refused)
		*ret_refused = up->refused;
	for (;;) {
		core_publish_lease(g);
		g->deadline_ms = up->deadline_ms;
		if (up->persist_id != 0) {
			int rc = stage(c, group, up, in, in_first, e);
			if (rc < 0)
				return rc;
			c->o.ports.kick_log(c->o.ports.ctx);
		}
		todo_n = send_messages(c, group, up, todo, todo_n);
		if (up->commit_changed)
			c->o.ports.commit(c->o.ports.ctx, group, up->commit);
		changed |= tell_role(c, group);
		for (unsigned i = 0; i < up->reads_n; i++)
			finish_read(c, group, ev.now_ms, &up->reads[i]);
		if (todo_n == 0)
			break;
		struct sent s = todo[--todo_n];
		ev.kind = RAFT_EV_SENT;
		ev.peer = s.peer;
		ev.index = s.prev_index;
		ev.count = s.count;
		ev.size_bytes = s.size_bytes;
		in = NULL;
		raft_step(&g->raft, &ev, up);
	}
	core_publish(c, g, ev.now_ms, changed);
	if (raft_commit(&g->raft) > agreed && c->o.ports.agreed)
		c->o.ports.agreed(c->o.ports.ctx, group, raft_commit(&g->raft));
	return 0;
}

struct raft_event core_event(struct core_now t, enum raft_event_kind kind)
{
	return (struct raft_event){
		.kind = kind, .now_ms = t.now_ms, .boot_ms = t.boot_ms, .random = t.random};
}

int core_receive(struct core *c, struct core_now t, uint32_t group, const struct raft_message *m,
		 const struct wal_entry *entries, struct err *e)
{
	struct raft_event ev = core_event(t, RAFT_EV_RECEIVE);
	char name[32];

	if (group >= c->o.groups_n)
		return 0;
	if (m->kind == RAFT_APPEND && m->count > 0 && !wal_room(c->o.wal)) {
		MARK(append_dropped_without_room);
		return 0;
	}
	if (!core_configs_of(m, entries, c->configs, ENTRIES_PER_APPEND, &ev.configs_n)) {
		log_warn("raft", "%s: dropped entries from node %u: invalid member list",
			 core_group_name(group, name, sizeof name), m->from);
		return 0;
	}
	ev.message = m;
	ev.configs = c->configs;
	return core_step(c, group, ev, entries, m->prev_index + 1, NULL, e);
}

int core_persisted(struct core *c, struct core_now t, const struct wal_synced *rows, size_t n,
		   struct err *e)
{
	for (size_t i = 0; i < n; i++) {
		struct raft_event ev = core_event(t, RAFT_EV_PERSISTED);
		ev.persist_id = rows[i].persist_id;
		c->groups[rows[i].group].synced = rows[i].last_index;
		int rc = core_step(c, rows[i].group, ev, NULL, 0, NULL, e);
		if (rc < 0)
			return rc;
	}
	return 0;
}

int core_propose(struct core *c, struct core_now t, uint32_t group, struct blob *data, void *token,
		 struct err *e)
{
	struct core_group *g = &c->groups[group];
	struct raft_event ev = core_event(t, RAFT_EV_PROPOSE);
	enum raft_refusal refused = RAFT_REFUSED_NOT_LEADER;
	struct wal_entry entry = {.index = raft_last_index(&g->raft) + 1,
				  .term = raft_term(&g->raft),
				  .kind = RAFT_ENTRY_DATA,
				  .data = data};

	ev.count = 1;
	ev.entry_kind = RAFT_ENTRY_DATA;
	/* An empty entry is accepted even on a nearly full disk: it ends an abandoned large write,
	 * so that the log can be applied and compacted again (agent/wal/decided.h). */
	if (data->size_bytes ? wal_takes(c->o.wal) : wal_room(c->o.wal)) {
		int rc = core_step(c, group, ev, &entry, entry.index, &refused, e);
		if (rc < 0)
			return rc;
	}
	c->o.ports.proposed(c->o.ports.ctx, group, token,
			    refused == RAFT_REFUSED_NOT ? entry.index : 0, entry.term);
	return 0;
}

void core_read(struct core *c, uint32_t group, struct core_read *read)
{
	struct core_group *g = &c->groups[group];

	read->next = g->reads;
	g->reads = read;
}

/* Starts one confirmation for all collected reads. While one is in progress, further reads are
 * collected, so under load more reads share one. */
static int group_reads_begin(struct core *c, struct core_now t, uint32_t group, struct err *e)
{
	struct core_group *g = &c->groups[group];
	struct running_read *slot = NULL;
	enum raft_refusal refused;

	for (unsigned i = 0; i < READS_RUNNING_MAX; i++) {
		if (g->running[i].id == 0)
			slot = &g->running[i];
	}
	if (!g->reads || !slot)
		return 0;
	uint64_t id = ++c->next_read_id;
	*slot = (struct running_read){id, t.now_ms, g->reads};
	g->reads = NULL;

	struct raft_event ev = core_event(t, RAFT_EV_READ);
	ev.read_id = id;
	int rc = core_step(c, group, ev, NULL, 0, &refused, e);
	if (rc == 0 && refused != RAFT_REFUSED_NOT)
		finish_read(c, group, t.now_ms, &(struct raft_read_done){.read_id = id});
	return rc;
}

int core_reads_begin(struct core *c, struct core_now t, struct err *e)
{
	for (uint32_t i = 0; i < c->o.groups_n; i++) {
		int rc = group_reads_begin(c, t, i, e);
		if (rc < 0)
			return rc;
	}
	return 0;
}

bool core_confirming(const struct core *c, uint32_t group)
{
	for (unsigned i = 0; i < READS_RUNNING_MAX; i++) {
		if (c->groups[group].running[i].id == 0)
			return false;
	}
	return true;
}

int core_transfer(struct core *c, struct core_now t, uint32_t group, raft_id target,
		  enum raft_refusal *ret_refused, struct err *e)
{
	struct raft_event ev = core_event(t, RAFT_EV_TRANSFER);

	ev.peer = target;
	return core_step(c, group, ev, NULL, 0, ret_refused, e);
}

bool core_transferring(const struct core *c, uint32_t group)
{
	return c->groups[group].raft.transfer_to != 0;
}

void core_retire(struct core *c)
{
	for (uint32_t i = 0; i < c->o.groups_n; i++)
		raft_retire(&c->groups[i].raft);
}

int core_sent(struct core *c, struct core_now t, uint32_t group, raft_id peer, uint64_t prev_index,
	      uint32_t count, uint64_t size_bytes, struct err *e)
{
	struct raft_event ev = core_event(t, RAFT_EV_SENT);

	ev.peer = peer;
	ev.index = prev_index;
	ev.count = count;
	ev.size_bytes = size_bytes;
	return core_step(c, group, ev, NULL, 0, NULL, e);
}

int core_unreachable(struct core *c, struct core_now t, raft_id peer, struct err *e)
{
	for (uint32_t i = 0; i < c->o.groups_n; i++) {
		struct raft_event ev = core_event(t, RAFT_EV_UNREACHABLE);
		ev.peer = peer;
		int rc = core_step(c, i, ev, NULL, 0, NULL, e);
		if (rc < 0)
			return rc;
	}
	return 0;
}

/* Collects reads again whose confirmation was lost, under a new id, and drops those whose deadline
 * has passed. */
static void reads_expire(struct core *c, uint32_t group, uint64_t now_ms)
{
	struct core_group *g = &c->groups[group];
	struct core_read *dead = NULL;

	for (unsigned i = 0; i < READS_RUNNING_MAX; i++) {
		struct running_read *r = &g->running[i];
		if (r->id == 0 || now_ms < r->begun_ms + read_wait_ms(c, g))
			continue;
		MARK(read_confirmation_lost);
		set_read_wait(c, g, 2 * read_wait_ms(c, g));
		struct core_read **end = &g->reads;
		while (*end)
			end = &(*end)->next;
		*end = r->list;
		*r = (struct running_read){0};
	}
	for (struct core_read **at = &g->reads; *at;) {
		struct core_read *read = *at;
		if (now_ms < read->deadline_ms) {
			at = &read->next;
			continue;
		}
		*at = read->next;
		read->next = dead;
		dead = read;
	}
	if (dead) {
		MARK(reads_given_up);
		c->o.ports.reads(c->o.ports.ctx, group, dead, 0);
	}
}

/* When the core must wake to repeat a confirmation or drop a read. */
static uint64_t reads_deadline(const struct core *c, const struct core_group *g)
{
	uint64_t deadline = UINT64_MAX;

	for (unsigned i = 0; i < READS_RUNNING_MAX; i++) {
		const struct running_read *r = &g->running[i];
		if (r->id != 0 && r->begun_ms + read_wait_ms(c, g) < deadline)
			deadline = r->begun_ms + read_wait_ms(c, g);
	}
	for (const struct core_read *r = g->reads; r; r = r->next) {
		if (r->deadline_ms < deadline)
			deadline = r->deadline_ms;
	}
	return deadline;
}

int core_tick(struct core *c, struct core_now t, uint64_t *ret_deadline_ms, struct err *e)
{
	uint64_t deadline = UINT64_MAX;

	for (uint32_t i = 0; i < c->o.groups_n; i++) {
		struct core_group *g = &c->groups[i];
		int rc = 0;
		reads_expire(c, i, t.now_ms);
		if (t.now_ms >= g->deadline_ms)
			rc = core_step(c, i, core_event(t, RAFT_EV_TICK), NULL, 0, NULL, e);
		if (rc == 0)
			rc = group_reads_begin(c, t, i, e);
		if (rc < 0)
			return rc;
		uint64_t reads = reads_deadline(c, g);
		if (g->deadline_ms < deadline)
			deadline = g->deadline_ms;
		if (reads < deadline)
			deadline = reads;
	}
	*ret_deadline_ms = deadline;
	return 0;
}

static int group_init(struct core *c, uint32_t id, uint64_t applied, struct core_now t,
		      struct err *e)
{
	struct core_group *g = &c->groups[id];
	struct wal_group_state ws;
	char name[32];

	core_group_name(id, name, sizeof name);
	wal_group(c->o.wal, id, &ws);
	if (applied > ws.last_index)
		return err_set(
			e, ERR_CORRUPT,
			"group %s: the data includes log entry %llu, but the log ends at %llu: log "
			"files are missing or were restored from an older copy; remove the whole "
			"data directory to let this node recover from the others",
			name, (unsigned long long)applied, (unsigned long long)ws.last_index);
	uint64_t snapshot_index = ws.first_index > 1 ? ws.first_index - 1 : 0;
	struct config_start members;
	if (config_start(&members, ws.meta, &c->o.members, snapshot_index, ws.last_index, e) < 0)
		return err_wrap(e, "group %s", name);
	g->runs = calloc(RUNS_MAX, sizeof *g->runs);
	struct raft_run *runs = calloc(ws.runs_n + 1, sizeof *runs);
	if (!g->runs || !runs) {
		free(runs);
		return err_set(e, ERR_NOMEM, "no memory for group %s", name);
	}
	for (size_t i = 0; i < ws.runs_n; i++)
		runs[i] = (struct raft_run){.first = ws.runs[i].first, .term = ws.runs[i].term};
	struct raft_restore from = {
		.hard = {.term = ws.term, .vote = ws.vote},
		.promise_ms = members.promise_ms,
		.config = members.base,
		.configs = members.after.configs,
		.configs_n = members.after.n,
		.snapshot_index = snapshot_index,
		.snapshot_term = ws.base_term,
		.last_index = ws.last_index,
		.applied = applied,
		.runs = runs,
		.runs_n = ws.runs_n,
	};
	bool ok = raft_init(&g->raft, &c->o.raft, &from, g->runs, RUNS_MAX);
	free(runs);
	if (!ok)
		return err_set(e, ERR_CORRUPT,
			       "group %s: the log has inconsistent terms or members; remove the "
			       "whole data directory to let this node recover from the others",
			       name);
	g->configs_staged = ws.meta.p && !members.stale ? g->raft.config_changes : UINT64_MAX;
	g->synced = ws.last_index;
	g->first_index = ws.first_index > 0 ? ws.first_index : 1;
	g->role = RAFT_FOLLOWER;
	g->term = ws.term;
	return core_step(c, id, core_event(t, RAFT_EV_TICK), NULL, 0, NULL, e);
}

int core_new(struct core **ret_core, const struct core_options *o, const uint64_t *applied,
	     struct core_now t, struct err *e)
{
	struct core *c = calloc(1, sizeof *c + o->groups_n * sizeof c->groups[0]);

	assert(o->groups_n >= 1 && o->groups_n <= CORE_GROUPS_MAX);
	if (!c)
		return err_set(e, ERR_NOMEM, "no memory for the core");
	c->o = *o;
	pthread_mutex_init(&c->lock, NULL);
	for (uint32_t i = 0; i < o->groups_n; i++) {
		/* Different random bits, so that the groups of one node do not time out
		 * together. */
		struct core_now own = {t.now_ms, t.random ^ (i * 0x9e3779b97f4a7c15u), t.boot_ms};
		int rc = group_init(c, i, applied[i], own, e);
		if (rc < 0) {
			core_free(c);
			return rc;
		}
	}
	*ret_core = c;
	return 0;
}

void core_free(struct core *c)
{
	if (!c)
		return;
	for (uint32_t i = 0; i < c->o.groups_n; i++)
		free(c->groups[i].runs);
	pthread_mutex_destroy(&c->lock);
	free(c);
}
