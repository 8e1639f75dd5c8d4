/* Determines which moment is shown: the newest one, a fixed earlier one, or one that advances while
 * a recording is played.
 *
 * Pure. Times are those of the news, in us.
 */
#ifndef DROVER_CONSOLE_WATCH_UI_SCRUB_H
#define DROVER_CONSOLE_WATCH_UI_SCRUB_H

#include <stdint.h>

struct scrub_bar {
	bool live;	/* follows the newest moment */
	bool playing;	/* otherwise it is paused; ignored if live */
	double speed;	/* 1: original speed */
	uint64_t at_us; /* if not live */
	uint64_t begin_us, end_us;
	bool loading;	  /* the recording is still being read, so its end moves */
	bool at_end;	  /* stays at the end of a recording, also while that moves */
	uint64_t tick_us; /* the wall clock at the last scrub_tick */
};

/* A replay starts playing from its beginning. */
void scrub_init(struct scrub_bar *s, bool replay);
/* Returns the moment to show. */
uint64_t scrub_tick(struct scrub_bar *s, uint64_t wall_us, uint64_t begin_us, uint64_t end_us);
/* Moves by this number of seconds. Moving back leaves live mode; reaching the end of a live session
 * returns to it. */
void scrub_move(struct scrub_bar *s, double seconds, bool replay);
void scrub_go(struct scrub_bar *s, uint64_t at_us);
void scrub_pause(struct scrub_bar *s);
/* Doubles or halves the speed, between 1/8 and 64. */
void scrub_faster(struct scrub_bar *s, bool faster);

#endif
