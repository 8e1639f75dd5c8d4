#include "console/testing/load/run/progress.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#define FIRST_LINE "drover load progress 1 +\n"
#define STATE_AT (sizeof FIRST_LINE - 3)
#define UNFINISHED '+'
#define APPENDING '*'
#define FINISHED '='
/* States of a batch: */
#define TO_DO '.'
#define BEGUN '-'
#define DONE '#'

struct run_progress {
	int fd;
	char *path;
	char *title;
	size_t head_bytes; /* of both lines */
	uint32_t batch;
	struct deal_range *ranges;
	uint64_t *starts; /* number of each range's first batch; one more for the end */
	size_t ranges_n;
	uint64_t batches_n;
	enum progress_state state;
	bool appending;
	pthread_mutex_t lock; /* protects all below */
	char *states;
	uint64_t *left; /* of each range: number of batches that are not done */
	size_t *order;	/* of the ranges */
	size_t turn;	/* place in that order of the range whose batches are being taken */
	uint64_t taken; /* of its batches, or skipped */
};

static int write_at(struct run_progress *p, const void *bytes, size_t n, uint64_t at, struct err *e)
{
	const char *from = bytes;

	while (n) {
		ssize_t written = pwrite(p->fd, from, n, (off_t)at);
		if (written < 0 && errno == EINTR)
			continue;
		if (written <= 0)
			return err_sys(e, ERR_IO, errno, "cannot write %s", p->path);
		from += written;
		at += (uint64_t)written;
		n -= (size_t)written;
	}
	return 0;
}

static int write_state(struct run_progress *p, uint64_t batch, char state, struct err *e)
{
	return write_at(p, &state, 1, p->head_bytes + batch, e);
}

static uint64_t range_batches(const struct run_progress *p, size_t range)
{
	return p->starts[range + 1] - p->starts[range];
}

static int plan(struct run_progress *p, const struct progress_plan *o, struct err *e)
{
	assert(o->batch > 0 && !strchr(o->title, '\n'));
	p->fd = -1;
	p->batch = o->batch;
	p->ranges_n = o->ranges_n;
	p->head_bytes = strlen(FIRST_LINE) + strlen(o->title) + 1;
	p->path = strdup(o->path);
	p->title = strdup(o->title);
	p->ranges = calloc(o->ranges_n + 1, sizeof *p->ranges);
	p->starts = calloc(o->ranges_n + 1, sizeof *p->starts);
	p->left = calloc(o->ranges_n + 1, sizeof *p->left);
	p->order = calloc(o->ranges_n + 1, sizeof *p->order);
	if (!p->path || !p->title || !p->ranges || !p->starts || !p->left || !p->order)
		return err_set(e, ERR_NOMEM, "no memory to keep account of the progress");
	for (size_t i = 0; i < o->ranges_n; i++) {
		p->ranges[i] = o->ranges[i];
		p->order[i] = i;
		p->starts[i + 1] = p->starts[i] + (o->ranges[i].n + o->batch - 1) / o->batch;
	}
	p->batches_n = p->starts[p->ranges_n];
	if (p->batches_n > PROGRESS_BATCHES_MAX)
		return err_set(e, ERR_LIMIT,
			       "%" PRIu64 " batches are too many; increase --batch-size",
			       p->batches_n);
	p->states = malloc(p->batches_n + 1);
	if (!p->states)
		return err_set(e, ERR_NOMEM, "no memory to keep account of %" PRIu64 " batches",
			       p->batches_n);
	memset(p->states, TO_DO, p->batches_n + 1);
	return 0;
}

/* Reads a file of the same test; leaves the state NEW if it is none. */
static void adopt(struct run_progress *p)
{
	size_t size = p->head_bytes + p->batches_n, first = strlen(FIRST_LINE);
	char *head = malloc(p->head_bytes);
	struct stat st;
	char state;

	if (!head || fstat(p->fd, &st) < 0 || (uint64_t)st.st_size != size ||
	    pread(p->fd, head, p->head_bytes, 0) != (ssize_t)p->head_bytes) {
		free(head);
		return;
	}
	state = head[STATE_AT];
	head[STATE_AT] = UNFINISHED;
	if (memcmp(head, FIRST_LINE, first) == 0 &&
	    memcmp(head + first, p->title, strlen(p->title)) == 0 &&
	    (state == UNFINISHED || state == APPENDING || state == FINISHED) &&
	    (p->batches_n == 0 ||
	     pread(p->fd, p->states, p->batches_n, (off_t)p->head_bytes) == (ssize_t)p->batches_n))
		p->state = state == FINISHED ? PROGRESS_FINISHED : PROGRESS_UNFINISHED;
	p->appending = p->state == PROGRESS_UNFINISHED && state == APPENDING;
	free(head);
}

/* Marks the last batch of each range to be sent again: source_kind.finish may not have been called,
 * and it needs a connection that has written to the table. */
static void reopen_ends(struct run_progress *p)
{
	for (size_t i = 0; i < p->ranges_n; i++) {
		uint64_t last = p->starts[i + 1] - 1;
		if (range_batches(p, i) && p->states[last] == DONE)
			p->states[last] = BEGUN;
	}
}

static void count_left(struct run_progress *p)
{
	for (size_t i = 0; i < p->ranges_n; i++) {
		p->left[i] = 0;
		for (uint64_t k = p->starts[i]; k < p->starts[i + 1]; k++)
			p->left[i] += p->states[k] != DONE;
	}
}

