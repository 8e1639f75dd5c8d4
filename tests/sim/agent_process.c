/* The life of a simulated node: it is started, stepped, paused, stopped, killed, loses its power or
 * its data. */
#include "agent/base/fatal.h"
#include "agent/consensus/fitness_watch.h"
#include "agent/request/base/service.h"
#include "agent/request/forward.h"
#include "common/clock.h"
#include "common/log.h"
#include "tests/sim/agent_world.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define DATA "d"
#define HAND_OVER_US 1000000
#define EXITS_MAX 3 /* of a node with a damaged group 0, before its disk is emptied */

static const char *const effect_names[EFFECTS] = {
	"anything",   "log append", "log sync", "log files", "apply",	   "checkpoint", "marker",
	"vote",	      "append",	    "ack",	"reply",     "truncation", "roll",	 "drop",
	"marks sync", "snapshot",   "install",	"stream",    "place",
};

uint64_t process_mono_us(const struct process *p)
{
	uint64_t now_us = p->world->now_us;
	uint64_t passed_us = now_us > p->true_base_us ? now_us - p->true_base_us : 0;

	return p->mono_base_us + passed_us * p->rate / 1024 + p->spent_us;
}

uint64_t process_true_us(const struct process *p, uint64_t mono_us)
{
	if (mono_us <= p->mono_base_us)
		return p->true_base_us;
	uint64_t ahead = mono_us - p->mono_base_us;
	/* This is later than the end of any run. */
	if (ahead > UINT64_MAX / 2048)
		return NEVER;
	return p->true_base_us + (ahead * 1024 + p->rate - 1) / p->rate;
}

void process_set_rate(struct process *p, uint64_t rate)
{
	p->spent_us = 0;
	p->mono_base_us = process_mono_us(p);
	p->true_base_us = p->world->now_us;
	p->rate = rate;
}

bool process_paused(const struct process *p)
{
	return p->world->now_us < p->paused_until_us;
}

struct memory *process_leave(void)
{
	return memory_enter(NULL);
}

void process_back(struct memory *before)
{
	memory_enter(before);
}

static void came_down(struct process *p)
{
	p->spent_us = 0;
	p->node = NULL;
	p->writer = NULL;
	p->opening = p->retiring = p->log_kicked = p->log_busy = p->prepare_busy = false;
	p->prepare_full = p->armed = p->truncating = false;
	p->paused_until_us = 0;
	memset(p->harm.isolated, 0, sizeof p->harm.isolated);
	for (unsigned i = 0; i < STEP_PARTS_MAX; i++)
		p->parts[i] = (struct part){.at_us = NEVER};
	memory_drop(&p->memory);
	disk_close_all(p);
	vfs_process_end(&p->vfs);
	net_process_died(p);
	rpc_process_died(p);
}

static void fire_start(struct world *w, struct event *ev)
{
	struct process *p = &w->nodes[ev->node - 1];

	if (!p->node && p->incarnation == ev->incarnation && !p->held)
		process_start(p);
	event_free(ev);
}

static void restart_in(struct process *p, uint64_t us)
{
	struct event *ev = event_new(p->world, fire_start, us);

	ev->node = p->id;
	ev->incarnation = p->incarnation;
	event_push(p->world, ev);
}

void process_crash(struct process *p, enum crash_kind kind)
{
	struct world *w = p->world;

	world_trace(w, "node %u: %s", p->id, kind == CRASH_POWER ? "the power goes" : "killed");
	agent_counters[kind == CRASH_POWER ? COUNT_POWER_CUTS : COUNT_KILLS]++;
	world_note(w, p->id, 1000 + (unsigned)kind);
	came_down(p);
	if (kind == CRASH_POWER)
		faulty_crash(p->faulty);
	restart_in(p, world_between(w, 10000, 3000000));
}

