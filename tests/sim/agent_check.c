/* Invariants that are checked after every step of a node. */
#include "tests/sim/agent_world.h"

#include "agent/executor/executor_state.h"
#include "common/crc32c.h"

#include <assert.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#define MARKS_MAX 256
#define MARK_US 4000000

struct mark {
	uint32_t group;
	uint64_t index;
	uint64_t until_us;
	struct digest_row *rows; /* of the first node that reported */
	size_t rows_n;
	uint32_t by;
	bool told[NODES_MAX + 1];
};

struct group_truth {
	struct committed *row; /* [i]: entry i + 1 */
	uint64_t n, cap;
	uint64_t commit;
	uint32_t *leaders; /* [term]: the leader; 0: unknown */
	uint64_t terms;
};

struct checks {
	struct group_truth groups[GROUPS_MAX];
	uint64_t compared[NODES_MAX + 1]
			 [GROUPS_MAX]; /* entries of this process's log that have been compared */
	struct mark marks[MARKS_MAX];
	unsigned marks_n;
};

void check_init(struct world *w)
{
	w->checks = calloc(1, sizeof *w->checks);
	assert(w->checks);
}

void check_done(struct world *w)
{
	struct checks *c = w->checks;

	for (unsigned g = 0; g < GROUPS_MAX; g++) {
		for (uint64_t i = 0; i < c->groups[g].n; i++)
			if (c->groups[g].row[i].data)
				blob_unref(c->groups[g].row[i].data);
		free(c->groups[g].row);
		free(c->groups[g].leaders);
	}
	for (unsigned i = 0; i < c->marks_n; i++) {
		for (size_t k = 0; k < c->marks[i].rows_n; k++)
			free(c->marks[i].rows[k].tables);
		free(c->marks[i].rows);
	}
	free(c);
}

uint64_t check_committed(const struct world *w, uint32_t group)
{
	return w->checks->groups[group].n;
}

uint64_t check_commit_index(const struct world *w, uint32_t group)
{
	return w->checks->groups[group].commit;
}

const struct committed *check_truth(const struct world *w, uint32_t group, uint64_t index)
{
	const struct group_truth *t = &w->checks->groups[group];

	return index >= 1 && index <= t->n ? &t->row[index - 1] : NULL;
}

/* Returns an entry's term according to the log's own index; 0 if the log does not have the
 * entry. */
static uint64_t term_in_log(const struct wal_group_state *ws, uint64_t index)
{
	uint64_t term = 0;

	if (index > ws->last_index || index < ws->first_index)
		return 0;
	for (size_t i = 0; i < ws->runs_n && ws->runs[i].first <= index; i++)
		term = ws->runs[i].term;
	return term;
}

/* A new leader has the last entry that was committed in an earlier term, and so all entries before
 * it. A leader elected late, when a later term already has its own, need not have that term's
 * entries. */
static void check_complete(struct process *p, uint32_t g, const struct core_view *v,
			   const struct wal_group_state *ws)
{
	const struct group_truth *t = &p->world->checks->groups[g];
	uint64_t index = t->n;

	while (index > 0 && t->row[index - 1].term >= v->term)
		index--;
	if (index == 0 || index < ws->first_index)
		return;
	uint64_t term = term_in_log(ws, index);
	if (term != t->row[index - 1].term)
		world_fail(p->world,
			   "group %u: node %u leads in term %" PRIu64 " with term %" PRIu64
			   " at entry %" PRIu64 ", which was committed in term %" PRIu64,
			   g, p->id, v->term, term, index, t->row[index - 1].term);
}

static void check_leader(struct process *p, uint32_t g, const struct core_view *v,
			 const struct wal_group_state *ws)
{
	struct world *w = p->world;
	struct group_truth *t = &w->checks->groups[g];

	if (v->role != RAFT_LEADER)
		return;
	if (v->term >= t->terms) {
		uint64_t terms = v->term * 2 + 16;
		t->leaders = realloc(t->leaders, terms * sizeof *t->leaders);
		assert(t->leaders);
		memset(t->leaders + t->terms, 0, (terms - t->terms) * sizeof *t->leaders);
		t->terms = terms;
	}
	uint32_t *leader = &t->leaders[v->term];
	if (*leader == 0) {
		*leader = p->id;
		check_complete(p, g, v, ws);
		agent_counters[COUNT_ELECTIONS]++;
	} else if (*leader != p->id) {
		world_fail(w, "nodes %u and %u both lead group %u in term %" PRIu64, *leader, p->id,
			   g, v->term);
	}
}

