#include "agent/store/functions/queue.h"

#include "agent/store/base/values.h"
#include "agent/store/functions/argument.h"
#include "agent/store/functions/functions.h"
#include "agent/store/functions/local.h"
#include "common/sqlite/message.h"

#include <stdlib.h>
#include <string.h>

#define WIDTH_MAX 4096
#define IGNORED_MAX 3

static thread_local struct {
	struct buf values;
	size_t at;	   /* where the next row begins */
	struct value *row; /* points into `values`; NULL: there is no queue */
	int width, counted;
	size_t skipped; /* statements */
	struct {
		unsigned number;
		struct err_detail error; /* its object is a prefix */
	} ignored[IGNORED_MAX];
	int ignored_n;
	uint64_t began_us;
} queue;

void queue_end(void)
{
	if (!queue.row)
		return;
	buf_done(&queue.values);
	free(queue.row);
	memset(&queue, 0, sizeof queue);
}

bool queue_is_open(void)
{
	return queue.row;
}

bool queue_next(void)
{
	if (!queue.row || queue.at == queue.values.len)
		return false;
	struct rd next = rd_of(slice_of(queue.values.data + queue.at, queue.values.len - queue.at));
	for (int i = 0; i < queue.width; i++)
		queue.row[i] = value_get(&next);
	queue.at = queue.values.len - rd_left(&next);
	queue.skipped = 0;
	return rd_ok(&next);
}

void queue_skip(void)
{
	queue.skipped = INT32_MAX;
}

size_t queue_take_skipped(void)
{
	size_t n = queue.skipped;

	queue.skipped = 0;
	return n;
}

void queue_forget_counted(void)
{
	queue.counted = queue.ignored_n = 0;
}

int queue_counted(void)
{
	return queue.counted;
}

unsigned queue_ignored(const struct err_detail *error)
{
	for (int i = 0; i < queue.ignored_n; i++)
		if (error->reason && error->reason == queue.ignored[i].error.reason &&
		    slice_begins(slice_str(error->object), queue.ignored[i].error.object))
			return queue.ignored[i].number;
	return 0;
}

uint64_t queue_wall_us(void)
{
	return queue.row ? queue.began_us : local_wall_us();
}

/* A script that could add rows would never end, and would move the current one. */
static bool is_running(sqlite3_context *c)
{
	if (queue.at)
		sqlite3_result_error(c, "the queue cannot change while its rows are used", -1);
	return queue.at;
}

static void begin(sqlite3_context *c, int n, sqlite3_value **values)
{
	int width = sqlite3_value_int(values[0]);

	(void)n;
	if (is_running(c))
		return;
	queue_end();
	if (width < 1 || width > WIDTH_MAX) {
		sqlite3_result_error(c, "my_queue_begin: the number of columns is out of range",
				     -1);
		return;
	}
	if (!(queue.row = calloc((size_t)width, sizeof *queue.row))) {
		sqlite3_result_error_nomem(c);
		return;
	}
	buf_init(&queue.values, QUEUE_BYTES_MAX);
	queue.width = width;
	queue.began_us = local_wall_us();
}

static void append(sqlite3_context *c, int n, sqlite3_value **values)
{
	struct value v = value_of_sqlite(values[0]);

	(void)n;
	if (!queue.row || is_running(c))
		return;
	value_put(&queue.values, &v);
	if (!buf_ok(&queue.values))
		sqlite3_result_error(c, "the statement's rows exceed 256 MiB; split it", -1);
}

static void queued(sqlite3_context *c, int n, sqlite3_value **values)
{
	int i = sqlite3_value_int(values[0]);

	(void)n;
	if (queue.at && i >= 0 && i < queue.width)
		result_value(c, &queue.row[i]);
}

static void skip(sqlite3_context *c, int n, sqlite3_value **values)
{
	(void)c;
	queue.skipped = n ? (size_t)(sqlite3_value_int(values[0]) & INT32_MAX) : INT32_MAX;
}

static void counted(sqlite3_context *c, int n, sqlite3_value **values)
{
	if (argument_missing(c, n, 1))
		return;
	queue.counted = sqlite3_value_int(values[0]);
	queue.ignored_n = 0;
	for (int i = 1; i + 1 < n && queue.ignored_n < IGNORED_MAX; i += 2, queue.ignored_n++) {
		queue.ignored[queue.ignored_n].number = (unsigned)sqlite3_value_int(values[i]);
		const char *message = (const char *)sqlite3_value_text(values[i + 1]);
		sqlite_message_read(message ? message : "", &queue.ignored[queue.ignored_n].error);
	}
	sqlite3_result_int(c, 1);
}

const struct function_row queue_functions[] = {
	{"my_queue_begin", 1, begin, NULL, true}, {"my_queue", 1, append, NULL, true},
	{"my_queued", 1, queued, NULL, true},	  {"my_skip", -1, skip, NULL, true},
	{"my_counted", -1, counted, NULL, true},  {0},
};
