#include "console/testing/check/fault_plan.h"

#include "common/prng.h"
#include "console/text/text.h"

#include <stdlib.h>
#include <string.h>

#define RESTART_MS 700u /* assumed duration of the orderly restart of one node */
#define LOSS_MIN_MS 800u
#define LOSS_MAX_MS 3000u
/* The minimum gap after a loss of the majority, as a multiple of that loss's duration. */
#define LOSS_CALM 4u
#define LOSS_SHARE 4u	 /* at most 1/4 of the time is without a majority */
#define OUTAGE_MS 13000u /* longer than the default of request_ms */
/* The replica's faults have their own random numbers. */
#define REPLICA_SALT UINT64_C(0x7265706c696361)
#define DISK_SALT UINT64_C(0x6469736b)
/* The highest id in a fault, which is that of the replica. */
#define ID_MAX (PLAN_NODES_MAX + 1)

const char *plan_kind_name(enum plan_kind kind)
{
	static const char *const names[] = {"kill", "pause", "restart", "partition", "inject"};

	return names[kind];
}

const char *plan_shape_name(enum plan_shape shape)
{
	static const char *const names[] = {"isolate", "sides",	 "unheard",
					    "deaf",    "bridge", "ring"};

	return names[shape];
}

struct drawing {
	struct prng prng;
	struct fault_plan *plan;
	uint32_t now_ms;      /* the next fault may begin here */
	uint32_t loss_end_ms; /* no fault takes the majority away before this */
	uint32_t lost_ms;     /* total time without a majority */
};

static uint32_t minority(const struct fault_plan *plan)
{
	return (plan->nodes - 1) / 2;
}

/* Draws n different ids. */
static uint32_t draw_nodes(struct drawing *d, uint32_t n)
{
	uint32_t ids[PLAN_NODES_MAX], left = d->plan->nodes, nodes = 0;

	for (uint32_t i = 0; i < left; i++)
		ids[i] = i + 1;
	while (n--) {
		uint32_t pick = prng_below(&d->prng, left);
		nodes |= 1u << ids[pick];
		ids[pick] = ids[--left];
	}
	return nodes;
}

/* Mostly one node, sometimes as many as may fail, rarely more. */
static uint32_t draw_count(struct drawing *d)
{
	uint32_t roll = prng_below(&d->prng, 100);

	if (roll < 60)
		return 1;
	if (roll < 85)
		return prng_between(&d->prng, 1, minority(d->plan));
	return prng_between(&d->prng, minority(d->plan) + 1, d->plan->nodes);
}

/* Draws short durations that may go unnoticed, and long ones that every node must notice. */
static uint32_t draw_time(struct drawing *d)
{
	uint32_t roll = prng_below(&d->prng, 100);

	if (roll < 15)
		return prng_between(&d->prng, 50, 400);
	if (roll < 85)
		return prng_between(&d->prng, 400, 4000);
	return prng_between(&d->prng, 4000, 12000);
}

static void draw_partition(struct drawing *d, struct plan_fault *f)
{
	static const struct {
		enum plan_shape shape;
		uint32_t share;
	} shares[] = {{PLAN_ISOLATE, 30}, {PLAN_SIDES, 25},  {PLAN_UNHEARD, 13},
		      {PLAN_DEAF, 12},	  {PLAN_BRIDGE, 10}, {PLAN_RING, 10}};
	uint32_t roll = prng_below(&d->prng, 100), count = draw_count(d), all = d->plan->nodes;
	size_t s = 0;

	while (roll >= shares[s].share)
		roll -= shares[s++].share;
	f->shape = shares[s].shape;
	/* A side must have at least one node, and a bridge is a single node. */
	if (f->shape == PLAN_BRIDGE || f->shape == PLAN_RING)
		count = 1;
	else if (f->shape != PLAN_ISOLATE && count == all)
		count = all - 1;
	f->nodes = f->shape == PLAN_RING ? 0 : draw_nodes(d, count);
	f->by_lease = prng_chance(&d->prng, 40);
}

/* Chooses amounts that have an effect, but do not stop the cluster: within these limits, messages
 * still arrive before the followers' election timeout. A stronger fault counts like the loss of the
 * node. */