/* A committed entry is durable on a majority. A node that has lost its disk since may have been
 * part of it. Where voters change, the majority is that of the smallest possible number of
 * voters. */
static void check_majority(struct world *w, uint32_t g, uint64_t index, uint64_t term)
{
	unsigned holders = 0;

	for (unsigned i = 0; i < w->nodes_n; i++) {
		struct process *q = &w->nodes[i];
		struct wal_group_state ws;
		if (q->lost_us != 0) {
			holders++;
		} else if (q->node && !q->opening && q->node->service.wal) {
			wal_group(q->node->service.wal, g, &ws);
			/* An entry before the log's first one is in a snapshot. */
			holders += ws.synced_index >= index &&
				   (index < ws.first_index || term_in_log(&ws, index) == term);
		} else {
			holders += q->seen[g].synced >= index;
		}
	}
	if (holders <= (w->churn ? 3 : w->nodes_n) / 2)
		world_fail(w,
			   "group %u: entry %" PRIu64 " of term %" PRIu64
			   " is committed, but %u of %u nodes hold it durably",
			   g, index, term, holders, w->nodes_n);
}

static void compare_one(struct process *p, uint32_t g, const struct wal_entry *entry)
{
	struct world *w = p->world;
	struct group_truth *t = &w->checks->groups[g];
	struct committed is = {
		.term = entry->term,
		.kind = entry->kind,
		.crc = crc32c(0, entry->data->data, entry->data->size_bytes),
		.by = (uint8_t)p->id,
	};

	if (entry->index == t->n + 1) {
		if (t->n == t->cap) {
			t->cap = t->cap ? t->cap * 2 : 1024;
			t->row = realloc(t->row, t->cap * sizeof *t->row);
			assert(t->row);
		}
		if (w->replicas_n > 0 || w->isolated)
			is.data = blob_new(entry->data->data, entry->data->size_bytes);
		t->row[t->n++] = is;
		check_majority(w, g, entry->index, entry->term);
		return;
	}
	assert(entry->index <= t->n);
	const struct committed *was = &t->row[entry->index - 1];
	if (was->term != is.term || was->kind != is.kind || was->crc != is.crc)
		world_fail(w,
			   "group %u: node %u holds as entry %" PRIu64 " one of term %" PRIu64
			   ", node %u had committed one of term %" PRIu64,
			   g, p->id, entry->index, is.term, was->by, was->term);
}

/* Compares the entries that this node considers committed with those of all other nodes. */
static void compare_log(struct process *p, uint32_t g, uint64_t commit)
{
	struct world *w = p->world;
	uint64_t *at = &w->checks->compared[p->id][g];

	struct wal_group_state ws;
	wal_group(p->node->service.wal, g, &ws);
	/* Truncated entries were compared when they arrived; those in a snapshot, on its sender. */
	if (*at + 1 < ws.first_index) {
		*at = ws.first_index - 1;
		if (*at > w->checks->groups[g].n)
			world_fail(w,
				   "group %u: node %u has a log that begins behind %" PRIu64
				   ", which nobody knew to be committed",
				   g, p->id, *at);
	}
	while (*at < commit && !w->failure[0]) {
		struct wal_entry entries[64];
		size_t n = 0;
		uint64_t want = commit - *at < 64 ? commit - *at : 64;
		if (wal_read(p->node->service.wal, g, *at + 1, want, 1u << 20, entries, &n, NULL) <
		    0)
			return; /* a disk fault: try again later */
		if (n == 0) {
			world_fail(w,
				   "group %u: node %u knows %" PRIu64
				   " as committed but its log ends at %" PRIu64,
				   g, p->id, commit, *at);
			return;
		}
		for (size_t i = 0; i < n; i++)
			compare_one(p, g, &entries[i]);
		*at += n;
		wal_entries_unref(entries, n);
	}
}

/* Checks the state handed to the log: the vote does not change within a term, and committed entries
 * stay. */
