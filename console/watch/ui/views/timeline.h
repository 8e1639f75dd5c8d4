/* Divides a period of time into equal intervals, which correspond to the columns of a graph.
 *
 * Intervals begin at multiples of their length. A graph therefore moves by whole intervals, and the
 * values before the newest one stay the same. This also allows `struct series` to ask the model
 * only for new intervals.
 */
#ifndef DROVER_CONSOLE_WATCH_UI_VIEWS_TIMELINE_H
#define DROVER_CONSOLE_WATCH_UI_VIEWS_TIMELINE_H

#include "console/watch/model/model.h"
#include "console/watch/ui/drawing/pane.h"

#define TIMELINE_PIECES_MAX 512 /* two for each column of a wide terminal */

struct timeline {
	uint64_t from_us, piece_us;
	uint64_t at_us; /* the shown moment, which is in the last interval */
	int n;		/* 1 to TIMELINE_PIECES_MAX */
};

struct timeline timeline_of(uint64_t at_us, uint64_t span_us, int n);
/* Returns the interval that contains the moment; -1: it is outside, or later than the shown
 * moment. */
int timeline_piece(const struct timeline *t, uint64_t at_us);
/* Returns the last moment of an interval that is known at the shown moment. */
uint64_t timeline_end(const struct timeline *t, int piece);

/* Moves what is known about the intervals of `before`, `size` bytes for each, to their places in t.
 * Returns how many of t's first intervals need not be computed again. */
int timeline_reuse(const struct timeline *before, const struct timeline *t, void *pieces,
		   size_t size);

/* The values of a metric over a timeline, kept between drawings. Zeroed: empty. */
struct series {
	struct timeline line;
	uint32_t node; /* id */
	enum metric metric;
	int group;
	uint64_t past_version;
	double values[TIMELINE_PIECES_MAX];
};
/* Updates the values for node i. Returns s->values, which has t->n of them. */
const double *series_take(struct series *s, const struct model *m, size_t i, enum metric metric,
			  int group, const struct timeline *t);

/* Returns the kind of the most serious event in each interval, or -1. Leaders and elections of
 * other groups are ignored; group -1: none are ignored. */
void timeline_events(const struct timeline *t, const struct model *m, int group, int *ret_kinds);
/* An event kind has the same symbol and style everywhere. */
void timeline_look(enum event_kind kind, enum style *ret_style, enum glyph *ret_glyph);
/* The symbol of an event kind in a graph; false: it is not shown there. */
bool timeline_sign(int kind, enum style *ret_style, enum glyph *ret_glyph);

/* "30s", "1m", "2m40s", "1h" */
void timeline_ago(uint64_t us, char *ret_text, size_t size);
/* Labels the columns of a graph with their age. */
void timeline_axis(const struct timeline *t, struct pane p, int y);

#endif
