#include "agent/base/pauses.h"

#include "agent/base/event_log.h"
#include "common/log.h"

#include <signal.h>
#include <stdatomic.h>
#include <time.h>

#define AGAIN_MS 100
#define JUST_NOW_MS 1000

static uint64_t seen_ms, asked_ms;
static atomic_uint_fast64_t ended_ms, sum_ms;

/* CLOCK_BOOTTIME also counts while the machine sleeps. */
static uint64_t now(void)
{
	struct timespec t;

	clock_gettime(CLOCK_BOOTTIME, &t);
	return (uint64_t)t.tv_sec * 1000 + (uint64_t)t.tv_nsec / 1000000;
}

static void only_continue(sigset_t *ret_set)
{
	sigemptyset(ret_set);
	sigaddset(ret_set, SIGCONT);
}

void pauses_begin(void)
{
	sigset_t set;

	only_continue(&set);
	pthread_sigmask(SIG_BLOCK, &set, NULL);
}

/* Was the process stopped and continued? SIGCONT stays pending from then on, before any thread
 * runs. */
static bool was_continued(void)
{
	const struct timespec at_once = {0};
	sigset_t set;

	only_continue(&set);
	return sigtimedwait(&set, NULL, &at_once) == SIGCONT;
}

static void tell(uint64_t gap_ms, bool waited, bool stopped)
{
	static struct log_limit limit;
	double gap_s = (double)gap_ms / 1e3;
	uint64_t left_out;

	if (!log_allowed(&limit, &left_out))
		return;
	if (stopped)
		event_log(LOG_WARN, EVENT_OF(PAUSE),
			  EVENT_LINE_PAUSE " for %.1f s (SIGSTOP, or a debugger)", gap_s);
	else if (waited)
		event_log(
			LOG_WARN, EVENT_ABOUT(NOTICE, "not_running"),
			"this process did not run for %.1f s: the host was overloaded or suspended",
			gap_s);
	else
		event_log(LOG_WARN, EVENT_ABOUT(NOTICE, "held_up"),
			  "this process was held up for %.1f s in its work: the host or disk was "
			  "overloaded",
			  gap_s);
}

void pause_look(uint32_t bear_ms, bool waited)
{
	uint64_t now_ms = now(), gap_ms = seen_ms ? now_ms - seen_ms : 0;

	seen_ms = now_ms;
	if (gap_ms < bear_ms && now_ms < asked_ms + AGAIN_MS)
		return;
	asked_ms = now_ms;
	/* Consume a pending SIGCONT even after a short gap, or it would be taken for the cause of a
	 * later pause. */
	bool stopped = was_continued();
	if (gap_ms < bear_ms)
		return;
	atomic_store(&ended_ms, now_ms);
	atomic_fetch_add(&sum_ms, gap_ms);
	tell(gap_ms, waited, stopped);
}

bool pause_was_just_now(void)
{
	uint64_t at_ms = atomic_load(&ended_ms);

	return at_ms != 0 && now() < at_ms + JUST_NOW_MS;
}

uint64_t pauses_ms(void)
{
	return atomic_load(&sum_ms);
}
