/* Plans the operations of a load at a fixed rate, whatever the server does.
 *
 * Callers take time slots one after the other. An operation counts as started at its slot, even if
 * all callers were busy then, and no slot is dropped however late it is: a stalled server cannot
 * hide its stall. The slots that are left when the run ends count with the time they have waited,
 * which is less than their latency would have been.
 *
 * Times are those of clock_mono_us. Threads: any; pace_start before all others.
 */
#ifndef DROVER_CONSOLE_TESTING_LOAD_PACE_H
#define DROVER_CONSOLE_TESTING_LOAD_PACE_H

#include <stdatomic.h>
#include <stdint.h>

struct load_pace {
	double gap_us; /* between two slots; 0: no fixed rate */
	uint64_t first_us;
	_Atomic uint64_t taken;
};

/* `rate`: operations a second; 0 or less: no limit. */
void pace_start(struct load_pace *p, double rate, uint64_t first_us);
static inline bool pace_limits(const struct load_pace *p)
{
	return p->gap_us > 0;
}

/* Takes the next slot and returns its time, which may be past or to come. Only if pace_limits. */
uint64_t pace_take(struct load_pace *p);
/* Gives up the slots before until_us without counting them: those of a warm-up. */
void pace_skip(struct load_pace *p, uint64_t until_us);
/* Number of slots before now_us that nobody has taken yet. */
uint64_t pace_behind(const struct load_pace *p, uint64_t now_us);

/* Ends the run at now_us, when no caller takes slots any more. Passes the slots before until_us
 * that nobody took to `each`, with the time they have waited. They come in at most PACE_GROUPS_MAX
 * groups of neighbours, so that an absurd rate takes no longer. */
#define PACE_GROUPS_MAX 100000
void pace_abandon(struct load_pace *p, uint64_t until_us, uint64_t now_us,
		  void (*each)(void *ctx, uint64_t waited_us, uint64_t n), void *ctx);

#endif
