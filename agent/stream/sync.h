/* A replica's connection to a source: a state machine without clock, link or thread.
 *
 *   disconnected --due--> connecting --first frame--> syncing <--> synced
 *        ^                    |                          |            |
 *        +---- no link, or silence -----------------------------------+
 *
 * The sources are tried one after another without a pause. When a round has tried all of them, the
 * replica pauses for 1 s, 2 s, 4 s ... 60 s, randomly varied by up to a quarter. After max_retries
 * failed attempts in a row, the pause between rounds is a minute, and sync_gave_up() returns true.
 */
#ifndef DROVER_AGENT_STREAM_SYNC_H
#define DROVER_AGENT_STREAM_SYNC_H

#include "common/prng.h"

#include <stdint.h>

#define SYNC_PAUSE_MIN_MS 1000
#define SYNC_PAUSE_MAX_MS 60000
#define SYNC_SILENCE_MS 2000 /* a source sends something every 200 ms */

enum sync_state { SYNC_DISCONNECTED, SYNC_CONNECTING, SYNC_SYNCING, SYNC_SYNCED };

struct sync {
	enum sync_state state;
	uint32_t sources_n;
	uint32_t source;  /* the one that is tried or followed */
	uint32_t retries; /* failed attempts in a row */
	uint32_t max_retries;
	uint64_t due_ms;   /* DISCONNECTED: time of the next attempt */
	uint64_t heard_ms; /* otherwise: start of the attempt, or the last frame */
	struct prng prng;
};

/* The first attempt is due at once, at the source `first`. */
void sync_init(struct sync *s, uint32_t sources_n, uint32_t first, uint32_t max_retries,
	       uint64_t seed, uint64_t now_ms);
bool sync_due(const struct sync *s, uint64_t now_ms);
void sync_dialing(struct sync *s, uint64_t now_ms);
/* A frame arrived; `synced`: (nearly) everything that the source has is applied. */
void sync_heard(struct sync *s, bool synced, uint64_t now_ms);
/* Was nothing heard for too long? Then the link is useless. */
bool sync_silent(const struct sync *s, uint64_t now_ms);
/* The attempt failed, or the link was lost. */
void sync_lost(struct sync *s, uint64_t now_ms);
/* Following this source cannot work, however often it is tried. If it was the last of a round, the
 * pause is the longest. */
void sync_refused(struct sync *s, uint64_t now_ms);
/* Shortens the current pause to SYNC_PAUSE_MIN_MS. */
void sync_hurry(struct sync *s, uint64_t now_ms);
bool sync_gave_up(const struct sync *s);
const char *sync_state_name(enum sync_state state);

#endif
