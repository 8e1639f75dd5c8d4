#include "console/watch/ui/views/timeline.h"

#include "common/clock.h"

#include <stdio.h>
#include <string.h>

struct timeline timeline_of(uint64_t at_us, uint64_t span_us, int n)
{
	struct timeline t = {.at_us = at_us, .n = n};

	if (n < 1)
		t.n = 1;
	if (n > TIMELINE_PIECES_MAX)
		t.n = TIMELINE_PIECES_MAX;
	t.piece_us = span_us / (uint64_t)t.n + 1;
	uint64_t last = at_us / t.piece_us, before = (uint64_t)t.n - 1;
	t.from_us = last > before ? (last - before) * t.piece_us : 0;
	return t;
}

int timeline_piece(const struct timeline *t, uint64_t at_us)
{
	if (at_us < t->from_us || at_us > t->at_us)
		return -1;
	uint64_t piece = (at_us - t->from_us) / t->piece_us;
	return piece < (uint64_t)t->n ? (int)piece : -1;
}

uint64_t timeline_end(const struct timeline *t, int piece)
{
	uint64_t end_us = t->from_us + (uint64_t)(piece + 1) * t->piece_us - 1;

	return end_us < t->at_us ? end_us : t->at_us;
}

int timeline_reuse(const struct timeline *before, const struct timeline *t, void *pieces,
		   size_t size)
{
	if (before->piece_us != t->piece_us || before->n != t->n || t->at_us < before->at_us)
		return 0;
	uint64_t moved = (t->from_us - before->from_us) / t->piece_us;
	if (moved >= (uint64_t)t->n)
		return 0;
	/* The previously last interval was incomplete, so it is not reused. */
	int whole = t->n - 1 - (int)moved;
	memmove(pieces, (char *)pieces + moved * size, (size_t)whole * size);
	return whole;
}

const double *series_take(struct series *s, const struct model *m, size_t i, enum metric metric,
			  int group, const struct timeline *t)
{
	uint32_t node = model_node(m, i)->id;
	int known = 0;

	if (s->node == node && s->metric == metric && s->group == group &&
	    s->past_version == model_past_version(m))
		known = timeline_reuse(&s->line, t, s->values, sizeof s->values[0]);
	s->line = *t;
	s->node = node;
	s->metric = metric;
	s->group = group;
	s->past_version = model_past_version(m);
	/* The last interval ends at the shown moment, because later events are not known at that
	 * time. */
	uint64_t last_us = t->from_us + (uint64_t)(t->n - 1) * t->piece_us;
	if (known < t->n - 1)
		model_series(m, i, metric, group, t->from_us + (uint64_t)known * t->piece_us,
			     last_us, (size_t)(t->n - 1 - known), s->values + known);
	model_series(m, i, metric, group, last_us, t->at_us + 1, 1, s->values + t->n - 1);
	return s->values;
}

static int gravity(int kind)
{
	switch (kind) {
	case EVENT_FAULT:
		return 5;
	/* If a leader fails, the new leader is the more important event. */
	case EVENT_LEADER:
		return 4;
	case EVENT_DOWN:
		return 3;
	case EVENT_ELECTION:
		return 2;
	case EVENT_HEALED:
		return 1;
	default:
		return 0;
	}
}

void timeline_events(const struct timeline *t, const struct model *m, int group, int *ret_kinds)
{
	size_t end = model_events_until(m, t->at_us);

	for (int i = 0; i < t->n; i++)
		ret_kinds[i] = -1;
	for (size_t i = end; i > 0; i--) {
		const struct model_event *e = model_event(m, i - 1);
		if (e->at_us < t->from_us)
			return;
		int piece = timeline_piece(t, e->at_us);
		bool elsewhere = group >= 0 && e->group >= 0 && e->group != group;
		if (piece >= 0 && !elsewhere && gravity(e->kind) > gravity(ret_kinds[piece]))
			ret_kinds[piece] = e->kind;
	}
}

void timeline_look(enum event_kind kind, enum style *ret_style, enum glyph *ret_glyph)
{
	static const struct {
		enum style style;
		enum glyph glyph;
	} looks[EVENT_KINDS] = {
		[EVENT_ELECTION] = {STYLE_WARN, GLYPH_RISING},
		[EVENT_LEADER] = {STYLE_LEADER, GLYPH_LEADER},
		[EVENT_UP] = {STYLE_GOOD, GLYPH_UP},
		[EVENT_DOWN] = {STYLE_BAD, GLYPH_DOWN},
		[EVENT_PAUSED] = {STYLE_WARN, GLYPH_HALF},
		[EVENT_UNREACHABLE] = {STYLE_WARN, GLYPH_HALF},
		[EVENT_FAULT] = {STYLE_BAD, GLYPH_CROSS},
		[EVENT_HEALED] = {STYLE_GOOD, GLYPH_MARK},
		[EVENT_MEMBER] = {STYLE_STRONG, GLYPH_DOT},
		[EVENT_SNAPSHOT] = {STYLE_PLAIN, GLYPH_FULL},
		[EVENT_COMMAND] = {STYLE_STRONG, GLYPH_ARROW},
		[EVENT_PROBLEM] = {STYLE_WARN, GLYPH_CROSS},
	};

	*ret_style = looks[kind].style;
	*ret_glyph = looks[kind].glyph;
}

bool timeline_sign(int kind, enum style *ret_style, enum glyph *ret_glyph)
{
	if (gravity(kind) == 0)
		return false;
	timeline_look((enum event_kind)kind, ret_style, ret_glyph);
	return true;
}

void timeline_ago(uint64_t us, char *ret_text, size_t size)
{
	unsigned s = (unsigned)((us + 500000) / 1000000);

	if (s >= 3600 && s % 3600 < 60)
		snprintf(ret_text, size, "%uh", s / 3600);
	else if (s >= 60 && s % 60 == 0)
		snprintf(ret_text, size, "%um", s / 60);
	else if (s >= 60)
		snprintf(ret_text, size, "%um%02us", s / 60, s % 60);
	else
		snprintf(ret_text, size, "%us", s);
}

void timeline_axis(const struct timeline *t, struct pane p, int y)
{
	uint64_t span_us = (uint64_t)t->n * t->piece_us;
	char ago[16], when[32];
	int x = 0;

	pane_fill(p, y, 0, p.w, STYLE_FRAME, pane_glyph_of(GLYPH_ACROSS));
	timeline_ago(span_us, ago, sizeof ago);
	x = pane_printf(p, y, 0, STYLE_DIM, "-%s ", ago);
	clock_format(t->at_us, when);
	if (p.w < x + 10)
		return;
	pane_printf(p, y, p.w - 9, STYLE_DIM, " %.8s", when + 11);
	timeline_ago(span_us / 2, ago, sizeof ago);
	if (p.w / 2 > x + 2 && p.w - 9 > p.w / 2 + 8)
		pane_printf(p, y, p.w / 2 - 1, STYLE_DIM, " -%s ", ago);
}
