#include "agent/base/log_queue.h"

#include "common/clock.h"
#include "common/cond.h"
#include "common/log.h"
#include "common/thread.h"

#include <stdlib.h>
#include <string.h>

#define WAIT_MS 50

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER; /* guards all of these */
static pthread_cond_t changed;
static bool is_on, is_stuck;
static uint64_t added, written, dropped;
static struct queued_line {
	enum log_level level;
	char *text;
} lines[LOG_QUEUE_LINES];

static bool take(enum log_level level, const char *line)
{
	pthread_mutex_lock(&lock);
	bool takes = is_on || written < added;
	char *text = takes && added - written < LOG_QUEUE_LINES ? strdup(line) : NULL;
	dropped += takes && !text;
	if (text) {
		lines[added++ % LOG_QUEUE_LINES] = (struct queued_line){level, text};
		pthread_cond_broadcast(&changed);
		uint64_t number = added, until_ms = clock_mono_ms() + WAIT_MS;
		while (written < number && !is_stuck)
			is_stuck =
				cond_wait_until_ms(&changed, &lock, until_ms) && written < number;
	}
	pthread_mutex_unlock(&lock);
	return takes;
}

/* Returns how many lines were dropped. */
static uint64_t write_lines(void)
{
	pthread_mutex_lock(&lock);
	while (written == added)
		pthread_cond_wait(&changed, &lock);
	while (written < added) {
		struct queued_line line = lines[written % LOG_QUEUE_LINES];
		pthread_mutex_unlock(&lock);
		log_write(line.level, line.text);
		free(line.text);
		pthread_mutex_lock(&lock);
		written++;
		pthread_cond_broadcast(&changed);
	}
	uint64_t n = dropped;
	dropped = 0;
	is_stuck = false;
	pthread_mutex_unlock(&lock);
	return n;
}

static void *run(void *ctx)
{
	for (;;) {
		uint64_t n = write_lines();
		if (n > 0)
			log_warn("main", "dropped %llu lines while this log could not be written",
				 (unsigned long long)n);
	}
	return ctx;
}

int log_queue_start(struct err *e)
{
	cond_init_monotonic(&changed);
	int rc = thread_spawn(NULL, "log-queue", run, NULL, e);
	if (rc == 0)
		log_set_queue(take);
	return rc;
}

void log_queue_set(bool on)
{
	pthread_mutex_lock(&lock);
	is_on = on;
	pthread_mutex_unlock(&lock);
}