int progress_open(struct run_progress **ret_progress, const struct progress_plan *o, struct err *e)
{
	struct run_progress *p = calloc(1, sizeof *p);
	int rc;

	if (!p)
		return err_set(e, ERR_NOMEM, "no memory to keep account of the progress");
	pthread_mutex_init(&p->lock, NULL);
	rc = plan(p, o, e);
	if (!rc) {
		p->fd = open(o->path, O_RDWR | O_CREAT | O_CLOEXEC, 0666);
		if (p->fd < 0)
			rc = err_sys(e, ERR_IO, errno, "cannot create %s", o->path);
	}
	if (!rc && flock(p->fd, LOCK_EX | LOCK_NB) < 0 && errno == EWOULDBLOCK)
		rc = err_set(e, ERR_REFUSED,
			     "another worker uses %s; each needs its own --worker-id and "
			     "--metrics-output",
			     o->path);
	if (rc) {
		progress_free(p);
		return rc;
	}
	adopt(p);
	if (p->state == PROGRESS_UNFINISHED)
		reopen_ends(p);
	count_left(p);
	*ret_progress = p;
	return 0;
}

void progress_free(struct run_progress *p)
{
	if (!p)
		return;
	if (p->fd >= 0)
		close(p->fd);
	pthread_mutex_destroy(&p->lock);
	free(p->path);
	free(p->title);
	free(p->ranges);
	free(p->starts);
	free(p->states);
	free(p->left);
	free(p->order);
	free(p);
}

enum progress_state progress_state(const struct run_progress *p)
{
	return p->state;
}

int progress_begin(struct run_progress *p, struct err *e)
{
	int rc;

	memset(p->states, TO_DO, p->batches_n);
	count_left(p);
	p->taken = p->turn = 0;
	p->state = PROGRESS_NEW;
	/* The file gets its full size only with the last write. A half-written one therefore counts
	 * as another test's. */
	if (ftruncate(p->fd, 0) < 0)
		return err_sys(e, ERR_IO, errno, "cannot write %s", p->path);
	rc = write_at(p, FIRST_LINE, strlen(FIRST_LINE), 0, e);
	if (!rc)
		rc = write_at(p, p->title, strlen(p->title), strlen(FIRST_LINE), e);
	if (!rc)
		rc = write_at(p, "\n", 1, p->head_bytes - 1, e);
	return rc ? rc : write_at(p, p->states, p->batches_n, p->head_bytes, e);
}

int progress_note_appending(struct run_progress *p, struct err *e)
{
	const char state = APPENDING;

	return write_at(p, &state, 1, STATE_AT, e);
}

bool progress_is_appending(const struct run_progress *p)
{
	return p->appending;
}

int progress_reset(struct run_progress *p, size_t range, bool again, struct err *e)
{
	uint64_t from = p->starts[range], n = range_batches(p, range);

	memset(p->states + from, again ? BEGUN : TO_DO, n);
	p->left[range] = n;
	return write_at(p, p->states + from, n, p->head_bytes + from, e);
}

int progress_finish(struct run_progress *p, struct err *e)
{
	const char state = FINISHED;

	p->state = PROGRESS_FINISHED;
	return write_at(p, &state, 1, STATE_AT, e);
}

void progress_order(struct run_progress *p, const size_t *ranges)
{
	memcpy(p->order, ranges, p->ranges_n * sizeof *ranges);
}

bool progress_is_due(struct run_progress *p, const struct progress_batch *b, bool own_range)
{
	bool due = true;

	pthread_mutex_lock(&p->lock);
	for (size_t i = 0; p->order[i] != b->range; i++)
		due &= p->left[p->order[i]] == 0;
	for (uint64_t id = b->id; own_range && due && id-- > p->starts[b->range];)
		due = p->states[id] == DONE;
	pthread_mutex_unlock(&p->lock);
	return due;
}

/* Moves on to a batch that is not done. false: there is none. */
static bool find_next(struct run_progress *p)
{
	for (; p->turn < p->ranges_n; p->turn++, p->taken = 0) {
		size_t range = p->order[p->turn];
		for (; p->taken < range_batches(p, range); p->taken++) {
			if (p->states[p->starts[range] + p->taken] != DONE)
				return true;
		}
	}
	return false;
}

int progress_take(struct run_progress *p, struct progress_batch *ret_batch, struct err *e)
{
	struct progress_batch b = {0};
	int rc = 0;

	pthread_mutex_lock(&p->lock);
	if (find_next(p)) {
		size_t range = p->order[p->turn];
		const struct deal_range *r = &p->ranges[range];
		uint64_t at = p->taken * p->batch;
		b = (struct progress_batch){
			.id = p->starts[range] + p->taken++,
			.range = range,
			.first = r->first + at,
			.n = r->n - at < p->batch ? (uint32_t)(r->n - at) : p->batch,
		};
		b.again = p->states[b.id] == BEGUN;
		p->states[b.id] = BEGUN;
		rc = b.again ? 0 : write_state(p, b.id, BEGUN, e);
		rc = rc ? rc : 1;
	}
	pthread_mutex_unlock(&p->lock);
	if (rc == 1)
		*ret_batch = b;
	return rc;
}

int progress_done(struct run_progress *p, const struct progress_batch *b, struct err *e)
{
	int rc = write_state(p, b->id, DONE, e);

	pthread_mutex_lock(&p->lock);
	p->states[b->id] = DONE;
	bool last = --p->left[b->range] == 0;
	pthread_mutex_unlock(&p->lock);
	return rc ? rc : last;
}

uint64_t progress_rows(const struct run_progress *p, size_t range)
{
	uint64_t rows = 0, last = p->starts[range + 1] - 1;

	for (uint64_t i = p->starts[range]; i < p->starts[range + 1]; i++) {
		if (p->states[i] == DONE)
			rows += i < last
					? p->batch
					: p->ranges[range].n - (last - p->starts[range]) * p->batch;
	}
	return rows;
}