static void draw_injection(struct drawing *d, struct plan_fault *f)
{
	static const struct {
		enum fault_kind kind;
		uint32_t least, most;
	} kinds[] = {
		{FAULT_DELAY, 2, 80},	       {FAULT_LOSS, 10, 200},	{FAULT_DUPLICATE, 50, 500},
		{FAULT_REORDER, 50, 500},      {FAULT_REPLAY, 10, 200}, {FAULT_STALL, 20, 120},
		{FAULT_RATE, 100000, 1000000}, {FAULT_FLAP, 100, 1000}, {FAULT_FSYNC_STALL, 5, 200},
		{FAULT_DISK_SLOW, 1, 20},      {FAULT_DISK_FULL, 0, 0}, {FAULT_CLOCK, 100, 3600000},
		{FAULT_DRIFT, 100, 300000},
	};
	uint32_t i = prng_below(&d->prng, sizeof kinds / sizeof kinds[0]);
	struct fault *what = &f->inject;

	what->kind = kinds[i].kind;
	what->amount = prng_between(&d->prng, kinds[i].least, kinds[i].most);
	if (what->kind == FAULT_DELAY)
		what->spread = prng_below(&d->prng, (uint32_t)what->amount);
	if (fault_forms[what->kind].least < 0 && prng_chance(&d->prng, 50))
		what->amount = -what->amount;
	what->ways = fault_forms[what->kind].is_node ? 0 : FAULT_OUT;
	what->seed = prng_next(&d->prng);
	f->nodes = draw_nodes(d, prng_between(&d->prng, 1, d->plan->nodes));
}

static void draw_fault(struct drawing *d, struct plan_fault *f)
{
	uint32_t roll = prng_below(&d->prng, 100);

	*f = (struct plan_fault){.for_ms = draw_time(d)};
	if (roll < 25) {
		f->kind = PLAN_KILL;
		f->nodes = draw_nodes(d, draw_count(d));
		f->by_sync = prng_chance(&d->prng, 20);
	} else if (roll < 40) {
		f->kind = PLAN_PAUSE;
		f->nodes = draw_nodes(d, draw_count(d));
	} else if (roll < 48) {
		f->kind = PLAN_RESTART;
		f->nodes = draw_nodes(d, prng_chance(&d->prng, 50) ? d->plan->nodes : 1);
		f->for_ms = RESTART_MS * (uint32_t)__builtin_popcount(f->nodes);
	} else if (roll < 75) {
		f->kind = PLAN_PARTITION;
		draw_partition(d, f);
	} else {
		f->kind = PLAN_INJECT;
		draw_injection(d, f);
	}
	bool some = f->nodes != 0 && f->nodes != (2u << d->plan->nodes) - 2;
	f->leader = some && prng_chance(&d->prng, 50);
	f->group = f->leader ? prng_between(&d->prng, 0, d->plan->groups) : 0;
}

static bool disables(enum fault_kind kind)
{
	return kind == FAULT_FLAP || kind == FAULT_DISK_FULL || kind == FAULT_DISK_HANG;
}

uint32_t fault_plan_weight(const struct fault_plan *plan, const struct plan_fault *f)
{
	uint32_t voters = (2u << plan->nodes) - 2;
	uint32_t nodes = (uint32_t)__builtin_popcount(f->nodes & voters);
	uint32_t rest = plan->nodes - nodes;

	switch (f->kind) {
	case PLAN_KILL:
	case PLAN_PAUSE:
		return nodes;
	case PLAN_RESTART:
		return 1;
	case PLAN_PARTITION:
		break;
	case PLAN_INJECT:
		return disables(f->inject.kind) ? nodes : 0;
	case PLAN_KINDS:
		return 0;
	}
	if (f->shape == PLAN_ISOLATE || f->shape == PLAN_UNHEARD || f->shape == PLAN_DEAF)
		return nodes;
	if (f->shape == PLAN_SIDES)
		return nodes < rest ? nodes : rest > 0 && 2 * rest < plan->nodes ? rest : nodes;
	/* With a bridge or a ring, every node still reaches a majority, but none can be spared. A
	 * ring of three nodes has no majority. */
	return f->shape == PLAN_RING && plan->nodes == 3 ? plan->nodes : minority(plan);
}

