/* Injects faults. Each seed has its own selection of fault kinds and its own network conditions. */
#include "common/proto/member.h"
#include "tests/sim/agent_world.h"

#include <errno.h>
#include <stdio.h>

enum trouble {
	TROUBLE_KILL,
	TROUBLE_POWER,
	TROUBLE_ARM, /* dies at a certain effect */
	TROUBLE_STOP,
	TROUBLE_PAUSE,
	TROUBLE_PARTITION,
	TROUBLE_HEAL,
	TROUBLE_STALL,
	TROUBLE_WEATHER,
	TROUBLE_RATE,
	TROUBLE_WALL,
	TROUBLE_TRANSFER,
	TROUBLE_DISK_ERROR,
	TROUBLE_DISK_FULL,
	TROUBLE_SLOW,
	TROUBLE_ROT,
	TROUBLE_WIPE,
	TROUBLE_REPLAY,
	TROUBLE_MARK,
	TROUBLE_HOLD,	 /* a node stays down for a long time */
	TROUBLE_MEMBER,	 /* a node from the fourth on loses its vote, or gets it back */
	TROUBLE_SQUEEZE, /* a node is down until it needs a snapshot, then the quorum needs it */
	TROUBLE_COPY,	 /* faults happen while a snapshot is being copied */
	TROUBLES
};

static struct process *any(struct world *w)
{
	return &w->nodes[world_random(w, w->all_n)];
}

static struct process *any_up(struct world *w)
{
	struct process *p = any(w);

	return p->node && !p->opening ? p : NULL;
}

/* Has the node whose disk was emptied or damaged caught up? */
static bool recovered(struct process *p)
{
	struct world *w = p->world;
	uint64_t bytes;

	if (p->damaged || !p->node || p->opening || !loop_ready(p->node->service.loop) ||
	    faulty_size(p->faulty, "d/rejoining", &bytes))
		return false;
	for (uint32_t g = 0; g < w->groups_n; g++)
		if (p->seen[g].synced < check_committed(w, g))
			return false;
	return true;
}

/* Counts the nodes other than p that still lack what their disks lost. */
static unsigned lost_but(struct world *w, const struct process *p)
{
	unsigned lost = 0;

	for (unsigned i = 0; i < w->nodes_n; i++) {
		struct process *q = &w->nodes[i];
		if (q->lost_us != 0 && recovered(q))
			q->lost_us = 0;
		lost += q->lost_us != 0 && q != p;
	}
	return lost;
}

bool faults_all_disks_whole(struct world *w)
{
	return lost_but(w, NULL) == 0;
}

/* At most as many nodes lose data as the smallest possible number of voters tolerates. */
static bool may_lose(struct world *w, struct process *p)
{
	if (!damage_allows_loss(p))
		return false;
	return p->replica || lost_but(w, p) < (w->churn ? 1 : (w->nodes_n - 1) / 2);
}

/* --- network --- */

static void cut(struct world *w, uint32_t from, uint32_t to)
{
	struct sim_link *l = &w->nodes[from - 1].links[to];

	if (!l->cut)
		l->cut_us = w->now_us;
	l->cut = true;
}

static void mend_network(struct world *w)
{
	for (uint32_t a = 1; a <= w->all_n; a++)
		for (uint32_t b = 1; b <= w->all_n; b++)
			if (w->calm || !(w->nodes[a - 1].line_down || w->nodes[b - 1].line_down))
				w->nodes[a - 1].links[b].cut = false;
}

void faults_set_line(struct process *p, bool down)
{
	struct world *w = p->world;

	world_trace(w, "the line of node %u is %s", p->id, down ? "down" : "up");
	p->line_down = down;
	if (!down)
		mend_network(w);
	for (uint32_t other = 1; down && other <= w->all_n; other++) {
		if (other == p->id)
			continue;
		cut(w, p->id, other);
		cut(w, other, p->id);
	}
}