static void check_handed_over(struct process *p, uint32_t g, const struct wal_group_state *ws)
{
	struct world *w = p->world;
	const struct group_truth *t = &w->checks->groups[g];

	if (ws->term < p->seen[g].hard_term ||
	    (ws->term == p->seen[g].hard_term && p->seen[g].vote != 0 &&
	     ws->vote != p->seen[g].vote))
		world_fail(w,
			   "group %u: node %u goes from term %" PRIu64 " and a vote for %u to term "
			   "%" PRIu64 " and a vote for %u",
			   g, p->id, p->seen[g].hard_term, p->seen[g].vote, ws->term, ws->vote);
	p->seen[g].hard_term = ws->term;
	p->seen[g].vote = ws->vote;
	if (ws->last_index >= p->seen[g].last_index)
		return;
	p->truncating = true;
	if (ws->last_index < p->seen[g].commit)
		world_fail(w,
			   "group %u: node %u cuts its log off behind %" PRIu64
			   ", and knew %" PRIu64 " to be committed",
			   g, p->id, ws->last_index, p->seen[g].commit);
	else if (t->n > 0)
		check_majority(w, g, t->n, t->row[t->n - 1].term);
}

void check_node(struct process *p)
{
	struct world *w = p->world;

	if (!p->node || p->opening)
		return;
	mending_check(p);
	if (p->replica) {
		replica_check(p);
		return;
	}
	for (uint32_t g = 0; g < w->groups_n; g++) {
		struct core_view v;
		struct wal_group_state ws;
		uint64_t applied = executor_applied(p->node->executors.of[g]);
		wal_group(p->node->service.wal, g, &ws);
		check_handed_over(p, g, &ws);
		p->seen[g].last_index = ws.last_index;
		p->seen[g].synced = ws.synced_index;
		if (!loop_ready(p->node->service.loop))
			continue;
		loop_view(p->node->service.loop, g, &v);
		if (v.term < p->seen[g].term || v.commit < p->seen[g].commit)
			world_fail(w,
				   "group %u: node %u goes back from term %" PRIu64
				   ", commit %" PRIu64 " to %" PRIu64 ", %" PRIu64,
				   g, p->id, p->seen[g].term, p->seen[g].commit, v.term, v.commit);
		if (applied > v.commit)
			world_fail(w,
				   "group %u: node %u has applied %" PRIu64
				   ", committed is %" PRIu64,
				   g, p->id, applied, v.commit);
		check_leader(p, g, &v, &ws);
		if (v.commit > w->checks->groups[g].commit)
			w->checks->groups[g].commit = v.commit;
		lease_check(w, g, w->checks->groups[g].commit);
		if (v.commit > p->seen[g].commit)
			compare_log(p, g, v.commit);
		p->seen[g].term = v.term;
		p->seen[g].commit = v.commit;
		p->seen[g].applied = applied;
	}
}

/* A node that restarts still has all committed entries that were durable on it. */
void check_opened(struct process *p)
{
	struct world *w = p->world;

	for (uint32_t g = 0; g < w->groups_n; g++) {
		struct wal_group_state ws;
		uint64_t held = p->seen[g].synced < w->checks->groups[g].n ? p->seen[g].synced
									   : w->checks->groups[g].n;
		wal_group(p->node->service.wal, g, &ws);
		/* Damage is either refused or harmless; only a node whose disk was emptied may lack
		 * entries. */
		if (ws.last_index < held && (p->lost_us == 0 || p->damaged))
			world_fail(w,
				   "group %u: node %u had entries up to %" PRIu64
				   " durably, and comes back with %" PRIu64,
				   g, p->id, held, ws.last_index);
		w->checks->compared[p->id][g] = 0;
		p->seen[g].term = p->seen[g].commit = p->seen[g].hard_term = 0;
		p->seen[g].vote = 0;
		p->seen[g].last_index = ws.last_index;
	}
	if (p->damaged) {
		p->damaged = false;
		p->lost_us = 0;
	}
	if (p->replica)
		replica_opened(p);
}

/* --- digests --- */

static const struct executor_digest *digest_at(const struct executor *s, uint64_t index)
{
	for (unsigned i = 0; i < DIGESTS_KEPT; i++)
		if (s->digests[i].index == index)
			return &s->digests[i];
	return NULL;
}

/* Counts the namespaces that are in the node's namespace list. The file of a namespace that was
 * just dropped may stay until the next one is dropped. */