bool process_enter(struct process *p, void (*what)(struct process *p, void *arg), void *arg)
{
	struct world *w = p->world;
	volatile bool ok = false;

	assert(!w->at_work);
	w->at_work = p;
	p->spent_us = 0;
	p->crashed = false;
	p->fatal = 0;
	vfs_faulty_select(&p->vfs);
	memory_enter(&p->memory);
	if (_setjmp(p->out) == 0) {
		what(p, arg);
		ok = true;
	}
	memory_enter(NULL);
	vfs_faulty_select(NULL);
	w->at_work = NULL;
	if (ok) {
		lease_check_reads(p);
		return true;
	}
	if (p->crashed)
		process_crash(p, p->armed_kind);
	else if (!w->failure[0])
		process_crash(p, CRASH_KILL);
	else
		came_down(p);
	if (p->fatal == ERR_CORRUPT && p->harm.vital && ++p->harm.exits >= EXITS_MAX)
		process_wipe(p);
	return false;
}

/* Replaces agent/base/fatal.c: the process ends. */
void agent_fatal(const char *part, const struct err *e)
{
	struct process *p = world->at_work;

	assert(p);
	memory_enter(NULL);
	world_trace(world, "node %u: %s ends the process: %s", p->id, part, e->text);
	world_note(world, p->id, (uint64_t)-e->code);
	if (e->code == ERR_CORRUPT && !p->damaged && !p->harm.vital)
		world_fail(world, "node %u ended with undamaged files: %s", p->id, e->text);
	agent_counters[COUNT_ROT_READ] += e->code == ERR_CORRUPT;
	p->fatal = e->code;
	_longjmp(p->out, 1);
}

void __assert_fail(const char *assertion, const char *file, unsigned line, const char *function)
{
	struct memory *before = memory_enter(NULL);

	(void)before;
	if (!world || !world->at_work) {
		fprintf(stderr, "%s:%u: %s: %s\n", file, line, function, assertion);
		abort();
	}
	world_fail(world, "node %u: %s:%u: %s: %s", world->at_work->id, file, line, function,
		   assertion);
	_longjmp(world->at_work->out, 1);
}

bool process_dies(struct process *p, enum effect effect, bool after)
{
	if (!p->armed || (p->armed_effect != EFFECT_ANY && p->armed_effect != effect) ||
	    p->armed_after != after || p->armed_count-- > 0)
		return false;
	p->armed = false;
	p->crashed = true;
	world_trace(p->world, "node %u: dies %s %s", p->id, after ? "after" : "before",
		    effect_names[effect]);
	return true;
}

void process_die(struct process *p)
{
	_longjmp(p->out, 1);
}

void process_effect(struct process *p, enum effect effect, bool after)
{
	if (process_dies(p, effect, after))
		process_die(p);
}

/* --- steps --- */

struct stepping {
	unsigned part;
	unsigned choice;
	uint64_t wake_us;
};

static void do_step(struct process *p, void *arg)
{
	struct stepping *s = arg;

	/* In place of the disk monitor. The slowest processes count as hung. */
	if (p->world->now_us >= p->disk_sample_us) {
		p->disk_sample_us = p->world->now_us + FITNESS_SAMPLE_MS * 1000;
		loop_disk_waited(p->node->service.loop, p->slow >= 5 ? FITNESS_HUNG_MS : 0);
	}
	s->wake_us = step_run(p->node, s->part, s->choice);
}

static void fire_part(struct world *w, struct event *ev);

static void schedule_part(struct process *p, unsigned i, uint64_t at_us)
{
	struct part *part = &p->parts[i];

	if (at_us < part->busy_us)
		at_us = part->busy_us;
	if (at_us >= part->at_us)
		return;
	part->at_us = at_us;
	struct event *ev = event_new(p->world, fire_part, 0);
	ev->at_us = at_us;
	ev->node = p->id;
	ev->incarnation = p->incarnation;
	ev->a = i;
	event_push(p->world, ev);
}

static bool is_digest(const struct process *p, unsigned i)
{
	return i >= step_parts(p->node) - p->world->groups_n;
}