static void partition(struct world *w)
{
	uint64_t shape = world_random(w, 5);
	uint32_t one = 1 + (uint32_t)world_random(w, w->all_n);
	uint32_t sides = (uint32_t)world_random(w, 1u << w->all_n);

	agent_counters[COUNT_PARTITIONS]++;
	world_trace(w, "partition of shape %u around node %u", (unsigned)shape, one);
	for (uint32_t a = 1; a <= w->all_n; a++) {
		for (uint32_t b = 1; b <= w->all_n; b++) {
			bool apart = (sides >> a & 1) != (sides >> b & 1);
			if (a == b)
				continue;
			if ((shape == 0 && (a == one || b == one)) || /* isolate one node */
			    (shape == 1 && apart) ||		      /* split into two sides */
			    (shape == 2 && a == one) ||		      /* nobody hears one node */
			    (shape == 3 && b == one) ||		      /* one node hears nobody */
			    (shape == 4 && world_chance(w, 300)))     /* cut random links */
				cut(w, a, b);
		}
	}
}

static void stall(struct world *w)
{
	uint32_t from = 1 + (uint32_t)world_random(w, w->all_n);
	uint64_t until = w->now_us + world_between(w, 50000, 1500000);

	world_trace(w, "what node %u sends is held up", from);
	for (uint32_t to = 1; to <= w->all_n; to++)
		if (world_chance(w, 600))
			w->nodes[from - 1].links[to].stall_us = until;
}

static void new_weather(struct world *w)
{
	static const unsigned rates[] = {0, 0, 5, 20, 100, 300};
	static const uint64_t delays[] = {20, 100, 500, 2000, 10000};

	w->weather = (struct weather){
		.loss = rates[world_random(w, 6)],
		.duplicates = rates[world_random(w, 6)],
		.reorder = rates[world_random(w, 6)],
		.delay_us = delays[world_random(w, 5)],
		.spread_us = delays[world_random(w, 5)],
		.client_loss = rates[world_random(w, 5)],
	};
}

/* --- disks --- */

static void disk_error(struct process *p)
{
	static const enum faulty_op ops[] = {FAULTY_WRITE, FAULTY_SYNC, FAULTY_SYNC_DIR,
					     FAULTY_RENAME, FAULTY_READ};
	struct world *w = p->world;
	enum faulty_op op = ops[world_random(w, 5)];
	unsigned after = (unsigned)world_random(w, 20);

	agent_counters[COUNT_DISK_FAULTS]++;
	world_trace(w, "node %u: disk operation %u fails after %u more", p->id, (unsigned)op,
		    after);
	faulty_fail(p->faulty, op, after, world_chance(w, 200) ? ENOSPC : EIO);
}

static void disk_full(struct process *p)
{
	struct world *w = p->world;
	uint64_t used = faulty_used(p->faulty);

	agent_counters[COUNT_DISK_FAULTS]++;
	disk_set_room(p, used + world_random(w, world_chance(w, 300) ? 5000 : 100000));
	world_trace(w, "node %u: the disk is nearly full", p->id);
}

/* Flips a bit of the log in a region that a restart verifies. Behind that region damage looks like
 * a torn write, and nothing could tell the difference. A running node must refuse the data when it
 * reads it. */
static void rot(struct process *p)
{
	struct world *w = p->world;
	char path[64];
	uint64_t bytes = 0, sequence = p->vouched_segment;

	/* A node that already lacks data is being observed for that. */
	if (sequence == 0 || p->lost_us != 0)
		return;
	sequence -= world_random(w, sequence < 4 ? sequence : 4);
	snprintf(path, sizeof path, "d/log/%016llx.seg", (unsigned long long)sequence);
	if (!faulty_size(p->faulty, path, &bytes))
		return;
	if (sequence == p->vouched_segment)
		bytes = p->vouched < bytes ? p->vouched : bytes;
	if (bytes == 0)
		return;
	uint64_t at = world_random(w, bytes);
	uint8_t byte;
	if (!faulty_peek(p->faulty, path, at, &byte, 1))
		return;
	byte ^= (uint8_t)(1u << world_random(w, 8));
	faulty_poke(p->faulty, path, at, &byte, 1);
	p->damaged = true;
	p->lost_us = w->now_us;
	agent_counters[COUNT_ROT]++;
	agent_counters[COUNT_ROT_RUNNING] += p->node != NULL;
	world_trace(w, "node %u: a bit of %s rots at byte %llu", p->id, path,
		    (unsigned long long)at);
}

