/* Flow control for a slow line to the terminal.
 *
 * ssh buffers any amount of output, so writes do not block while the screen falls ever further
 * behind. Therefore a drawing may be followed by a status request, which the terminal answers when
 * it has come that far. Until then, and for a while after a late answer, the screen should be drawn
 * only for keys. A terminal that does not answer the first request gets no more.
 *
 * Threads: pure.
 */
#ifndef DROVER_CONSOLE_WATCH_UI_DRAWING_FLOW_H
#define DROVER_CONSOLE_WATCH_UI_DRAWING_FLOW_H

#include <stdint.h>

#define FLOW_REQUEST "\033[5n"
#define FLOW_ANSWER "\033[0n"

/* Zeroed at first. */
struct flow {
	bool awaits, answers, slow;
	uint64_t asked_ms, free_ms;
	uint64_t shortest_ms; /* round trip */
};

/* Whether to send a request now. */
bool flow_ask(struct flow *f, uint64_t now_ms);
void flow_answered(struct flow *f, uint64_t now_ms);
bool flow_is_free(const struct flow *f, uint64_t now_ms);

#endif