static size_t known(struct world *w, const struct digest_row *rows, size_t n, uint32_t id)
{
	char name[SQL_NAMESPACE_MAX];
	size_t found = 0;

	for (size_t i = 0; i < n; i++)
		found += namespace_list_name(w->nodes[id - 1].node->service.namespace_list,
					     rows[i].ns, name, sizeof name);
	return found;
}

/* If only one node has a namespace, the other may have dropped it already. */
static void compare_digests(struct world *w, const struct mark *m, const struct executor_digest *d,
			    uint32_t id)
{
	for (size_t i = 0; i < d->rows_n; i++)
		for (size_t k = 0; k < m->rows_n; k++)
			if (d->rows[i].ns == m->rows[k].ns &&
			    strcmp(d->rows[i].hex, m->rows[k].hex) != 0)
				world_fail(w,
					   "group %u: at %" PRIu64 " namespace %" PRIu64
					   " is %s on node %u, %s on node %u",
					   m->group, m->index, d->rows[i].ns, m->rows[k].hex, m->by,
					   d->rows[i].hex, id);
	size_t n = known(w, d->rows, d->rows_n, id), had = known(w, m->rows, m->rows_n, id);
	if (w->clients_ended && n != had)
		world_fail(w, "group %u: at %" PRIu64 " node %u has %zu namespaces, node %u %zu",
			   m->group, m->index, m->by, had, id, n);
}

static void look(struct world *w, struct mark *m)
{
	for (uint32_t id = 1; id <= w->all_n && !w->failure[0]; id++) {
		struct process *p = &w->nodes[id - 1];
		if (m->told[id] || !p->node || p->opening)
			continue;
		/* A filtered replica is compared with a voter, so a voter must report first. */
		if (replica_is_filtered(p) && m->by == 0)
			continue;
		const struct executor_digest *d =
			digest_at(p->node->executors.of[m->group], m->index);
		if (!d)
			continue;
		m->told[id] = true;
		agent_counters[COUNT_DIGESTS]++;
		if (replica_is_filtered(p)) {
			replica_compare(w, p, m->group, m->rows, m->rows_n, d->rows, d->rows_n);
			continue;
		}
		if (m->by != 0) {
			compare_digests(w, m, d, id);
			continue;
		}
		m->by = id;
		m->rows_n = d->rows_n;
		m->rows = calloc(d->rows_n + 1, sizeof *m->rows);
		assert(m->rows);
		memcpy(m->rows, d->rows, d->rows_n * sizeof *m->rows);
		for (size_t i = 0; i < d->rows_n; i++)
			m->rows[i].tables = d->rows[i].tables ? strdup(d->rows[i].tables) : NULL;
	}
}

static void fire_look(struct world *w, struct event *ev)
{
	struct mark *m = ev->p;

	look(w, m);
	if (w->now_us < m->until_us) {
		ev->at_us = w->now_us + 20000;
		event_push(w, ev);
	} else {
		event_free(ev);
	}
}

static void marked(void *ctx, const struct answer *a)
{
	struct checks *c = world->checks;
	struct rd r = rd_of(a->body);

	if (a->status != 0 || c->marks_n == MARKS_MAX)
		return;
	struct mark *m = &c->marks[c->marks_n++];
	*m = (struct mark){.group = (uint32_t)(uintptr_t)ctx,
			   .index = rd_varint(&r),
			   .until_us = world->now_us + MARK_US};
	struct event *ev = event_new(world, fire_look, 1000);
	ev->p = m;
	event_push(world, ev);
}

void check_mark(struct world *w, uint32_t group, uint32_t node)
{
	struct buf body;

	buf_init(&body, 64);
	wire_varint(&body, group);
	rpc_ask(w, node, RPC_BARRIER, &body, 2000, marked, (void *)(uintptr_t)group);
	buf_done(&body);
}

bool check_all_compared(struct world *w, uint64_t since_us)
{
	for (uint32_t g = 0; g < w->groups_n; g++) {
		bool all = false;
		for (unsigned i = 0; i < w->checks->marks_n && !all; i++) {
			const struct mark *m = &w->checks->marks[i];
			if (m->group != g || m->until_us < since_us + MARK_US)
				continue;
			all = true;
			for (uint32_t id = 1; id <= w->all_n; id++)
				all &= m->told[id];
		}
		if (!all)
			return false;
	}
	return true;
}
