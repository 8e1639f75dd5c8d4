#include "common/strand.h"

#include "common/clock.h"
#include "common/thread.h"

#include <assert.h>
#include <signal.h>

#define GATHERED_MAX 16
#define ROUNDS_OF_GUESTS 4 /* runs by a helping thread, before the strand's thread takes over */
#define VISITS_MAX 32	   /* in one strand_help */

/* The strands that the calling thread has called since strand_gather. */
static thread_local struct {
	bool gathers;
	unsigned n;
	struct strand *strands[GATHERED_MAX];
} noted;

void strand_init(struct strand *s, uint64_t (*run)(void *ctx), void *ctx, bool quick)
{
	*s = (struct strand){.run = run, .ctx = ctx, .quick = quick};
	pthread_mutex_init(&s->lock, NULL);
	sem_init(&s->wake, 0, 0);
}

void strand_done(struct strand *s)
{
	sem_destroy(&s->wake);
	pthread_mutex_destroy(&s->lock);
}

/* Releases the lock, and wakes the strand's sleeping thread if `needed`. */
static void wake_if(struct strand *s, bool needed)
{
	bool wakes = needed && s->sleeps_until_us != 0;

	if (wakes)
		s->sleeps_until_us = 0;
	pthread_mutex_unlock(&s->lock);
	if (wakes)
		sem_post(&s->wake);
}

static void wake(struct strand *s)
{
	pthread_mutex_lock(&s->lock);
	wake_if(s, !s->busy);
}

void strand_call(struct strand *s)
{
	/* If a call is already pending, its caller has arranged for the strand to run. */
	if (atomic_exchange(&s->called, true))
		return;
	if (noted.gathers && noted.n < GATHERED_MAX)
		noted.strands[noted.n++] = s;
	else
		wake(s);
}

void strand_gather(void)
{
	assert(!noted.gathers);
	noted.gathers = true;
}

void strand_pass_on(void)
{
	while (noted.n > 0)
		wake(noted.strands[--noted.n]);
}

/* Which strands a helping thread runs: the quick ones, all that do not sync, or all. */
enum helps { QUICK_ONES, BRIEF_ONES, ALL };

/* Takes the next one: quick ones first, since others wait for what they report. NULL: there is
 * none. */
static struct strand *next_noted(enum helps which)
{
	unsigned at = 0;

	while (at < noted.n && !noted.strands[at]->quick)
		at++;
	if (at == noted.n && which == QUICK_ONES)
		return NULL;
	if (at == noted.n)
		at = 0;
	while (at < noted.n && which == BRIEF_ONES && noted.strands[at]->syncs)
		at++;
	if (at == noted.n)
		return NULL;
	struct strand *s = noted.strands[at];
	noted.n--;
	for (; at < noted.n; at++)
		noted.strands[at] = noted.strands[at + 1];
	return s;
}

/* Runs a strand that the caller has marked as busy, at most `rounds` times. Lock held, before and
 * after. */
static void work(struct strand *s, unsigned rounds)
{
	do {
		pthread_mutex_unlock(&s->lock);
		atomic_store(&s->called, false);
		uint64_t began_us = s->syncs ? clock_mono_us() : 0;
		uint64_t due_us = s->run(s->ctx);
		if (s->syncs)
			atomic_store_explicit(&s->slow, clock_mono_us() - began_us > STRAND_SYNC_US,
					      memory_order_relaxed);
		pthread_mutex_lock(&s->lock);
		s->due_us = due_us;
	} while (atomic_load(&s->called) && !s->stopping && --rounds > 0);
	s->busy = false;
}

/* Runs a strand if nobody else does. */
static void visit(struct strand *s)
{
	bool needed = false;

	pthread_mutex_lock(&s->lock);
	if (!s->busy && !s->stopping && s->running) {
		s->busy = true;
		/* One sync only, so that the strands that it calls need not wait for a second
		 * sync. */
		work(s, s->syncs ? 1 : ROUNDS_OF_GUESTS);
		needed = atomic_load(&s->called) || s->stopping || s->due_us < s->sleeps_until_us;
	}
	wake_if(s, needed);
}

