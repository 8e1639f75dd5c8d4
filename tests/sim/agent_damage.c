/* Damages the files of databases, of running and of stopped nodes. agent_mending.c has the checks.
 *
 * A world decides once whose copies may be damaged, so that every committed entry stays within
 * reach of an intact copy:
 *
 *   SPREAD_NODES       the same minority of the voters for everything. Only they may also lose
 *                      their log, and group 0's files, without which a node cannot run.
 *   SPREAD_NAMESPACES  another minority for each namespace.
 *   SPREAD_ALL_BUT_ONE all voters but one for each namespace. The logs are kept, because that voter
 *                      could get no snapshot if it fell behind.
 *
 * Any copy of a replica may be damaged.
 */
#include "tests/sim/agent_world.h"

#include "agent/store/namespace/namespace.h"
#include "agent/store/sqlite/checksum.h"
#include "agent/store/sqlite/frames.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define PAGE_BYTES 4096
#define FRAME_BYTES (FRAME_HEADER_BYTES + PAGE_BYTES)
#define PATH_BYTES 128

/* One bit for each voter whose copy may be damaged, by its id. */
static uint32_t victims(const struct world *w, uint64_t ns)
{
	struct sim_prng prng = {w->seed + (w->spread == SPREAD_NODES ? 0 : ns << 32)};
	unsigned minority = w->churn ? 1 : (w->nodes_n - 1) / 2;
	uint32_t mask = 0;

	/* The first three keep their vote. */
	if (w->spread == SPREAD_ALL_BUT_ONE)
		return ~(2u << sim_prng_below(&prng, 3));
	while (minority-- > 0)
		mask |= 2u << sim_prng_below(&prng, w->nodes_n);
	return mask;
}

bool damage_allows_loss(const struct process *p)
{
	const struct world *w = p->world;

	return p->replica || w->spread == SPREAD_NONE ||
	       (w->spread == SPREAD_NODES && victims(w, 0) >> p->id & 1);
}

/* --- choosing a file --- */

struct choice {
	struct world *w;
	const char *prefix;
	uint64_t ns; /* the only one that is wanted; 0: any */
	unsigned n;
	char name[48];
};

static int consider(void *choice, const char *name, struct err *e)
{
	struct choice *c = choice;
	uint64_t ns = 0;

	(void)e;
	bool fits = c->prefix ? strncmp(name, c->prefix, strlen(c->prefix)) == 0
			      : namespace_of_name(name, &ns) && (!c->ns || ns == c->ns);
	if (fits && world_random(c->w, ++c->n) == 0)
		snprintf(c->name, sizeof c->name, "%s", name);
	return 0;
}

/* Picks a file of the group: that of *ns, or of any namespace if that is 0. */
static bool choose(struct process *p, uint32_t group, uint64_t *ns, char ret_path[PATH_BYTES])
{
	const struct disk *d = faulty_disk(p->faulty);
	char prefix[16], dir[64];
	struct choice store = {.w = p->world, .prefix = prefix}, file = {.w = p->world, .ns = *ns};

	snprintf(prefix, sizeof prefix, "group-%u", group);
	d->list(d->ctx, "d", consider, &store, NULL);
	snprintf(dir, sizeof dir, "d/%s", store.name);
	if (store.n)
		d->list(d->ctx, dir, consider, &file, NULL);
	snprintf(ret_path, PATH_BYTES, "%s/%s", dir, file.name);
	return file.n && namespace_of_name(file.name, ns);
}

/* --- changing its bytes --- */

struct spot {
	char path[PATH_BYTES + 4];
	uint64_t at;
	uint32_t number; /* of the page that belongs there */
	uint64_t head;	 /* bytes of headers before it */
};

static bool choose_page(struct process *p, const char *path, struct spot *s)
{
	uint64_t bytes;

	snprintf(s->path, sizeof s->path, "%s", path);
	if (!faulty_size(p->faulty, path, &bytes) || bytes < PAGE_BYTES)
		return false;
	s->number = 1 + (uint32_t)world_random(p->world, bytes / PAGE_BYTES);
	s->at = (uint64_t)(s->number - 1) * PAGE_BYTES;
	s->head = 0;
	return true;
}

static bool choose_frame(struct process *p, const char *path, struct spot *s)
{
	uint8_t number[4];
	uint64_t bytes;

	snprintf(s->path, sizeof s->path, "%s-wal", path);
	if (!faulty_size(p->faulty, s->path, &bytes) || bytes < WAL_HEADER_BYTES + FRAME_BYTES)
		return false;
	uint64_t frames = (bytes - WAL_HEADER_BYTES) / FRAME_BYTES;
	uint64_t frame = world_chance(p->world, 100) ? 0 : world_random(p->world, frames);
	s->at = WAL_HEADER_BYTES + frame * FRAME_BYTES + FRAME_HEADER_BYTES;
	s->head = FRAME_HEADER_BYTES + (frame ? 0 : WAL_HEADER_BYTES);
	faulty_peek(p->faulty, s->path, s->at - FRAME_HEADER_BYTES, number, sizeof number);
	s->number = frames_big32(number);
	return true;
}

