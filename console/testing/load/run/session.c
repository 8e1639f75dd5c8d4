#include "console/testing/load/run/session.h"

#include "common/clock.h"

#include <string.h>
#include <time.h>

#define PAUSE_FIRST_MS 5
#define PAUSE_MAX_MS 200 /* a longer one would make outages look longer than they were */
#define LOOK_MS 50	 /* interval at which a waiting caller looks whether it should stop */

void session_init(struct session *s, const struct source_kind *kind,
		  const struct connect_options *options, const atomic_bool *stop,
		  bool (*stopped)(void), uint64_t patience_ms, uint64_t seed)
{
	*s = (struct session){.kind = kind,
			      .options = options,
			      .stop = stop,
			      .stopped = stopped,
			      .patience_ms = patience_ms,
			      .random = (seed + 1) * UINT64_C(0x9e3779b97f4a7c15)};
}

static void disconnect(struct session *s)
{
	if (s->source)
		s->kind->close(s->source);
	s->source = NULL;
}

void session_done(struct session *s)
{
	disconnect(s);
}

int session_ready(struct session *s, struct err *e)
{
	return s->source ? 0 : s->kind->open(&s->source, s->options, e);
}

/* xorshift64*, scaled by a multiplication: uniform for n below 2^32, and nearly so above. */
uint64_t session_random(struct session *s, uint64_t n)
{
	uint64_t x = s->random;

	x ^= x >> 12;
	x ^= x << 25;
	x ^= x >> 27;
	s->random = x;
	x *= UINT64_C(0x2545f4914f6cdd1d);
	return (uint64_t)((unsigned __int128)x * n >> 64);
}

static bool ends(const struct session *s)
{
	return atomic_load(s->stop) || (s->stopped && s->stopped());
}

static void pause_ms(const struct session *s, uint64_t ms)
{
	while (ms && !ends(s)) {
		uint64_t part = ms < LOOK_MS ? ms : LOOK_MS;
		nanosleep(&(struct timespec){.tv_nsec = (long)part * 1000000}, NULL);
		ms -= part;
	}
}

static bool loses_connection(int rc)
{
	return session_is_unknown(rc) || rc == ERR_UNREACHABLE || rc == ERR_CLOSED;
}

bool session_is_temporary(int rc)
{
	return loses_connection(rc) || rc == ERR_CONFLICT || rc == ERR_LOCKED || rc == ERR_BUSY;
}

bool session_retry(struct session *s, int rc)
{
	uint64_t now_ms = clock_mono_ms(), longest_ms;

	if (!session_is_temporary(rc))
		return false;
	if (loses_connection(rc))
		disconnect(s);
	if (s->failures++ == 0)
		s->failing_since_ms = now_ms;
	if (ends(s) || now_ms - s->failing_since_ms >= s->patience_ms)
		return false;
	longest_ms = s->failures > 5 ? PAUSE_MAX_MS : PAUSE_FIRST_MS << s->failures;
	pause_ms(s, longest_ms / 2 + session_random(s, longest_ms / 2 + 1));
	return !ends(s);
}