/* Runs a strand that syncs, and postpones the other noted strands unless the last sync was slow. A
 * fast sync takes about as long as waking their threads, which would also take a processor from
 * work that the sync waits for. Their `called` flags are cleared meanwhile, so that another
 * thread's strand_call still runs them if the disk hangs. */
static void visit_disk(struct strand *s)
{
	struct strand *later[GATHERED_MAX];
	unsigned n = 0;

	if (atomic_load_explicit(&s->slow, memory_order_relaxed))
		strand_pass_on();
	for (; n < noted.n; n++) {
		later[n] = noted.strands[n];
		atomic_store(&later[n]->called, false);
	}
	noted.n = 0;
	visit(s);
	for (unsigned i = 0; i < n; i++)
		strand_call(later[i]);
}

static void help(enum helps which)
{
	struct strand *s;

	for (unsigned visits = 0; visits < VISITS_MAX && (s = next_noted(which)); visits++) {
		if (s->syncs) {
			visit_disk(s);
			continue;
		}
		/* Wake the other strands' threads, so that they do not wait for this slow one. */
		if (!s->quick)
			strand_pass_on();
		visit(s);
	}
	strand_pass_on();
	noted.gathers = false;
}

void strand_help(bool may_stay)
{
	assert(noted.gathers);
	if (!may_stay)
		strand_pass_on();
	help(ALL);
}

void strand_help_briefly(void)
{
	assert(noted.gathers);
	help(BRIEF_ONES);
}

void strand_help_quickly(void)
{
	assert(noted.gathers);
	help(QUICK_ONES);
}

/* Called with the lock held, which is released while sleeping. May return early. */
static void sleep_until(struct strand *s, uint64_t until_us)
{
	struct timespec until = {(time_t)(until_us / 1000000), (long)(until_us % 1000000) * 1000};

	s->sleeps_until_us = until_us;
	pthread_mutex_unlock(&s->lock);
	if (until_us == UINT64_MAX)
		sem_wait(&s->wake);
	else
		sem_clockwait(&s->wake, CLOCK_MONOTONIC, &until);
	pthread_mutex_lock(&s->lock);
	s->sleeps_until_us = 0;
}

static void *main_of_thread(void *arg)
{
	struct strand *s = arg;

	pthread_mutex_lock(&s->lock);
	while (!s->stopping || s->busy) {
		bool due = atomic_load(&s->called) ||
			   (s->due_us != UINT64_MAX && s->due_us <= clock_mono_us());
		if (s->busy || !due) {
			/* Whoever runs it wakes this thread if it is needed. */
			sleep_until(s, s->busy ? UINT64_MAX : s->due_us);
			continue;
		}
		s->busy = true;
		strand_gather();
		work(s, 1);
		pthread_mutex_unlock(&s->lock);
		help(QUICK_ONES);
		pthread_mutex_lock(&s->lock);
	}
	pthread_mutex_unlock(&s->lock);
	return NULL;
}

int strand_start(struct strand *s, const char *name, struct err *e)
{
	pthread_mutex_lock(&s->lock);
	s->running = true;
	pthread_mutex_unlock(&s->lock);
	int rc = thread_start(&s->thread, name, main_of_thread, s);
	if (rc) {
		pthread_mutex_lock(&s->lock);
		s->running = false;
		pthread_mutex_unlock(&s->lock);
		return err_sys(e, ERR_IO, rc, "cannot start the thread %s", name);
	}
	return 0;
}

void strand_stop(struct strand *s)
{
	pthread_mutex_lock(&s->lock);
	bool runs = s->running && !s->stopping;
	s->stopping = true;
	wake_if(s, true);
	if (runs)
		pthread_join(s->thread, NULL);
}