/* Digests may be slow: they then hold read transactions open during checkpoints. */
static uint64_t part_delay(struct process *p, unsigned i)
{
	struct world *w = p->world;

	if (i == 0 && p->late && world_chance(w, 50))
		return world_delay(w, 5000);
	return world_delay(w, is_digest(p, i) && !w->calm && world_chance(w, 300) ? 1000000 : 15);
}

void process_hurry(struct process *p)
{
	for (unsigned i = 0; p->node && !p->opening && i < step_parts(p->node); i++)
		if (is_digest(p, i))
			p->parts[i].at_us = NEVER;
	process_schedule(p);
}

void process_schedule(struct process *p)
{
	struct world *w = p->world;

	if (!p->node || p->opening)
		return;
	for (unsigned i = 0; i < step_parts(p->node); i++)
		if (p->parts[i].at_us > w->now_us + (is_digest(p, i) ? NEVER / 2 : 1000) &&
		    step_waits(p->node, i))
			schedule_part(p, i, w->now_us + (part_delay(p, i) << p->slow));
	writer_schedule(p);
}

static void fire_part(struct world *w, struct event *ev)
{
	struct process *p = &w->nodes[ev->node - 1];
	struct part *part = &p->parts[ev->a];
	struct stepping s = {.part = (unsigned)ev->a};

	if (!p->node || p->incarnation != ev->incarnation || part->at_us != ev->at_us) {
		event_free(ev);
		return;
	}
	part->at_us = NEVER;
	if (process_paused(p)) {
		schedule_part(p, s.part, p->paused_until_us + world_random(w, 1000));
		event_free(ev);
		return;
	}
	event_free(ev);
	s.choice = (unsigned)world_random(w, 4);
	if (w->trace) {
		char name[32];
		world_trace(w, "node %u: %s", p->id,
			    step_part_name(p->node, s.part, name, sizeof name));
	}
	world_note(w, p->id, s.part);
	if (!process_enter(p, do_step, &s))
		return;
	part->busy_us = w->now_us + p->spent_us;
	p->spent_us = 0;
	if (s.wake_us != NEVER) {
		uint64_t at = process_true_us(p, s.wake_us);
		uint64_t soonest = w->now_us + 1 + world_random(w, 20);
		schedule_part(p, s.part, at < soonest ? soonest : at);
	}
	check_node(p);
	process_schedule(p);
}

/* --- start and end --- */

struct opening {
	int rc;
	struct err e;
};

static uint64_t env_random(void *ctx)
{
	struct process *p = ctx;

	return sim_prng_next(&p->world->prng);
}

/* In some worlds a statement sometimes takes long, so that its write continues beside others. */
static bool env_late(void *ctx)
{
	struct process *p = ctx;

	return p->world->seed % 8 == 1 && world_chance(p->world, 50);
}

static uint64_t env_wall_us(void *ctx)
{
	(void)ctx;
	return clock_wall_us();
}

static void env_sleep(void *ctx, uint64_t us)
{
	struct process *p = ctx;

	p->spent_us += us;
}

static void do_open(struct process *p, void *arg)
{
	struct opening *o = arg;
	struct environment env = {
		.disk = &p->disk,
		.vfs = VFS_FAULTY_NAME,
		.random = env_random,
		.random_ctx = p,
		.late = env_late,
		.late_ctx = p,
		.checkpoint_ms = 2000,
		.checkpoint_restart_bytes = 256u << 10,
		.snapshot_chunk_bytes = p->chunk_bytes,
		.stream_credit_bytes = p->stream_credit,
		/* A cluster normally has all features that upgrades have enabled, in some worlds
		 * none yet. */
		.features = p->world->seed % 4 ? VERSION_FEATURES : 0,
	};

	o->rc = node_open(&p->node, &p->conf, &env, &o->e);
	if (o->rc == 0)
		step_begin(p->node);
	if (o->rc == 0)
		o->rc = forward_start(&p->node->service, &o->e);
}

