#include "agent/base/log_tail.h"

#include <pthread.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

struct log_tail {
	pthread_mutex_t lock;
	uint64_t n; /* lines added since the start */
	char lines[LOG_TAIL_LINES][LOG_TAIL_BYTES];
};

struct log_tail *log_tail_new(void)
{
	struct log_tail *t = calloc(1, sizeof *t);

	if (t)
		pthread_mutex_init(&t->lock, NULL);
	return t;
}

void log_tail_add(struct log_tail *t, const char *line)
{
	size_t n = strnlen(line, LOG_TAIL_BYTES - 1);

	pthread_mutex_lock(&t->lock);
	char *to = t->lines[t->n++ % LOG_TAIL_LINES];
	memcpy(to, line, n);
	to[n] = 0;
	pthread_mutex_unlock(&t->lock);
}

/* Takes the next word of a line and skips the spaces after it. */
static json_t *take_word(const char **at)
{
	size_t n = strcspn(*at, " ");
	json_t *word = json_stringn_nocheck(*at, n);

	*at += n;
	*at += strspn(*at, " ");
	return word;
}

static json_t *line_json(const char *line)
{
	json_t *o = json_object();

	json_object_set_new(o, "time", take_word(&line));
	json_object_set_new(o, "level", take_word(&line));
	json_object_set_new(o, "part", take_word(&line));
	json_object_set_new(o, "text", json_string_nocheck(line));
	return o;
}

json_t *log_tail_json(struct log_tail *t)
{
	json_t *list = json_array();

	pthread_mutex_lock(&t->lock);
	uint64_t from = t->n > LOG_TAIL_LINES ? t->n - LOG_TAIL_LINES : 0;
	for (uint64_t i = from; i < t->n; i++)
		json_array_append_new(list, line_json(t->lines[i % LOG_TAIL_LINES]));
	pthread_mutex_unlock(&t->lock);
	return list;
}

void log_tail_put(struct log_tail *t, struct buf *b)
{
	pthread_mutex_lock(&t->lock);
	for (uint64_t i = t->n > LOG_TAIL_LINES ? t->n - LOG_TAIL_LINES : 0; i < t->n; i++)
		buf_printf(b, "%s\n", t->lines[i % LOG_TAIL_LINES]);
	pthread_mutex_unlock(&t->lock);
}