/* --- the faults --- */

/* Cuts the power just when a checkpoint records entries as durable, which are then not applied
 * again. */
static void arm_durable(struct process *p, uint64_t among)
{
	struct world *w = p->world;

	p->armed = true;
	p->armed_effect = EFFECT_DURABLE;
	p->armed_after = world_chance(w, 900);
	p->armed_count = world_random(w, among);
	p->armed_kind = CRASH_POWER;
}

/* Interrupts a snapshot: one end dies during the transfer, or the receiver dies while it installs
 * the snapshot. */
static void arm_snapshot(struct process *p)
{
	static const struct {
		enum effect effect;
		unsigned among;
	} kinds[] = {{EFFECT_SNAPSHOT, 16}, {EFFECT_PLACE, 120}, {EFFECT_INSTALL, 12}};
	struct world *w = p->world;
	unsigned kind = (unsigned)world_random(w, 3);

	p->armed = true;
	p->armed_effect = kinds[kind].effect;
	p->armed_after = world_chance(w, 500);
	p->armed_count = world_random(w, kinds[kind].among);
	p->armed_kind = world_chance(w, 400) ? CRASH_POWER : CRASH_KILL;
}

static void arm(struct process *p)
{
	struct world *w = p->world;

	p->armed = true;
	p->armed_effect = (enum effect)world_random(w, EFFECTS);
	p->armed_after = world_chance(w, 500);
	p->armed_count = world_random(w, world_chance(w, 500) ? 5 : 60);
	p->armed_kind = world_chance(w, 600) ? CRASH_POWER : CRASH_KILL;
	/* Rare effects are armed on purpose. */
	if (world_chance(w, 450)) {
		static const enum effect rare[] = {EFFECT_ROLL, EFFECT_ROLL, EFFECT_LOG_FILES,
						   EFFECT_DROP, EFFECT_DROP, EFFECT_TRUNCATE};
		p->armed_effect = rare[world_random(w, 6)];
		p->armed_after = world_chance(w, 200);
		p->armed_count = world_random(w, 2);
	} else if (world_chance(w, 200)) {
		arm_durable(p, 6);
	} else if (world_chance(w, 200)) {
		arm_snapshot(p);
	}
}

void faults_at_start(struct process *p)
{
	struct world *w = p->world;

	if (w->calm || !clients_ready(w))
		return;
	/* Recovery and the first moments after a start must tolerate a crash like everything
	 * else. */
	if (world_chance(w, 80)) {
		arm(p);
		p->armed_count %= 8;
	} else if (p->lost_us != 0 && world_chance(w, 600)) {
		arm_snapshot(p);
	} else if (p->lost_us != 0 && world_chance(w, 300)) {
		/* All files are new, so their names may not be durable yet. */
		arm_durable(p, 3);
	}
}

static void transferred(void *ctx, const struct answer *a)
{
	(void)ctx;
	agent_counters[COUNT_TRANSFERS] += a->status == 0;
}

void faults_transfer(struct world *w)
{
	struct buf body;

	buf_init(&body, 64);
	uint32_t group = (uint32_t)world_random(w, w->groups_n);
	uint32_t node = 1 + (uint32_t)world_random(w, w->nodes_n);
	for (unsigned i = 0; i < w->nodes_n; i++)
		if (faults_leads(&w->nodes[i], group) && world_chance(w, 700))
			node = i + 1;
	wire_varint(&body, group);
	wire_varint(&body, world_random(w, w->nodes_n + 1));
	rpc_ask(w, node, RPC_TRANSFER, &body, 2000, transferred, NULL);
	buf_done(&body);
}

static void changed(void *ctx, const struct answer *a)
{
	(void)ctx;
	agent_counters[COUNT_CHANGES] += a->status == 0;
}

