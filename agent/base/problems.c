#include "agent/base/problems.h"

#include "agent/base/conditions.h"
#include "agent/base/event_log.h"
#include "common/clock.h"
#include "common/json.h"

#include <pthread.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct active_problem {
	struct problem problem;
	uint64_t since_ms; /* monotonic, like until_ms */
	uint64_t until_ms; /* 0: until problem_gone */
};

struct problems {
	pthread_mutex_t lock;
	size_t n;
	struct active_problem held[PROBLEMS_MAX];
};

const char *problem_kind_name(enum problem_kind kind)
{
	return condition_rows[kind].name;
}

enum problem_grade problem_grade(enum problem_kind kind)
{
	return condition_rows[kind].grade;
}

const char *problem_grade_name(enum problem_grade grade)
{
	static const char *const names[] = {"note", "warns", "stops"};

	return names[grade];
}

struct problems *problems_new(void)
{
	struct problems *p = calloc(1, sizeof *p);

	if (p)
		pthread_mutex_init(&p->lock, NULL);
	return p;
}

void problems_free(struct problems *p)
{
	if (!p)
		return;
	pthread_mutex_destroy(&p->lock);
	free(p);
}

/* Logs a problem. disk_watch.c logs a full disk itself. */
static void tell(const struct problem *problem, bool over)
{
	static const enum log_level levels[] = {
		[PROBLEM_NOTE] = LOG_INFO, [PROBLEM_WARNS] = LOG_WARN, [PROBLEM_STOPS] = LOG_ERROR};
	struct node_event e = {.kind = over ? LOGGED_RESOLVED : LOGGED_NOTICE};

	if (problem->kind == PROBLEM_DISK_FULL)
		return;
	snprintf(e.topic, sizeof e.topic, "%s", problem_kind_name(problem->kind));
	if (over)
		event_log(LOG_INFO, &e, EVENT_LINE_RESOLVED "%s", problem->detail);
	else
		event_log(levels[problem_grade(problem->kind)], &e, "%s; %s", problem->detail,
			  problem->remedy);
}

static void forget(struct problems *p, size_t at)
{
	tell(&p->held[at].problem, true);
	p->n--;
	memmove(&p->held[at], &p->held[at + 1], (p->n - at) * sizeof p->held[0]);
}

static void lapse(struct problems *p, uint64_t now_ms)
{
	for (size_t i = p->n; i-- > 0;) {
		if (p->held[i].until_ms != 0 && now_ms >= p->held[i].until_ms)
			forget(p, i);
	}
}

/* Where the problem is in the list, or where a new one goes: after all of the same or higher
 * severity. PROBLEMS_MAX: there is no room. */
static size_t place(struct problems *p, enum problem_kind kind, uint32_t about, bool *ret_is_new)
{
	size_t at = 0;

	*ret_is_new = false;
	for (size_t i = 0; i < p->n; i++) {
		const struct problem *held = &p->held[i].problem;
		if (held->kind == kind && held->about == about)
			return i;
		if (condition_rows[held->kind].grade >= condition_rows[kind].grade)
			at = i + 1;
	}
	if (at == PROBLEMS_MAX)
		return at;
	if (p->n == PROBLEMS_MAX)
		p->n--;
	memmove(&p->held[at + 1], &p->held[at], (p->n - at) * sizeof p->held[0]);
	p->n++;
	*ret_is_new = true;
	return at;
}

void problem_found(struct problems *p, enum problem_kind kind, uint32_t about, uint32_t holds_ms,
		   const char *remedy, const char *detail, ...)
{
	uint64_t now_ms = clock_mono_ms();
	bool is_new;
	va_list args;

	pthread_mutex_lock(&p->lock);
	lapse(p, now_ms);
	size_t at = place(p, kind, about, &is_new);
	if (at < PROBLEMS_MAX) {
		struct active_problem *h = &p->held[at];
		if (is_new)
			*h = (struct active_problem){.problem = {.kind = kind, .about = about},
						     .since_ms = now_ms};
		h->until_ms = holds_ms ? now_ms + holds_ms : 0;
		va_start(args, detail);
		vsnprintf(h->problem.detail, sizeof h->problem.detail, detail, args);
		va_end(args);
		snprintf(h->problem.remedy, sizeof h->problem.remedy, "%s", remedy);
		if (is_new)
			tell(&h->problem, false);
	}
	pthread_mutex_unlock(&p->lock);
}

void problem_gone(struct problems *p, enum problem_kind kind, uint32_t about)
{
	pthread_mutex_lock(&p->lock);
	for (size_t i = p->n; i-- > 0;) {
		if (p->held[i].problem.kind == kind && p->held[i].problem.about == about)
			forget(p, i);
	}
	pthread_mutex_unlock(&p->lock);
}

size_t problems_list(struct problems *p, struct problem *ret_list)
{
	uint64_t now_ms = clock_mono_ms(), wall_us = clock_wall_us();

	pthread_mutex_lock(&p->lock);
	lapse(p, now_ms);
	size_t n = p->n;
	for (size_t i = 0; i < n; i++) {
		uint64_t for_us = clock_elapsed(p->held[i].since_ms, now_ms) * 1000;
		ret_list[i] = p->held[i].problem;
		ret_list[i].since_us = wall_us > for_us ? wall_us - for_us : 0;
	}
	pthread_mutex_unlock(&p->lock);
	return n;
}

json_t *problems_json(struct problems *p)
{
	struct problem *list = calloc(PROBLEMS_MAX, sizeof *list);
	size_t n = list ? problems_list(p, list) : 0;
	json_t *array = json_array();

	for (size_t i = 0; i < n; i++)
		json_array_append_new(array,
				      json_pack("{s:s,s:s,s:i,s:I,s:o,s:o}", "kind",
						problem_kind_name(list[i].kind), "grade",
						problem_grade_name(problem_grade(list[i].kind)),
						"about", (int)list[i].about, "since_us",
						(json_int_t)list[i].since_us, "detail",
						json_text(slice_str(list[i].detail)), "remedy",
						json_text(slice_str(list[i].remedy))));
	free(list);
	return array;
}
