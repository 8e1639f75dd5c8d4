#include "agent/consensus/leader_choice.h"

#define DOUBLINGS_MAX 6

static const struct choice_node *find(const struct choice_view *v, raft_id id)
{
	for (unsigned i = 0; i < v->nodes_n; i++) {
		if (v->nodes[i].id == id)
			return &v->nodes[i];
	}
	return NULL;
}

/* The number of data groups that the node leads. */
static unsigned load(const struct choice_view *v, const struct choice_node *node)
{
	unsigned n = 0;

	for (unsigned g = 1; g < v->groups_n; g++)
		n += v->groups[g].leader == node->id;
	return n;
}

static unsigned zone_load(const struct choice_view *v, const struct choice_node *node)
{
	unsigned n = 0;

	for (const struct choice_node *other = v->nodes; other < v->nodes + v->nodes_n; other++) {
		if (other == node || (node->zone && other->zone == node->zone))
			n += load(v, other);
	}
	return n;
}

static bool is_better(const struct choice_view *v, const struct choice_node *a,
		      const struct choice_node *b)
{
	if (a->priority != b->priority)
		return a->priority > b->priority;
	if (load(v, a) != load(v, b))
		return load(v, a) < load(v, b);
	return zone_load(v, a) < zone_load(v, b);
}

/* NULL: no other node is ready. */
static const struct choice_node *best_other(const struct choice_view *v)
{
	const struct choice_node *best = NULL;

	for (const struct choice_node *node = v->nodes; node < v->nodes + v->nodes_n; node++) {
		if (node->ready && node->id != v->self && (!best || is_better(v, node, best)))
			best = node;
	}
	return best;
}

static bool pin_is_ready(const struct choice_view *v, uint32_t group)
{
	const struct choice_node *pin = find(v, v->groups[group].pin);

	return pin && pin->ready && pin->id != v->self;
}

static enum choice_reason reason_for(const struct choice_view *v, uint32_t group,
				     const struct choice_node *from, const struct choice_node *to)
{
	unsigned own = load(v, from), other = load(v, to);

	if (to->priority != from->priority)
		return to->priority > from->priority ? CHOICE_PRIORITY : CHOICE_NONE;
	if (group == 0)
		return v->groups_n > 2 && own > other ? CHOICE_SPREAD : CHOICE_NONE;
	if (own >= other + 2 || (own == other + 1 && zone_load(v, from) >= zone_load(v, to) + 2))
		return CHOICE_SPREAD;
	return CHOICE_NONE;
}

static bool may_move(const struct choice_view *v, uint32_t group)
{
	const struct choice_group *g = &v->groups[group];

	return g->leader == v->self && g->pin != v->self && !g->resting;
}

struct choice_move choice_next(const struct choice_view *v)
{
	const struct choice_node *self = find(v, v->self), *to = best_other(v);
	const struct choice_move none = {CHOICE_NONE, 0, 0};

	for (uint32_t g = 0; g < v->groups_n; g++) {
		if (v->groups[g].leader == 0)
			return none;
	}
	for (uint32_t g = 0; g < v->groups_n; g++) {
		if (may_move(v, g) && pin_is_ready(v, g))
			return (struct choice_move){CHOICE_PIN, g, v->groups[g].pin};
	}
	if (v->pins_only || !self || !to)
		return none;
	/* Group 0 comes last, since its place depends on the others. */
	for (uint32_t g = v->groups_n; g-- > 0;) {
		enum choice_reason reason =
			may_move(v, g) ? reason_for(v, g, self, to) : CHOICE_NONE;
		if (reason != CHOICE_NONE)
			return (struct choice_move){reason, g, to->id};
	}
	return none;
}

raft_id choice_successor(const struct choice_view *v, uint32_t group)
{
	const struct choice_node *to = best_other(v);

	return pin_is_ready(v, group) ? v->groups[group].pin : to ? to->id : 0;
}

void steadiness_works(struct steadiness *s, uint64_t now_ms)
{
	if (!s->works)
		s->since_ms = now_ms;
	s->works = true;
}

void steadiness_fails(struct steadiness *s, uint64_t now_ms, uint32_t settle_ms)
{
	if (steadiness_holds(s, now_ms, settle_ms)) {
		if (now_ms - s->failed_ms > (uint64_t)settle_ms << (DOUBLINGS_MAX + 1))
			s->failures = 0;
		s->failures += s->failures <= DOUBLINGS_MAX;
		s->failed_ms = now_ms;
	}
	s->works = false;
}

bool steadiness_holds(const struct steadiness *s, uint64_t now_ms, uint32_t settle_ms)
{
	unsigned doublings = s->failures ? s->failures - 1 : 0;

	return s->works && now_ms - s->since_ms >= (uint64_t)settle_ms << doublings;
}