/* The first three nodes keep their vote, so that a quorum is always possible. */
static void change_member(struct world *w)
{
	struct member_request r = {.op = world_chance(w, 500) ? MEMBER_DEMOTE : MEMBER_PROMOTE};
	struct buf body;

	if (!w->churn)
		return;
	r.id = 4 + (uint32_t)world_random(w, w->nodes_n - 3);
	buf_init(&body, MEMBER_REQUEST_BYTES_MAX);
	member_request_encode(&body, &r);
	rpc_ask(w, 1 + (uint32_t)world_random(w, w->nodes_n), RPC_MEMBER, &body, 2000, changed,
		NULL);
	buf_done(&body);
}

static void down_one(struct world *w, enum trouble trouble)
{
	struct process *p = any(w);

	if (trouble == TROUBLE_WIPE || trouble == TROUBLE_ROT) {
		if (!may_lose(w, p))
			return;
		if (trouble == TROUBLE_ROT && p->node && !p->opening && world_chance(w, 600)) {
			rot(p);
			return;
		}
		if (p->node)
			process_crash(p, world_chance(w, 500) ? CRASH_POWER : CRASH_KILL);
		if (trouble == TROUBLE_WIPE)
			process_wipe(p);
		else
			rot(p);
	} else if (p->node && !p->opening) {
		process_crash(p, trouble == TROUBLE_POWER ? CRASH_POWER : CRASH_KILL);
		p->held = trouble == TROUBLE_HOLD;
	}
}

static void one_fault(struct world *w, enum trouble trouble)
{
	struct process *p = any_up(w);

	switch (trouble) {
	case TROUBLE_KILL:
	case TROUBLE_POWER:
	case TROUBLE_HOLD:
	case TROUBLE_ROT:
	case TROUBLE_WIPE:
		down_one(w, trouble);
		return;
	case TROUBLE_PARTITION:
		partition(w);
		return;
	case TROUBLE_HEAL:
		mend_network(w);
		return;
	case TROUBLE_STALL:
		stall(w);
		return;
	case TROUBLE_WEATHER:
		new_weather(w);
		return;
	case TROUBLE_TRANSFER:
		faults_transfer(w);
		return;
	case TROUBLE_MEMBER:
		/* One per node, since most requests reach a node that does not lead group 0. */
		for (unsigned i = 0; i < w->nodes_n; i++)
			change_member(w);
		return;
	case TROUBLE_SQUEEZE:
		faults_squeeze(w);
		return;
	case TROUBLE_COPY:
		for (unsigned i = 0; i < w->all_n; i++)
			faults_rot_copy(&w->nodes[i]);
		return;
	case TROUBLE_REPLAY:
		for (unsigned i = 0; i < 8; i++)
			net_replay(w);
		return;
	case TROUBLE_MARK:
		check_mark(w, (uint32_t)world_random(w, w->groups_n),
			   1 + (uint32_t)world_random(w, w->nodes_n));
		return;
	default:
		break;
	}
	if (!p)
		return;
	switch (trouble) {
	case TROUBLE_ARM:
		arm(p);
		break;
	case TROUBLE_STOP:
		process_stop(p);
		break;
	case TROUBLE_PAUSE:
		agent_counters[COUNT_PAUSES]++;
		p->paused_until_us = w->now_us + world_between(w, 1000, 2000000);
		world_trace(w, "node %u is paused", p->id);
		if (w->leases && world_chance(w, 500))
			lease_suspend(p);
		break;
	case TROUBLE_RATE:
		if (w->leases)
			lease_draw(p);
		else
			process_set_rate(p, world_between(w, 768, 1536));
		break;
	case TROUBLE_WALL:
		p->wall_offset_us = (int64_t)world_random(w, 7200000000) - 3600000000;
		break;
	case TROUBLE_DISK_ERROR:
		disk_error(p);
		break;
	case TROUBLE_DISK_FULL:
		/* Prefer the leader, which writes most. */
		for (unsigned i = 0; i < w->nodes_n && world_chance(w, 700); i++)
			if (faults_leads(&w->nodes[i], 1))
				p = &w->nodes[i];
		disk_full(p);
		break;
	case TROUBLE_SLOW:
		p->slow = (unsigned)world_random(w, 7);
		break;
	default:
		break;
	}
}

