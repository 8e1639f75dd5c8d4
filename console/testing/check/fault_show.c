#include "console/testing/check/fault_show.h"

#include "console/text/output.h"
#include "console/text/text.h"

#include <errno.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define LIVE_MS 1000
#define PLAIN_MS 10000

struct fault_show {
	pthread_mutex_t lock;
	FILE *out;
	FILE *file;
	bool live;  /* `out` is a terminal on which a line can be rewritten */
	bool drawn; /* the line is visible now */
	uint32_t next_ms, last_ms;
	uint64_t last_ok[WORKLOADS];
	json_t *actions;
};

static bool can_rewrite(FILE *f)
{
	const char *term = getenv("TERM");

	return isatty(fileno(f)) && term && strcmp(term, "dumb") != 0;
}

int fault_show_new(struct fault_show **ret_show, FILE *out, const char *path, const char *head,
		   struct err *e)
{
	struct fault_show *s = calloc(1, sizeof *s);

	if (!s)
		return err_set(e, ERR_NOMEM, "no memory to show the run");
	s->file = fopen(path, "we");
	if (!s->file) {
		free(s);
		return err_sys(e, ERR_IO, errno, "%s", path);
	}
	fputs(head, s->file);
	fflush(s->file);
	pthread_mutex_init(&s->lock, NULL);
	s->out = out;
	s->live = can_rewrite(out);
	s->next_ms = s->live ? LIVE_MS : PLAIN_MS;
	s->actions = json_array();
	*ret_show = s;
	return 0;
}

void fault_show_free(struct fault_show *s)
{
	if (!s)
		return;
	fclose(s->file);
	json_decref(s->actions);
	pthread_mutex_destroy(&s->lock);
	free(s);
}

static void wipe(struct fault_show *s)
{
	if (s->drawn)
		fputs("\r\033[K", s->out);
	s->drawn = false;
}

static void print_line(struct fault_show *s, uint32_t at_ms, const char *text)
{
	wipe(s);
	fprintf(s->out, "    %7.1f s  %s\n", (double)at_ms / 1000, text);
	fflush(s->out);
	fprintf(s->file, "%.3f %s\n", (double)at_ms / 1000, text);
	fflush(s->file);
}

void fault_show_action(void *ctx, const struct nemesis_action *action)
{
	struct fault_show *s = ctx;
	json_t *nodes = json_array();

	for (uint32_t id = 1; id <= PLAN_NODES_MAX; id++) {
		if (action->nodes >> id & 1)
			json_array_append_new(nodes, json_integer(id));
	}
	pthread_mutex_lock(&s->lock);
	print_line(s, action->at_ms, action->text);
	json_array_append_new(
		s->actions, json_pack("{s:f,s:s,s:o,s:s}", "at_s", (double)action->at_ms / 1000,
				      "what", action->what, "nodes", nodes, "text", action->text));
	pthread_mutex_unlock(&s->lock);
}

/* Writes "   12   s  ok 10234  failed 12  unknown 31  register 310/s  append 95/s …", cut to the
 * width of the terminal, because a longer line could not be rewritten. */
static void describe(struct fault_show *s, uint32_t at_ms,
		     const struct workload_counts counts[WORKLOADS], char *ret_text, size_t size)
{
	unsigned columns = s->live ? output_columns(s->out) : 0;
	struct text t = text_in(ret_text, columns && columns < size ? columns : size);
	char rates[WORKLOADS][32] = {""};
	double seconds = (double)(at_ms - s->last_ms) / 1000;
	uint64_t ok = 0, failed = 0, unknown = 0;

	for (size_t i = 0; i < WORKLOADS && counts[i].name; i++) {
		uint64_t more = counts[i].ok - s->last_ok[i];
		snprintf(rates[i], sizeof rates[i], "  %s %.0f/s", counts[i].name,
			 seconds > 0 ? (double)more / seconds : 0.0);
		s->last_ok[i] = counts[i].ok;
		ok += counts[i].ok;
		failed += counts[i].failed;
		unknown += counts[i].unknown;
	}
	s->last_ms = at_ms;
	text_put(&t, "    %5u   s  ok %llu  failed %llu  unknown %llu", at_ms / 1000,
		 (unsigned long long)ok, (unsigned long long)failed, (unsigned long long)unknown);
	for (size_t i = 0; i < WORKLOADS && strlen(rates[i]) < t.left; i++)
		text_put(&t, "%s", rates[i]);
}

void fault_show_counts(struct fault_show *s, uint32_t at_ms,
		       const struct workload_counts counts[WORKLOADS])
{
	char text[240];

	pthread_mutex_lock(&s->lock);
	if (at_ms >= s->next_ms) {
		s->next_ms = at_ms - at_ms % LIVE_MS + (s->live ? LIVE_MS : PLAIN_MS);
		describe(s, at_ms, counts, text, sizeof text);
		wipe(s);
		fprintf(s->out, "%s%s", text, s->live ? "" : "\n");
		fflush(s->out);
		s->drawn = s->live;
	}
	pthread_mutex_unlock(&s->lock);
}

void fault_show_end(struct fault_show *s)
{
	pthread_mutex_lock(&s->lock);
	wipe(s);
	fflush(s->out);
	pthread_mutex_unlock(&s->lock);
}

json_t *fault_show_actions(struct fault_show *s)
{
	pthread_mutex_lock(&s->lock);
	json_t *actions = json_incref(s->actions);
	pthread_mutex_unlock(&s->lock);
	return actions;
}
