#include "console/watch/ui/views/terms.h"

#include <stdio.h>

#define NAME_W 10

int terms_height(size_t nodes, bool roles)
{
	return 3 + (roles ? (int)nodes : 0);
}

/* The role of a node in an interval. */
enum look { LOOK_UNKNOWN, LOOK_DOWN, LOOK_LEADER, LOOK_CANDIDATE, LOOK_FOLLOWER, LOOK_OTHER };

static enum look look_of(const struct sample *s, const struct group_status *g)
{
	if (s && s->state == NODE_DOWN)
		return LOOK_DOWN;
	switch (g ? g->role : ROLE_NONE) {
	case ROLE_LEADER:
		return LOOK_LEADER;
	case ROLE_CANDIDATE:
		return LOOK_CANDIDATE;
	case ROLE_FOLLOWER:
		return LOOK_FOLLOWER;
	case ROLE_LEARNER:
	case ROLE_REPLICA:
		return LOOK_OTHER;
	default:
		return LOOK_UNKNOWN;
	}
}

static void learn(struct terms *terms, const struct model *m, unsigned group,
		  const struct timeline *t)
{
	size_t nodes = model_nodes(m) < CONF_NODES_MAX ? model_nodes(m) : CONF_NODES_MAX;
	int known = 0;

	if (terms->group == group && terms->nodes == nodes &&
	    terms->past_version == model_past_version(m))
		known = timeline_reuse(&terms->line, t, terms->pieces, sizeof terms->pieces[0]);
	terms->line = *t;
	terms->group = group;
	terms->nodes = nodes;
	terms->past_version = model_past_version(m);
	for (int k = known; k < t->n; k++) {
		struct term_piece *piece = &terms->pieces[k];
		uint64_t at_us = timeline_end(t, k);
		*piece = (struct term_piece){.leader = model_leader(m, group, at_us)};
		for (size_t i = 0; i < nodes; i++) {
			const struct sample *s = model_at(m, i, at_us);
			const struct group_status *g =
				s && s->reported ? sample_group(s, group) : NULL;
			piece->looks[i] = look_of(s, g);
			if (g && g->term > piece->term)
				piece->term = g->term;
		}
	}
}

/* Writes as much of the leader's name and the term as fits. */
static void draw_stretch(const struct model *m, struct pane bar, int from, int to,
			 const struct term_piece *is)
{
	enum style style = style_of_node(is->leader);
	const char *name = model_node_name(m, is->leader);
	char text[LINK_NAME_MAX + 32];

	pane_fill(bar, 1, from, to - from, style, pane_glyph_of(GLYPH_FULL));
	snprintf(text, sizeof text, " %s term %llu ", name, (unsigned long long)is->term);
	if (pane_width(text) > to - from - 2)
		snprintf(text, sizeof text, " %s ", name);
	if (pane_width(text) > to - from - 2)
		snprintf(text, sizeof text, "%s", name);
	if (pane_width(text) <= to - from)
		pane_put(bar, 1, from + (to - from - pane_width(text)) / 2, style, text);
}

static void draw_bar(const struct terms *terms, const struct model *m, struct pane bar)
{
	const struct timeline *t = &terms->line;
	const struct term_piece *pieces = terms->pieces;
	int events[TIMELINE_PIECES_MAX], from = 0;

	for (int i = 1; i <= t->n; i++) {
		/* Without a leader, the term may change within one bar. */
		if (i < t->n && pieces[i].leader == pieces[from].leader &&
		    (!pieces[i].leader || pieces[i].term == pieces[from].term))
			continue;
		if (pieces[from].leader)
			draw_stretch(m, bar, from, i, &pieces[from]);
		else
			pane_fill(bar, 1, from, i - from, STYLE_BAD, pane_glyph_of(GLYPH_DOT));
		from = i;
	}
	for (int i = 0; i < t->n; i++)
		if (!model_knows(m, timeline_end(t, i)))
			pane_char(bar, 1, i, STYLE_DIM, '?');
	/* A change from one leader to another is also an election, whatever else happened in that
	 * interval. */
	timeline_events(t, m, (int)terms->group, events);
	for (int i = 1; i < t->n; i++) {
		const struct term_piece *before = &pieces[i - 1];
		bool follows =
			pieces[i].leader && before->leader &&
			(pieces[i].leader != before->leader || pieces[i].term != before->term);
		if (follows || events[i] == EVENT_ELECTION || events[i] == EVENT_LEADER)
			pane_glyph(bar, 1, i, STYLE_WARN, GLYPH_RISING);
	}
}

static void draw_looks(const struct terms *terms, size_t node, enum style style, struct pane bar,
		       int y)
{
	static const enum glyph glyphs[] = {
		[LOOK_DOWN] = GLYPH_CROSS,	 [LOOK_LEADER] = GLYPH_FULL,
		[LOOK_CANDIDATE] = GLYPH_RISING, [LOOK_FOLLOWER] = GLYPH_ACROSS,
		[LOOK_OTHER] = GLYPH_DOT,
	};
	int from = 0;

	for (int x = 1; x <= terms->line.n; x++) {
		enum look look = terms->pieces[from].looks[node];
		if (x < terms->line.n && terms->pieces[x].looks[node] == look)
			continue;
		if (look == LOOK_UNKNOWN)
			pane_fill(bar, y, from, x - from, STYLE_DIM, '?');
		else
			pane_fill(bar, y, from, x - from,
				  look == LOOK_DOWN	   ? STYLE_BAD
				  : look == LOOK_CANDIDATE ? STYLE_WARN
							   : style,
				  pane_glyph_of(glyphs[look]));
		from = x;
	}
}

static void draw_head(struct pane p, bool roles)
{
	static const struct {
		enum glyph glyph;
		const char *name;
		bool role;
	} signs[] = {
		{GLYPH_RISING, "election", false}, {GLYPH_DOT, "no leader", false},
		{GLYPH_FULL, "leader", true},	   {GLYPH_ACROSS, "follower", true},
		{GLYPH_CROSS, "down", true},
	};
	int x = pane_put(p, 0, 0, STYLE_HEAD, "Terms") + 2;

	for (size_t i = 0; i < sizeof signs / sizeof signs[0]; i++) {
		if (signs[i].role && !roles)
			continue;
		x = pane_glyph(p, 0, x, STYLE_DIM, signs[i].glyph) + 1;
		x = pane_put(p, 0, x, STYLE_DIM, signs[i].name) + 2;
	}
	pane_put(p, 0, x, STYLE_DIM, "? unknown");
}

void terms_draw(struct terms *terms, const struct model *m, unsigned group, uint64_t at_us,
		uint64_t span_us, bool roles, struct pane p)
{
	struct pane bar = pane_part(p, 0, NAME_W, p.h, p.w - NAME_W - 1);
	struct timeline t = timeline_of(at_us, span_us, bar.w);
	int y = 2;

	bar.w = t.n;
	learn(terms, m, group, &t);
	draw_head(p, roles);
	draw_bar(terms, m, bar);
	for (size_t i = 0; i < terms->nodes && roles; i++, y++) {
		const struct model_node *node = model_node(m, i);
		enum style style = style_of_node(node->id);
		pane_cell(p, y, 2, NAME_W - 3, false, style, node->name);
		draw_looks(terms, i, style, bar, y);
	}
	timeline_axis(&t, bar, y);
}