/* Ends long-lasting faults after some time. */
static void relent(struct world *w)
{
	struct process *p = any(w);

	if (world_chance(w, 300))
		mend_network(w);
	if (world_chance(w, 300))
		p->slow = 0;
	if (world_chance(w, 300)) {
		faulty_heal(p->faulty);
		disk_set_room(p, 0);
	}
	if (p->held && world_chance(w, 400))
		process_start(p);
}

struct plan {
	uint32_t kinds; /* one bit per kind of fault */
	uint64_t every_us;
};

static void fire_fault(struct world *w, struct event *ev)
{
	if (w->calm) {
		event_free(ev);
		return;
	}
	if (clients_ready(w)) {
		/* Faults that lead to many rare situations are chosen more often. */
		static const enum trouble more[] = {TROUBLE_SQUEEZE, TROUBLE_MEMBER,
						    TROUBLE_DISK_FULL, TROUBLE_DISK_FULL,
						    TROUBLE_TRANSFER};
		enum trouble trouble = (enum trouble)world_random(w, TROUBLES);
		if (world_chance(w, 180))
			trouble = more[world_random(w, 5)];
		if (ev->a >> trouble & 1) {
			world_note(w, 800, trouble);
			one_fault(w, trouble);
		}
		if (world_chance(w, 150))
			relent(w);
		struct process *p = any_up(w);
		if (ev->a >> TROUBLE_ARM & 1 && p && !p->armed && world_chance(w, 250))
			arm(p);
	}
	ev->at_us = w->now_us + 1 + world_random(w, 2 * ev->b);
	event_push(w, ev);
}

void faults_init(struct world *w)
{
	struct event *ev = event_new(w, fire_fault, 0);

	/* Each seed has half of the kinds, since some bugs only show when other faults are
	 * absent. */
	ev->a = sim_prng_next(&w->prng) | 1u << TROUBLE_MARK | 1u << TROUBLE_HEAL;
	if (world_chance(w, 50))
		ev->a = UINT32_MAX;
	ev->b = world_between(w, 20000, 300000);
	w->spoils = ev->a >> TROUBLE_COPY & 1;
	w->copy_us = w->spoils ? world_between(w, 0, 60000) : 0;
	w->churn = w->nodes_n > 3 && ev->a >> TROUBLE_MEMBER & 1;
	event_push(w, ev);
	new_weather(w);
}

static void mend_node(struct process *p)
{
	for (uint32_t to = 1; to <= p->world->all_n; to++)
		p->links[to].stall_us = 0;
	p->slow = 0;
	p->conf.auto_repair = true;
	p->armed = false;
	p->paused_until_us = 0;
	process_set_rate(p, 1024);
	faulty_heal(p->faulty);
	disk_set_room(p, 0);
	if (!p->node && p->held)
		process_start(p);
	process_hurry(p);
}

void faults_heal(struct world *w, bool all)
{
	unsigned keep = all ? w->nodes_n : w->nodes_n / 2 + 1;
	uint32_t first = (uint32_t)world_random(w, w->nodes_n);

	w->calm = true;
	mend_network(w);
	w->weather = (struct weather){.delay_us = 200, .spread_us = 200};
	world_trace(w, "%s is healed", all ? "all" : "a majority");
	for (unsigned i = w->nodes_n; i < w->all_n; i++)
		mend_node(&w->nodes[i]);
	for (unsigned i = 0; i < w->nodes_n; i++) {
		struct process *p = &w->nodes[(first + i) % w->nodes_n];
		if (i < keep) {
			mend_node(p);
			continue;
		}
		/* The others are down or isolated. */
		if (world_chance(w, 500)) {
			if (p->node && !p->opening)
				process_crash(p, CRASH_KILL);
			p->held = true;
			continue;
		}
		for (uint32_t other = 1; other <= w->all_n; other++) {
			cut(w, p->id, other);
			cut(w, other, p->id);
		}
	}
}
