/* Shows the link between each ordered pair of nodes: rows send, columns receive. */
#ifndef DROVER_CONSOLE_WATCH_UI_VIEWS_LINKS_H
#define DROVER_CONSOLE_WATCH_UI_VIEWS_LINKS_H

#include "console/watch/model/model.h"
#include "console/watch/ui/drawing/pane.h"

/* The state of the link from one node to another. */
struct way {
	enum {
		WAY_UNKNOWN, /* the sender reports nothing */
		WAY_OPEN,
		WAY_SILENT, /* connected, but nothing has arrived for WAY_SILENT_MS */
		WAY_FAULTY, /* connected, with injected faults */
		WAY_BROKEN, /* not connected */
		WAY_CUT,    /* by an injected fault */
	} state;
	uint32_t fault_left_ms;
	int64_t rtt_us, heard_ms; /* -1: unknown */
	uint64_t queued_bytes;
	char faults[80]; /* "delay 100ms, loss 5%" */
};
/* Idle peers ping each other once a second (agent/node/live_stats.c). */
#define WAY_SILENT_MS 2500

struct way links_way(const struct model *m, size_t from, size_t to, uint64_t at_us);
/* Describes a link in w columns, with fewer details if there is less room. */
void links_text(const struct way *way, int w, char *ret_text, size_t size);

int links_height(size_t nodes);
void links_draw(const struct model *m, uint64_t at_us, struct pane p);

#endif