static uint32_t end_of(const struct plan_fault *f)
{
	return f->at_ms + f->for_ms;
}

/* Returns the maximum number of nodes that other faults disable at the same time while `f`
 * lasts. */
static uint32_t weight_beside(const struct fault_plan *plan, const struct plan_fault *f)
{
	uint32_t sum = 0;

	for (uint32_t i = 0; i < plan->n; i++) {
		const struct plan_fault *other = &plan->faults[i];
		if (end_of(other) > f->at_ms && other->at_ms < end_of(f))
			sum += fault_plan_weight(plan, other);
	}
	return sum;
}

/* A new partition would replace the old one, so only one is active at a time. None begins during an
 * orderly restart, which might then never end. */
static bool fits_beside(const struct fault_plan *plan, const struct plan_fault *f)
{
	for (uint32_t i = 0; i < plan->n; i++) {
		const struct plan_fault *other = &plan->faults[i];
		if (end_of(other) <= f->at_ms || other->at_ms >= end_of(f))
			continue;
		if (f->kind == PLAN_RESTART || other->kind == PLAN_RESTART)
			return false;
		if (f->kind == PLAN_PARTITION && other->kind == PLAN_PARTITION)
			return false;
	}
	return true;
}

static bool add_fault(struct drawing *d)
{
	struct fault_plan *plan = d->plan;
	uint32_t last_ms = plan->duration_ms - PLAN_QUIET_MS;
	struct plan_fault f;

	draw_fault(d, &f);
	f.at_ms = d->now_ms;
	f.takes_quorum = weight_beside(plan, &f) + fault_plan_weight(plan, &f) > minority(plan);
	if (f.takes_quorum) {
		uint32_t most = prng_between(&d->prng, LOSS_MIN_MS, LOSS_MAX_MS);
		if (f.kind == PLAN_RESTART || f.at_ms < d->loss_end_ms)
			return false;
		f.for_ms = f.for_ms < most ? f.for_ms : most;
	}
	if (end_of(&f) > last_ms && (f.kind == PLAN_RESTART || f.at_ms + 200 > last_ms))
		return false;
	if (end_of(&f) > last_ms)
		f.for_ms = last_ms - f.at_ms;
	if (!fits_beside(plan, &f))
		return false;
	if (f.takes_quorum && LOSS_SHARE * (d->lost_ms + f.for_ms) > plan->duration_ms)
		return false;
	if (f.takes_quorum) {
		d->loss_end_ms = end_of(&f) + LOSS_CALM * f.for_ms;
		d->lost_ms += f.for_ms;
	}
	plan->faults[plan->n++] = f;
	return true;
}

/* Returns the time when all current faults are over. */
static uint32_t all_over_ms(const struct fault_plan *plan)
{
	uint32_t ms = 0;

	for (uint32_t i = 0; i < plan->n; i++)
		ms = end_of(&plan->faults[i]) > ms ? end_of(&plan->faults[i]) : ms;
	return ms;
}

static void draw_all(struct drawing *d)
{
	struct fault_plan *plan = d->plan;

	d->now_ms = PLAN_QUIET_MS + prng_below(&d->prng, 1000);
	d->loss_end_ms = plan->duration_ms / 8;
	while (d->now_ms + PLAN_QUIET_MS < plan->duration_ms && plan->n < PLAN_FAULTS_MAX) {
		bool added = add_fault(d);
		uint32_t over_ms = all_over_ms(plan);
		if (added && prng_chance(&d->prng, 35))
			d->now_ms += prng_between(&d->prng, 100, 2000);
		else if (over_ms > d->now_ms && prng_chance(&d->prng, 80))
			d->now_ms = over_ms + prng_between(&d->prng, 300, 2500);
		else
			d->now_ms += prng_between(&d->prng, 50, 1000);
	}
}

int fault_plan_new(struct fault_plan **ret_plan, uint64_t seed, uint32_t duration_ms,
		   uint32_t nodes, uint32_t groups, struct err *e)
{
	struct fault_plan *plan = calloc(1, sizeof *plan);
	struct drawing d = {.prng = {seed}, .plan = plan};

	if (plan)
		plan->faults = calloc(PLAN_FAULTS_MAX, sizeof *plan->faults);
	if (!plan || !plan->faults) {
		free(plan);
		return err_set(e, ERR_NOMEM, "no memory for the plan");
	}
	plan->seed = seed;
	plan->duration_ms = duration_ms;
	plan->nodes = nodes;
	plan->groups = groups;
	draw_all(&d);
	*ret_plan = plan;
	return 0;
}

