#include "console/fs/mount/ticker.h"

#include "common/clock.h"
#include "common/cond.h"
#include "console/fs/mount/save.h"

#include <malloc.h>

#define AT_ONCE 64

static void look_at(struct inode *i, uint64_t now_ms, bool pressed, bool hurry)
{
	struct inode_waiter *ready = NULL;

	pthread_mutex_lock(&i->lock);
	uint64_t age_ms = now_ms - i->since_ms;
	if (pressed && i->filling && i->filling->used > FS_INLINE_MAX)
		save_seal(i, &ready);
	if (i->making.open && age_ms >= TICKER_MAKE_MS)
		save_make(i, &ready);
	if (hurry || age_ms >= TICKER_SAVE_MS)
		save_begin_all(i, &ready);
	pthread_mutex_unlock(&i->lock);
	inode_tell(ready);
}

/* Looks at all unsaved inodes, a few at a time, since their locks come before the table's. */
static void look_at_all(struct mount *m, bool pressed, bool hurry)
{
	struct inode *some[AT_ONCE];
	size_t n = AT_ONCE, skip = 0;
	uint64_t now_ms = clock_mono_ms();

	while (n == AT_ONCE) {
		n = 0;
		pthread_mutex_lock(&m->table_lock);
		struct inode *i = m->unsaved;
		for (size_t k = 0; i && k < skip; k++)
			i = i->next_unsaved;
		for (; i && n < AT_ONCE; i = i->next_unsaved) {
			i->refs++;
			some[n++] = i;
		}
		pthread_mutex_unlock(&m->table_lock);
		for (size_t k = 0; k < n; k++) {
			look_at(some[k], now_ms, pressed, hurry);
			inode_put(some[k]);
		}
		skip += n;
	}
}

static void wait(struct mount *m, uint32_t ms)
{
	cond_wait_us(&m->tick, &m->table_lock, ms * 1000ull);
}

static void *run(void *ctx)
{
	struct mount *m = ctx;
	bool idle = false;

	pthread_mutex_lock(&m->table_lock);
	for (;;) {
		bool pressed = m->pressed, hurry = m->hurry;
		m->pressed = false;
		m->ticking = m->unsaved != NULL;
		bool work = m->ticking || pressed;
		pthread_mutex_unlock(&m->table_lock);
		if (work) {
			look_at_all(m, pressed, hurry);
		} else if (!idle) {
			malloc_trim(0);
		}
		idle = !work;
		pthread_mutex_lock(&m->table_lock);
		if (work)
			wait(m, TICKER_MS);
		else if (!m->unsaved && !m->pressed)
			wait(m, idle ? 60000 : 1000);
	}
	return NULL;
}

int ticker_start(struct mount *m, struct err *e)
{
	cond_init_monotonic(&m->tick);
	pthread_t thread;
	int rc = pthread_create(&thread, NULL, run, m);

	return rc ? err_sys(e, ERR_NOMEM, rc, "cannot start the write-back thread") : 0;
}

void ticker_press(struct mount *m)
{
	pthread_mutex_lock(&m->table_lock);
	if (!m->pressed) {
		m->pressed = true;
		pthread_cond_signal(&m->tick);
	}
	pthread_mutex_unlock(&m->table_lock);
}

bool ticker_save_all(struct mount *m, uint32_t wait_ms)
{
	uint64_t end_ms = clock_mono_ms() + wait_ms;

	pthread_mutex_lock(&m->table_lock);
	m->hurry = true;
	while (m->unsaved && clock_mono_ms() < end_ms)
		wait(m, TICKER_MS);
	bool left = m->unsaved != NULL;
	pthread_mutex_unlock(&m->table_lock);
	return !left;
}
