#include "agent/store/hints/row_log.h"

#include <stdlib.h>
#include <string.h>

struct logged_row {
	uint64_t state; /* in which its transaction began */
	int64_t rowid;
};

void row_log_init(struct row_log *l)
{
	*l = (struct row_log){.from = UINT64_MAX, .to = UINT64_MAX};
	pthread_mutex_init(&l->lock, NULL);
}

void row_log_done(struct row_log *l)
{
	pthread_mutex_destroy(&l->lock);
	free(l->rows);
}

void row_log_begin(struct row_log *l, uint64_t state)
{
	pthread_mutex_lock(&l->lock);
	if (l->to != state) {
		l->from = l->to = state;
		l->n = 0;
	}
	pthread_mutex_unlock(&l->lock);
}

static void make_room(struct row_log *l)
{
	size_t cap = l->cap ? 2 * l->cap : 256;
	struct logged_row *rows =
		cap > ROW_LOG_MAX ? NULL : reallocarray(l->rows, cap, sizeof *rows);

	if (rows) {
		l->rows = rows;
		l->cap = cap;
	} else if (l->n) {
		l->n /= 2;
		l->from = l->rows[l->n - 1].state + 1;
		memcpy(l->rows, l->rows + l->n, l->n * sizeof *rows);
	}
}

void row_log_add(struct row_log *l, int64_t rowid)
{
	pthread_mutex_lock(&l->lock);
	if (l->n == l->cap)
		make_room(l);
	if (l->n < l->cap)
		l->rows[l->n++] = (struct logged_row){l->to, rowid};
	else
		l->from = l->to + 1;
	pthread_mutex_unlock(&l->lock);
}

void row_log_commit(struct row_log *l, uint64_t state, bool redefined)
{
	pthread_mutex_lock(&l->lock);
	l->to = state;
	if (redefined) {
		l->from = state;
		l->n = 0;
	}
	pthread_mutex_unlock(&l->lock);
}

bool row_log_between(struct row_log *l, uint64_t older, uint64_t newer, struct row_list *ret)
{
	if (older == newer)
		return true;
	pthread_mutex_lock(&l->lock);
	bool known = l->from <= older && newer <= l->to;
	for (size_t i = l->n; known && i > 0 && l->rows[i - 1].state >= older; i--)
		if (l->rows[i - 1].state < newer)
			row_list_add(ret, l->rows[i - 1].rowid);
	pthread_mutex_unlock(&l->lock);
	return known && !ret->failed;
}
