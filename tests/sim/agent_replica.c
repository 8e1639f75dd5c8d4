/* Read replicas in simulated clusters: how many there are, what they follow, and their invariants.
 *
 *   - A replica's log holds only committed entries, each the same as the voters have at that index
 *     and term. A filter reduces an entry as agent/stream/filter.h describes, or to nothing.
 *   - A replica's applied index never decreases while it runs.
 *   - A source sends no batch to a subscription whose credit is used up, as counted here from the
 *     frames that reach the source. So at most the credit and one batch are in transit.
 *   - In the end a replica has everything, and its digests equal the voters'.
 *
 * What clients read from replicas is checked together with all their other reads.
 */
#include "tests/sim/agent_world.h"

#include "agent/raft/raft.h"
#include "agent/executor/executor_state.h"
#include "agent/stream/filter.h"
#include "common/crc32c.h"
#include "common/proto/record.h"

#include <assert.h>
#include <inttypes.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define SUBSCRIPTIONS 16 /* per group and link: only the newest are tracked */

/* --- credit --- */

struct stream_account {
	struct world *w;
	struct {
		uint64_t epoch, used, credit;
	} row[GROUPS_MAX][SUBSCRIPTIONS];
	unsigned next[GROUPS_MAX];
};

struct stream_account *account_new(struct world *w)
{
	struct stream_account *a = calloc(1, sizeof *a);

	assert(a);
	a->w = w;
	return a;
}

void account_free(struct stream_account *a)
{
	free(a);
}

/* A frame has reached the source. */
void account_delivered(struct stream_account *a, uint8_t type, struct slice body)
{
	struct stream_subscribe *s;
	struct stream_grant g;

	if (type == STREAM_SUBSCRIBE) {
		s = calloc(1, sizeof *s);
		assert(s);
		if (stream_get_subscribe(s, body, NULL) == 0 && s->group < GROUPS_MAX) {
			unsigned at = a->next[s->group]++ % SUBSCRIPTIONS;
			a->row[s->group][at].epoch = s->epoch;
			a->row[s->group][at].used = 0;
			a->row[s->group][at].credit = s->credit;
		}
		free(s);
	} else if (type == STREAM_GRANT && stream_get_grant(&g, body, NULL) == 0) {
		for (unsigned i = 0; i < SUBSCRIPTIONS; i++)
			if (a->row[g.group][i].epoch == g.epoch &&
			    a->row[g.group][i].credit < g.credit)
				a->row[g.group][i].credit = g.credit;
	}
}

/* The source sends a frame. */
void account_sent(struct stream_account *a, uint8_t type, struct slice body)
{
	struct stream_batch b;
	struct err e;

	if (type != STREAM_BATCH)
		return;
	if (stream_get_batch(&b, body, &e) < 0) {
		world_fail(a->w, "a source sends a batch that does not decode: %s", e.text);
		return;
	}
	agent_counters[COUNT_STREAMED] += b.count;
	for (unsigned i = 0; i < SUBSCRIPTIONS && b.count > 0; i++) {
		if (a->row[b.group][i].epoch != b.epoch)
			continue;
		if (a->row[b.group][i].used >= a->row[b.group][i].credit)
			world_fail(a->w,
				   "group %u: a batch of %" PRIu64 " entries is sent beyond the "
				   "credit of %" PRIu64,
				   b.group, b.count, a->row[b.group][i].credit);
		a->row[b.group][i].used += stream_cost(b.raw_size, b.count);
	}
}

/* --- configuration --- */

bool replica_is_filtered(const struct process *p)
{
	return p->replica && (strcmp(p->conf.replica_namespaces, "*") != 0 ||
			      strcmp(p->conf.replica_tables, "*") != 0);
}

void replica_configure(struct process *p)
{
	struct world *w = p->world;
	struct agent_conf *c = &p->conf;

	if (!p->replica)
		return;
	/* The source is any node, one of a preference list, or preferably the other replica. That
	 * one refuses if it holds less than is requested. */
	if (w->replicas_n > 1 && p->id == w->all_n && world_chance(w, 500))
		snprintf(c->replica_source, sizeof c->replica_source, "%u,1,2,3", p->id - 1);
	else if (world_chance(w, 500))
		snprintf(c->replica_source, sizeof c->replica_source, "2,3,1");
	if (world_chance(w, 300))
		snprintf(c->replica_namespaces, sizeof c->replica_namespaces,
			 "main,lists,bank,extra1");
	if (world_chance(w, 400))
		snprintf(c->replica_tables, sizeof c->replica_tables, "reg,App,accounts,t1,t2");
	c->replica_compress = world_chance(w, 500);
	p->stream_credit = world_chance(w, 500) ? 0 : world_between(w, 100, 5000);
}