/* The n-th fault of a plan for a proxy. A pause or a cut lasts until the proxy has reacted. */
static struct plan_fault draw_leader_fault(struct drawing *d, uint32_t n)
{
	static const struct plan_fault others[] = {
		{.kind = PLAN_PAUSE},
		{.kind = PLAN_PARTITION, .shape = PLAN_ISOLATE},
		{.kind = PLAN_RESTART},
		{.kind = PLAN_PARTITION, .shape = PLAN_DEAF},
		{.kind = PLAN_PARTITION, .shape = PLAN_UNHEARD},
	};
	struct plan_fault f = {
		.kind = PLAN_KILL, .group = 1, .for_ms = prng_between(&d->prng, 200, 600)};

	if (n % 2) {
		f = others[n / 2 % (sizeof others / sizeof others[0])];
		f.group = prng_between(&d->prng, 1, d->plan->groups);
		f.for_ms = prng_between(&d->prng, 1500, 3000);
	}
	f.nodes = draw_nodes(d, 1);
	f.leader = true;
	return f;
}

void fault_plan_for_proxy(struct fault_plan *plan)
{
	const struct plan_fault outage = {.kind = PLAN_PARTITION,
					  .shape = PLAN_ISOLATE,
					  .for_ms = OUTAGE_MS,
					  .nodes = (2u << plan->nodes) - 2,
					  .takes_quorum = true};
	struct drawing d = {.prng = {plan->seed}, .plan = plan, .now_ms = PLAN_QUIET_MS};

	for (plan->n = 0; plan->n < PLAN_FAULTS_MAX; plan->n++) {
		bool due = LOSS_SHARE * (d.lost_ms + OUTAGE_MS) <= d.now_ms + OUTAGE_MS;
		struct plan_fault f = due ? outage : draw_leader_fault(&d, plan->n);
		f.at_ms = d.now_ms;
		if (end_of(&f) + PLAN_QUIET_MS > plan->duration_ms)
			break;
		plan->faults[plan->n] = f;
		d.lost_ms += due ? OUTAGE_MS : 0;
		d.now_ms = end_of(&f) + prng_between(&d.prng, 700, 1200);
	}
}

void fault_plan_with_disk_faults(struct fault_plan *plan)
{
	/* Lost writes are left out: stale rows may be served until the next comparison. */
	static const enum fault_kind kinds[] = {FAULT_FLIP_BYTE, FAULT_ZERO_PAGE,
						FAULT_MISPLACE_PAGE};
	struct drawing d = {.prng = {plan->seed ^ DISK_SALT}, .plan = plan};
	uint32_t damaged = draw_nodes(&d, minority(plan));

	for (uint32_t i = 0; i < plan->n; i++) {
		struct plan_fault *f = &plan->faults[i];
		bool changes = prng_chance(&d.prng, 40);
		struct fault damage = {
			.kind = kinds[prng_below(&d.prng, sizeof kinds / sizeof *kinds)]};
		damage.amount = prng_between(&d.prng, 1, 4);
		damage.seed = prng_next(&d.prng);
		if (changes && f->kind == PLAN_PAUSE) {
			f->kind = PLAN_INJECT;
			f->inject = (struct fault){.kind = FAULT_DISK_HANG};
		} else if (changes && damaged && f->kind == PLAN_INJECT &&
			   !disables(f->inject.kind)) {
			f->inject = damage;
			f->nodes = f->nodes & damaged ? f->nodes & damaged : damaged;
			f->leader = false;
			f->group = 0;
		}
	}
}

void fault_plan_with_replica(struct fault_plan *plan)
{
	struct prng prng = {plan->seed ^ REPLICA_SALT};

	for (uint32_t i = 0; i < plan->n; i++) {
		struct plan_fault *f = &plan->faults[i];
		bool takes = prng_chance(&prng, 40);
		if (takes && (f->kind == PLAN_KILL || f->kind == PLAN_PAUSE))
			f->nodes |= 2u << plan->nodes;
	}
}

