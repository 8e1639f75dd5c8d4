#include "agent/stream/sync.h"

void sync_init(struct sync *s, uint32_t sources_n, uint32_t first, uint32_t max_retries,
	       uint64_t seed, uint64_t now_ms)
{
	*s = (struct sync){.sources_n = sources_n ? sources_n : 1,
			   .max_retries = max_retries,
			   .due_ms = now_ms,
			   .prng = {.state = seed}};
	s->source = first % s->sources_n;
}

bool sync_due(const struct sync *s, uint64_t now_ms)
{
	return s->state == SYNC_DISCONNECTED && now_ms >= s->due_ms;
}

void sync_dialing(struct sync *s, uint64_t now_ms)
{
	s->state = SYNC_CONNECTING;
	s->heard_ms = now_ms;
}

void sync_heard(struct sync *s, bool synced, uint64_t now_ms)
{
	if (s->state == SYNC_DISCONNECTED)
		return;
	s->heard_ms = now_ms;
	s->retries = 0;
	s->state = synced ? SYNC_SYNCED : SYNC_SYNCING;
}

bool sync_silent(const struct sync *s, uint64_t now_ms)
{
	return s->state != SYNC_DISCONNECTED && now_ms >= s->heard_ms + SYNC_SILENCE_MS;
}

bool sync_gave_up(const struct sync *s)
{
	return s->retries >= s->max_retries;
}

/* Varies the pause by up to a quarter, so that replicas that lost the same source do not all come
 * back at the same time. */
static uint64_t jittered(struct sync *s, uint64_t ms)
{
	return ms - ms / 4 + prng_below(&s->prng, (uint32_t)(ms / 2) + 1);
}

static bool round_ended(const struct sync *s)
{
	return s->retries % s->sources_n == 0;
}

static uint64_t pause_ms(struct sync *s)
{
	uint64_t pause = SYNC_PAUSE_MIN_MS;

	if (!round_ended(s))
		return prng_below(&s->prng, 50);
	if (sync_gave_up(s))
		return jittered(s, SYNC_PAUSE_MAX_MS);
	for (uint32_t round = s->retries / s->sources_n; round > 1 && pause < SYNC_PAUSE_MAX_MS;
	     round--)
		pause *= 2;
	return jittered(s, pause < SYNC_PAUSE_MAX_MS ? pause : SYNC_PAUSE_MAX_MS);
}

void sync_lost(struct sync *s, uint64_t now_ms)
{
	s->state = SYNC_DISCONNECTED;
	s->retries++;
	s->source = (s->source + 1) % s->sources_n;
	s->due_ms = now_ms + pause_ms(s);
}

void sync_refused(struct sync *s, uint64_t now_ms)
{
	sync_lost(s, now_ms);
	if (round_ended(s))
		s->due_ms = now_ms + jittered(s, SYNC_PAUSE_MAX_MS);
}

void sync_hurry(struct sync *s, uint64_t now_ms)
{
	if (s->due_ms > now_ms + SYNC_PAUSE_MIN_MS)
		s->due_ms = now_ms + SYNC_PAUSE_MIN_MS;
}

const char *sync_state_name(enum sync_state state)
{
	static const char *const names[] = {"disconnected", "connecting", "syncing", "synced"};

	return names[state];
}