static void refused(struct process *p, const struct opening *o)
{
	struct world *w = p->world;

	world_trace(w, "node %u does not start: %s: %s", p->id, err_name(o->rc), o->e.text);
	world_note(w, p->id, (uint64_t)-o->rc);
	came_down(p);
	if (o->rc == ERR_CORRUPT) {
		if (!p->damaged && !p->harm.vital)
			world_fail(w, "node %u refuses undamaged files: %s", p->id, o->e.text);
		agent_counters[COUNT_REFUSALS]++;
		p->refused = true;
		process_wipe(p);
	} else if (o->rc == ERR_DISK_FULL || o->rc == ERR_IO) {
		/* An operator repairs the disk. */
		faulty_heal(p->faulty);
		disk_set_room(p, 0);
	} else {
		world_fail(w, "node %u does not start: %s: %s", p->id, err_name(o->rc), o->e.text);
	}
	restart_in(p, world_between(w, 100000, 2000000));
}

void process_start(struct process *p)
{
	struct world *w = p->world;
	struct opening o = {0};

	assert(!p->node);
	p->incarnation++;
	p->opening = true;
	p->held = false;
	world_trace(w, "node %u: starts", p->id);
	world_note(w, p->id, 2000);
	faults_at_start(p);
	if (!process_enter(p, do_open, &o))
		return;
	p->spent_us = 0;
	if (o.rc < 0) {
		refused(p, &o);
		return;
	}
	p->opening = false;
	for (unsigned i = 0; i < step_parts(p->node); i++) {
		p->parts[i] = (struct part){.at_us = NEVER};
		schedule_part(p, i, w->now_us + world_between(w, 1, 2000));
	}
	check_opened(p);
	check_node(p);
	process_schedule(p);
}

static void do_retire(struct process *p, void *arg)
{
	(void)arg;
	node_retire(p->node);
}

static void do_end(struct process *p, void *arg)
{
	(void)arg;
	node_end(p->node);
}

static void fire_retiring(struct world *w, struct event *ev)
{
	struct process *p = &w->nodes[ev->node - 1];

	if (!p->node || p->incarnation != ev->incarnation) {
		event_free(ev);
		return;
	}
	if (process_paused(p) || (node_leads(p->node) && w->now_us < p->retire_until_us)) {
		if (++ev->a % 20 == 0 && !process_paused(p) && !process_enter(p, do_retire, NULL)) {
			event_free(ev);
			return;
		}
		process_schedule(p);
		ev->at_us = w->now_us + 10000;
		event_push(w, ev);
		return;
	}
	event_free(ev);
	if (!process_enter(p, do_end, NULL))
		return;
	world_trace(w, "node %u: stopped in order", p->id);
	check_node(p);
	came_down(p);
	restart_in(p, world_between(w, 10000, 2000000));
}

void process_stop(struct process *p)
{
	struct world *w = p->world;

	if (!p->node || p->retiring)
		return;
	agent_counters[COUNT_STOPS]++;
	world_trace(w, "node %u: is told to stop", p->id);
	if (!process_enter(p, do_retire, NULL))
		return;
	p->retiring = true;
	p->retire_until_us = w->now_us + HAND_OVER_US;
	process_schedule(p);
	struct event *ev = event_new(w, fire_retiring, 10000);
	ev->node = p->id;
	ev->incarnation = p->incarnation;
	event_push(w, ev);
}

void process_wipe(struct process *p)
{
	assert(!p->node);
	world_trace(p->world, "node %u: its data directory is emptied", p->id);
	agent_counters[COUNT_WIPES]++;
	faulty_free(p->faulty);
	disk_init(p);
	p->damaged = p->refused = false;
	p->wipes++;
	p->lost_us = p->world->now_us;
	memset(p->seen, 0, sizeof p->seen);
	memset(&p->harm, 0, sizeof p->harm);
	net_forget(p);
}