static void flip(struct process *p, const struct spot *s)
{
	struct world *w = p->world;
	uint64_t at = s->at + world_random(w, world_chance(w, 300) ? 100 : PAGE_BYTES);
	uint8_t byte;

	if (s->head && world_chance(w, 300))
		at = s->at - 1 - world_random(w, s->head);
	faulty_peek(p->faulty, s->path, at, &byte, 1);
	byte ^= (uint8_t)world_between(w, 1, 255);
	faulty_poke(p->faulty, s->path, at, &byte, 1);
	world_trace(w, "node %u: byte %" PRIu64 " of %s is damaged, in page %u", p->id, at, s->path,
		    s->number);
}

/* A block of the disk, which in a WAL has parts of two frames. */
static void zero(struct process *p, const struct spot *s)
{
	static const uint8_t zeros[PAGE_BYTES];
	uint64_t at = s->at - s->at % PAGE_BYTES;

	faulty_poke(p->faulty, s->path, at, zeros, sizeof zeros);
	world_trace(p->world, "node %u: the block at %" PRIu64 " of %s is damaged: zeroed", p->id,
		    at, s->path);
}

/* An older version of the same page would be a lost write, so the number or the file differs. A
 * frame whose header has been zeroed may hold any page. */
static void misplace(struct process *p, const char *path, uint32_t group, const struct spot *s)
{
	char other[PATH_BYTES];
	uint8_t page[PAGE_BYTES];
	struct spot from = {0};
	uint64_t ns = 0;

	if (world_chance(p->world, 700) || !choose(p, group, &ns, other))
		snprintf(other, sizeof other, "%s", path);
	if (!choose_page(p, other, &from) || !s->number ||
	    (from.number == s->number && strcmp(strrchr(other, '/'), strrchr(path, '/')) == 0))
		return;
	faulty_peek(p->faulty, other, from.at, page, sizeof page);
	faulty_poke(p->faulty, s->path, s->at, page, sizeof page);
	world_trace(p->world,
		    "node %u: page %u at %" PRIu64 " of %s is damaged: it is page %u of %s", p->id,
		    s->number, s->at, s->path, from.number, other);
}

static void damage_file(struct process *p, uint32_t group, const char *path)
{
	struct world *w = p->world;
	struct spot s = {0};

	if (!(world_chance(w, 500) && choose_frame(p, path, &s)) && !choose_page(p, path, &s))
		return;
	p->harm.groups |= 1u << group;
	p->harm.vital |= group == META_GROUP || strstr(path, "/group.db");
	agent_counters[COUNT_DAMAGE]++;
	agent_counters[COUNT_DAMAGE_STOPPED] += !p->node;
	uint64_t kind = world_random(w, 3);
	if (kind == 0)
		flip(p, &s);
	else if (kind == 1)
		zero(p, &s);
	else
		misplace(p, path, group, &s);
}

/* --- when and where --- */

static void damage_copy(struct process *p, uint32_t group, uint64_t *ns)
{
	struct world *w = p->world;
	char path[PATH_BYTES];

	if (!choose(p, group, ns, path) || !(p->replica || victims(w, *ns) >> p->id & 1) ||
	    (group == META_GROUP && !damage_allows_loss(p)))
		return;
	if (damage_allows_loss(p) && world_chance(w, 20))
		strcpy(strrchr(path, '/'), "/group.db");
	if (p->node && world_chance(w, 150))
		process_crash(p, world_chance(w, 500) ? CRASH_POWER : CRASH_KILL);
	for (uint64_t n = world_chance(w, 700) ? 1 : world_between(w, 2, 8); n > 0; n--)
		damage_file(p, group, path);
}

/* Damages one namespace on several nodes at once. ev->a: the usual pause. */
static void fire_damage(struct world *w, struct event *ev)
{
	uint32_t group =
		world_chance(w, 50) ? META_GROUP : 1 + (uint32_t)world_random(w, w->groups_n - 1);
	struct process *any = &w->nodes[world_random(w, w->all_n)];
	uint64_t ns = 0;

	if (w->calm) {
		event_free(ev);
		return;
	}
	for (unsigned i = 0; i < w->all_n && clients_ready(w); i++)
		if (world_chance(w, 700))
			damage_copy(&w->nodes[i], group, &ns);
	/* Without repairs, a node stays isolated for long enough to be asked for everything. */
	any->conf.auto_repair = world_chance(w, 600);
	for (unsigned i = 0; i < w->all_n; i++)
		if (world_chance(w, 200))
			mending_scrub(&w->nodes[i]);
	ev->at_us = w->now_us + 1 + world_random(w, 2 * ev->a);
	event_push(w, ev);
}

void damage_init(struct world *w)
{
	static const enum spread spreads[] = {SPREAD_NODES, SPREAD_NAMESPACES, SPREAD_ALL_BUT_ONE};
	struct event *ev = event_new(w, fire_damage, 0);

	w->spread = spreads[world_random(w, 3)];
	ev->a = world_between(w, 100000, 1000000);
	event_push(w, ev);
}