/* --- contents of the log --- */

/* May a replica hold this entry, given what the voters committed there? */
static bool may_be(struct process *p, uint32_t g, const struct wal_entry *is,
		   const struct committed *was)
{
	struct slice whole = blob_slice(was->data), has = blob_slice(is->data);
	struct record_head head;
	enum filter_outcome outcome = FILTER_WHOLE;
	struct stream_names names;
	char name[SQL_NAMESPACE_MAX];
	struct err e;

	if (is->term != was->term || is->kind != was->kind)
		return false;
	if (slice_eq(has, whole) && !replica_is_filtered(p))
		return true;
	if (g == 0 || was->kind != RAFT_ENTRY_DATA || whole.n == 0 ||
	    !record_head_decode(whole, &head) || head.form != RECORD_FORM_BATCH)
		return slice_eq(has, whole);
	/* A dropped namespace has no name any more. */
	bool known = namespace_list_name(p->node->service.namespace_list, head.namespace, name,
					 sizeof name);
	if (stream_names_parse(&names, p->conf.replica_namespaces, &e) < 0)
		return false;
	if (has.n == 0 && (!known || !stream_names_have(&names, slice_str(name))))
		return true;
	bool gone = has.n == 0 && names.n > 0 && head.namespace < NAMESPACES_MAX;
	if (known && !stream_names_have(&names, slice_str(name)))
		return false;
	if (stream_names_parse(&names, p->conf.replica_tables, &e) < 0)
		return false;
	struct buf part;
	buf_init(&part, 4u << 20);
	if (names.n > 0 && filter_tables(&names, whole, &part, &outcome, &e) < 0)
		outcome = FILTER_SNAPSHOT;
	bool ok = outcome == FILTER_NOTHING ? has.n == 0
		  : outcome == FILTER_PART  ? slice_eq(has, buf_slice(&part))
		  : outcome == FILTER_WHOLE ? slice_eq(has, whole)
					    : false;
	buf_done(&part);
	/* The source may already know that the namespace was dropped; this is verified at the
	 * end. */
	if (!ok && gone)
		p->world->said_gone[head.namespace] = true;
	return ok || gone;
}

static void compare_entries(struct process *p, uint32_t g, const struct wal_entry *entries,
			    size_t n)
{
	for (size_t i = 0; i < n; i++) {
		const struct committed *was = check_truth(p->world, g, entries[i].index);
		if (!was)
			world_fail(p->world,
				   "group %u: replica %u holds entry %" PRIu64
				   ", which nobody knew to be committed",
				   g, p->id, entries[i].index);
		else if (!may_be(p, g, &entries[i], was))
			world_fail(p->world,
				   "group %u: replica %u holds as entry %" PRIu64
				   " one of term %" PRIu64 " and %u bytes, where term %" PRIu64
				   " and %u bytes were committed",
				   g, p->id, entries[i].index, entries[i].term,
				   entries[i].data->size_bytes, was->term, was->data->size_bytes);
	}
}

static void compare_log(struct process *p, uint32_t g, const struct wal_group_state *ws)
{
	uint64_t *at = &p->seen[g].compared;

	/* Entries that are in a snapshot are checked by digests. */
	if (*at + 1 < ws->first_index)
		*at = ws->first_index - 1;
	if (*at > check_committed(p->world, g))
		world_fail(p->world,
			   "group %u: the log of replica %u begins behind %" PRIu64
			   ", which nobody knew to be committed",
			   g, p->id, *at);
	while (*at < ws->last_index && !p->world->failure[0]) {
		struct wal_entry entries[64];
		size_t n = 0;
		uint64_t want = ws->last_index - *at < 64 ? ws->last_index - *at : 64;
		if (wal_read(p->node->service.wal, g, *at + 1, want, 1u << 20, entries, &n, NULL) <
		    0)
			return; /* a disk fault: try again later */
		if (n == 0)
			return;
		compare_entries(p, g, entries, n);
		*at += n;
		wal_entries_unref(entries, n);
	}
}