static void make_conf(struct process *p)
{
	struct world *w = p->world;
	struct agent_conf *c = &p->conf;

	agent_conf_defaults(c);
	c->id = p->id;
	c->shards = w->groups_n - 1;
	snprintf(c->name, sizeof c->name, "n%u", p->id);
	snprintf(c->data, sizeof c->data, DATA);
	snprintf(c->peer, sizeof c->peer, "127.0.0.1:%u", 7000 + p->id);
	snprintf(c->rpc, sizeof c->rpc, "127.0.0.1:%u", 8000 + p->id);
	c->heartbeat_ms = 50;
	c->election_ms = 300;
	c->inflight_messages = 8;
	c->append_bytes = 16u << 10;
	c->segment_bytes = 64u << 10;
	c->tail_bytes = 8u << 10;
	/* Ranges from a log that is hardly ever truncated to one that keeps almost nothing. */
	c->wal_keep_entries =
		world_chance(w, 200) ? 100000 : world_between(w, 5, w->spoils ? 60 : 400);
	c->wal_keep_bytes = world_between(w, 3, 12) * c->segment_bytes;
	if (w->spread == SPREAD_ALL_BUT_ONE) {
		c->wal_keep_entries = 100000;
		c->wal_keep_bytes = 1000 * c->segment_bytes;
	}
	c->cache_kib = 256;
	c->reader_cache_kib = 64;
	c->readers = 2;
	c->flush_ms = 200;
	c->flush_rows = 200;
	c->batch_requests = 16;
	c->batches_inflight = 4;
	c->statements = 32;
	c->sessions = 1000;
	c->request_ms = 3000;
	c->queued_requests = 64;
	c->silence_ms = 1500;
	/* Small values, so that vanished clients are detected and all limits are reached. */
	if (w->tellers || w->isolated) {
		c->transactions = w->tellers ? 3 : 16;
		c->transaction_idle_ms = 1500;
		c->transaction_total_ms = 4000;
		c->transaction_rows = w->seed % 4 ? 1000000 : 6;
		c->lock_wait_ms = 200;
	}
	if (w->placer) {
		c->balance_settle_ms = 200;
		c->balance_hold_s = 1;
	}
	c->peers_n = w->all_n;
	for (uint32_t i = 0; i < w->all_n; i++) {
		struct conf_node *n = &c->peers[i];
		n->id = i + 1;
		n->role = i < w->nodes_n ? CONF_VOTER : CONF_REPLICA;
		n->key[0] = (uint8_t)n->id;
		snprintf(n->name, sizeof n->name, "n%u", n->id);
		snprintf(n->peer, sizeof n->peer, "127.0.0.1:%u", 7000 + n->id);
		snprintf(n->rpc, sizeof n->rpc, "127.0.0.1:%u", 8000 + n->id);
	}
}

void process_init(struct process *p, struct world *w, uint32_t id)
{
	struct disk_file *f = NULL;

	p->world = w;
	p->id = id;
	p->rate = 1024;
	buf_init(&p->announcement, 4096);
	p->mono_base_us = world_between(w, 1000000, 1000000000);
	p->replica = id > w->nodes_n;
	p->late = world_chance(w, 500);
	p->chunk_bytes = world_between(w, 600, 3000);
	make_conf(p);
	if (w->leases)
		lease_draw(p);
	replica_configure(p);
	disk_init(p);
	p->vfs = (struct vfs_process){.disk = &p->disk,
				      .identity = disk_identity,
				      .random = env_random,
				      .wall_us = env_wall_us,
				      .sleep_us = env_sleep,
				      .ctx = p};
	for (unsigned i = 0; i < STEP_PARTS_MAX; i++)
		p->parts[i].at_us = NEVER;
	if (p->replica)
		return;
	/* Creates the file that `drover init` gives a founding member. */
	const struct disk *d = faulty_disk(p->faulty);
	int rc = d->open(d->ctx, DATA "/founding", DISK_CREATE, &f, NULL);
	assert(rc == 0);
	d->close(f);
	rc = d->sync_dir(d->ctx, DATA, NULL);
	assert(rc == 0);
}

void process_done(struct process *p)
{
	if (p->node || p->memory.cap)
		came_down(p);
	conns_done(p);
	buf_done(&p->announcement);
	faulty_free(p->faulty);
}
