/* What must hold while databases are damaged (agent_damage.c), besides all other checks:
 *
 *   - Nothing but damage looks like damage. So a crash does not, and a repair hides no bug.
 *   - A node that knows of damage gives no snapshot of that group, and serves no read of that
 *     namespace unless it leads.
 *   - In the end every page of every copy is intact, with no operator. Only a node that cannot run
 *     because group 0's files or a group.db are damaged is emptied.
 */
#include "tests/sim/agent_world.h"

#include "agent/repair/repair.h"
#include "agent/store/namespace/damage.h"
#include "agent/store/repair/file_scrub.h"
#include "agent/store/sqlite/layer.h"
#include "common/proto/snapshot_wire.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

static struct store *store_of(const struct process *p, uint32_t group)
{
	return executor_store(p->node->executors.of[group]);
}

static void observe(void *ctx, const struct layer_damage *d)
{
	struct process *p = world->at_work;

	(void)ctx;
	world_trace(world, "node %u: finds damage in %s: %s", p->id, d->path, d->error->text);
	/* faults_rot_copy() damages those. */
	if (!p->harm.groups && !(world->spoils && strstr(d->path, "/snapshots/")))
		world_fail(world, "node %u reports damage in an intact file: %s: %s", p->id,
			   d->path, d->error->text);
	if (!p->opening)
		node_note_damage(p->node, d);
}

void mending_observe(void)
{
	layer_observe(VFS_FAULTY_NAME, observe, NULL);
}

/* Returns a number that changes with the set of damaged copies. */
static uint64_t check_findings(struct process *p, uint32_t group)
{
	struct store *s = store_of(p, group);
	uint64_t sum = 0;

	for (struct copy_status c = {0}; store_is_damaged(s) && store_next_copy(s, &c);) {
		if (!c.damage.kind)
			continue;
		sum = sum * 1000003 + c.ns;
		/* A checksum finds this damage before it has any effect on rows. */
		if (!(p->harm.groups >> group & 1) || c.damage.kind == DAMAGE_DIFFERS ||
		    c.damage.kind == DAMAGE_MISMATCH)
			world_fail(p->world,
				   "node %u has a finding of kind %d in namespace %" PRIu64
				   " that no fault explains: %s",
				   p->id, (int)c.damage.kind, c.ns, c.damage.text);
	}
	return sum;
}

void mending_check(struct process *p)
{
	for (uint32_t g = 0; g < p->world->groups_n; g++) {
		uint64_t findings = check_findings(p, g);
		uint64_t state = findings ? 2 * findings + (!p->replica && faults_leads(p, g)) : 0;
		agent_counters[COUNT_DAMAGE_FOUND] += state && !p->harm.state[g];
		p->harm.changes += state != p->harm.state[g];
		p->harm.state[g] = state;
		/* Snapshots that were made earlier go with the next step of the repair. */
		if (!findings || !repair_waits(p->node->repair))
			p->harm.isolated[g] = findings != 0;
	}
}

void mending_check_snapshot(struct process *p, struct slice sent)
{
	struct snapshot_answer a;
	struct err e;

	if (snapshot_answer_get(&a, sent, &e) == 0 &&
	    (a.kind == SNAPSHOT_MANIFEST || a.kind == SNAPSHOT_CHUNK) &&
	    p->harm.isolated[a.kind == SNAPSHOT_CHUNK ? a.chunk.group : a.group])
		world_fail(p->world, "node %u gives a snapshot of a damaged group", p->id);
}

uint64_t mending_forbids(struct process *p, struct slice request)
{
	struct namespace_list_row row;
	struct sql_request q;
	struct copy_status c;

	if (!p->harm.groups || !sql_request_decode(request, &q) || q.mode != SQL_READ ||
	    q.step != SQL_STEP_NONE ||
	    !namespace_list_find(p->node->service.namespace_list, q.namespace, &row) ||
	    !store_copy_status(store_of(p, row.group), row.id, &c) || !c.damage.kind ||
	    (!p->replica && faults_leads(p, row.group)))
		return 0;
	agent_counters[COUNT_DAMAGE_ASKED]++;
	return p->harm.changes;
}

void mending_check_response(struct process *p, uint64_t forbidden, struct slice response)
{
	struct sql_answer a;

	if (forbidden && forbidden == p->harm.changes && sql_answer_decode(response, &a) &&
	    a.status == 0)
		world_fail(p->world, "node %u serves a read from a damaged copy", p->id);
}

/* --- reading every page --- */

static void do_scrub(struct process *p, void *intact)
{
	struct file_scrub f;
	uint64_t bytes = 0;
	struct err e;

	for (uint32_t g = 0; g < p->world->groups_n; g++) {
		for (struct copy_status c = {0}; store_next_copy(store_of(p, g), &c);) {
			int rc = file_scrub_begin(&f, store_of(p, g), c.ns, &e);
			if (rc == 0)
				while ((rc = file_scrub_step(&f, 32u << 10, &bytes, &e)) == 1)
					;
			file_scrub_end(&f);
			if (rc)
				store_note_error(store_of(p, g), c.ns, &e);
			if (!rc && !c.damage.kind)
				continue;
			*(bool *)intact = false;
			world_trace(p->world, "node %u: namespace %" PRIu64 " is not intact: %s",
				    p->id, c.ns, rc ? e.text : c.damage.text);
		}
	}
}

bool mending_scrub(struct process *p)
{
	bool intact = true;

	if (!p->node || p->opening || p->retiring || process_paused(p) ||
	    !process_enter(p, do_scrub, &intact))
		return false;
	p->spent_us = 0;
	mending_check(p);
	process_schedule(p);
	return intact;
}