void replica_check(struct process *p)
{
	struct world *w = p->world;

	for (uint32_t g = 0; g < w->groups_n && !w->failure[0]; g++) {
		struct wal_group_state ws;
		uint64_t applied = executor_applied(p->node->executors.of[g]);
		wal_group(p->node->service.wal, g, &ws);
		if (ws.last_index < p->seen[g].last_index)
			world_fail(w,
				   "group %u: the log of replica %u goes back from %" PRIu64
				   " to %" PRIu64,
				   g, p->id, p->seen[g].last_index, ws.last_index);
		if (applied < p->seen[g].applied)
			world_fail(w,
				   "group %u: replica %u goes back from seq %" PRIu64
				   " to %" PRIu64,
				   g, p->id, p->seen[g].applied, applied);
		if (applied > check_committed(w, g))
			world_fail(w,
				   "group %u: replica %u has applied %" PRIu64
				   ", committed is %" PRIu64,
				   g, p->id, applied, check_committed(w, g));
		p->seen[g].last_index = ws.last_index;
		p->seen[g].synced = ws.synced_index;
		p->seen[g].applied = applied;
		compare_log(p, g, &ws);
	}
}

void replica_opened(struct process *p)
{
	for (uint32_t g = 0; g < p->world->groups_n; g++)
		p->seen[g].applied = p->seen[g].compared = 0;
	p->lost_us = 0;
}

void replicas_judge(struct world *w)
{
	for (uint64_t ns = 1; ns < NAMESPACES_MAX && !w->failure[0]; ns++)
		if (w->said_gone[ns] &&
		    !namespace_list_dropped(w->nodes[0].node->service.namespace_list, ns))
			world_fail(w,
				   "a source left entries of namespace %" PRIu64
				   " out as if it were dropped",
				   ns);
}

bool replicas_caught_up(struct world *w)
{
	for (unsigned i = w->nodes_n; i < w->all_n; i++) {
		struct process *p = &w->nodes[i];
		if (!p->node || p->opening || p->retiring)
			return false;
		for (uint32_t g = 0; g < w->groups_n; g++)
			if (executor_applied(p->node->executors.of[g]) < check_committed(w, g))
				return false;
	}
	return true;
}

/* --- digests --- */

static void compare_tables(struct world *w, const struct process *p, uint64_t ns,
			   const char *theirs, const char *its)
{
	struct stream_names names;
	json_t *all = theirs ? json_loads(theirs, 0, NULL) : NULL;
	json_t *some = its ? json_loads(its, 0, NULL) : NULL, *hex, *other;
	const char *table;
	struct err e;

	if (stream_names_parse(&names, p->conf.replica_tables, &e) < 0)
		world_fail(w, "replica %u: %s", p->id, e.text);
	json_object_foreach(some, table, hex)
	{
		other = json_object_get(all, table);
		if (!filter_has_table(&names, slice_str(table)))
			world_fail(w, "replica %u holds table %s, which its filter leaves out",
				   p->id, table);
		else if (!other)
			world_fail(w, "replica %u holds table %s, which is not there", p->id,
				   table);
		else if (!json_equal(hex, other))
			world_fail(w, "namespace %" PRIu64 ": table %s is %s on replica %u, not %s",
				   ns, table, json_string_value(hex), p->id,
				   json_string_value(other));
	}
	json_object_foreach(all, table, hex)
	{
		if (some && filter_has_table(&names, slice_str(table)) &&
		    !json_object_get(some, table))
			world_fail(w, "namespace %" PRIu64 ": replica %u lacks table %s", ns, p->id,
				   table);
	}
	json_decref(all);
	json_decref(some);
}

void replica_compare(struct world *w, struct process *p, uint32_t group,
		     const struct digest_row *theirs, size_t theirs_n, const struct digest_row *its,
		     size_t its_n)
{
	bool whole = group == 0 || strcmp(p->conf.replica_tables, "*") == 0;

	for (size_t i = 0; i < its_n; i++) {
		for (size_t k = 0; k < theirs_n; k++) {
			if (its[i].ns != theirs[k].ns)
				continue;
			if (!whole)
				compare_tables(w, p, its[i].ns, theirs[k].tables, its[i].tables);
			else if (strcmp(its[i].hex, theirs[k].hex) != 0)
				world_fail(w, "namespace %" PRIu64 " is %s on replica %u, not %s",
					   its[i].ns, its[i].hex, p->id, theirs[k].hex);
		}
	}
}