void fault_plan_free(struct fault_plan *plan)
{
	if (plan)
		free(plan->faults);
	free(plan);
}

/* --- in words --- */

void plan_names(uint32_t nodes, char *ret_text, size_t size)
{
	struct text t = text_in(ret_text, size);

	for (uint32_t id = 1; id <= ID_MAX; id++) {
		if (nodes >> id & 1)
			text_put(&t, "%sn%u", t.at == ret_text ? "" : ", ", id);
	}
}

/* Returns the node that the leader replaces. */
static uint32_t lowest(uint32_t nodes)
{
	return nodes & (~nodes + 1);
}

static void put_target(struct text *t, const struct plan_fault *f)
{
	char names[64], spare[16];

	plan_names(f->leader ? f->nodes & ~lowest(f->nodes) : f->nodes, names, sizeof names);
	if (f->leader) {
		plan_names(lowest(f->nodes), spare, sizeof spare);
		text_put(t, " the leader of group %u (or %s)", f->group, spare);
	}
	if (names[0])
		text_put(t, "%s%s", f->leader ? ", " : " ", names);
}

void plan_fault_text(const struct plan_fault *f, char *ret_text, size_t size)
{
	struct text t = text_in(ret_text, size);
	char what[100] = "";

	if (f->kind == PLAN_INJECT)
		fault_describe(&f->inject, what, sizeof what);
	text_put(&t, "%s%s%s", plan_kind_name(f->kind), what[0] ? " " : "", what);
	if (what[0])
		text_put(&t, fault_forms[f->inject.kind].is_node ? " at" : " on all links from");
	if (f->kind == PLAN_PARTITION)
		text_put(&t, " %s", plan_shape_name(f->shape));
	put_target(&t, f);
	if (f->kind == PLAN_RESTART)
		text_put(&t, ", one after the other");
	else if (!fault_forms[f->inject.kind].is_once)
		text_put(&t, " for %.1f s", (double)f->for_ms / 1000);
	if (f->by_sync)
		text_put(&t, ", by a failing sync");
	if (f->by_lease)
		text_put(&t, ", until its lease expires");
	if (f->takes_quorum)
		text_put(&t, "; loses the quorum");
}

json_t *plan_fault_json(const struct plan_fault *f)
{
	json_t *nodes = json_array();
	char what[100] = "";

	for (uint32_t id = 1; id <= ID_MAX; id++) {
		if (f->nodes >> id & 1)
			json_array_append_new(nodes, json_integer(id));
	}
	if (f->kind == PLAN_INJECT)
		fault_describe(&f->inject, what, sizeof what);
	return json_pack(
		"{s:i,s:i,s:s,s:o,s:o,s:o,s:b,s:b,s:b,s:o}", "at_ms", (int)f->at_ms, "for_ms",
		(int)f->for_ms, "kind", plan_kind_name(f->kind), "shape",
		f->kind == PLAN_PARTITION ? json_string(plan_shape_name(f->shape)) : json_null(),
		"nodes", nodes, "leader_of_group", f->leader ? json_integer(f->group) : json_null(),
		"by_lease", f->by_lease, "takes_quorum", f->takes_quorum, "by_sync", f->by_sync,
		"fault", what[0] ? json_string(what) : json_null());
}

void plan_partition(const struct plan_fault *f, uint32_t nodes_n, uint32_t nodes,
		    struct partition *ret_partition)
{
	uint64_t mask = nodes >> 1, rest = partition_all(nodes_n) & ~mask;

	switch (f->shape) {
	case PLAN_ISOLATE:
		partition_isolate(ret_partition, nodes_n, mask);
		break;
	case PLAN_SIDES:
		partition_sides(ret_partition, nodes_n, &mask, 1);
		break;
	case PLAN_UNHEARD:
		partition_one_way(ret_partition, nodes_n, mask, rest);
		break;
	case PLAN_DEAF:
		partition_one_way(ret_partition, nodes_n, rest, mask);
		break;
	case PLAN_BRIDGE:
		partition_bridge(ret_partition, nodes_n, (uint32_t)__builtin_ctzll(mask));
		break;
	case PLAN_RING:
	case PLAN_SHAPES:
		partition_ring(ret_partition, nodes_n);
		break;
	}
}
