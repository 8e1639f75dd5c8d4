#include "agent/mysql/session/stale_locks.h"

#include "agent/mysql/session/advisory.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define REQUEST_MS 10000
#define ANSWER_BYTES_MAX 16384

static void on_answer(void *ctx, int status, struct slice body)
{
	struct stale_locks *all = ctx;

	buf_clear(&all->answer);
	if (!status)
		buf_append(&all->answer, body.p, body.n);
	atomic_store(&all->server_request.answered, true);
}

void stale_locks_init(struct stale_locks *all, struct service *service,
		      const struct advisory *advisory)
{
	*all = (struct stale_locks){.advisory = advisory};
	server_request_init(&all->server_request, service, 1024, REQUEST_MS, on_answer, all);
	buf_init(&all->answer, ANSWER_BYTES_MAX);
}

/* --- detecting dead processes --- */

static bool take_text(struct rd *row, char *ret_text)
{
	struct value v = value_get(row);
	bool good = v.type == VALUE_TEXT && v.s.n == 16;

	if (good)
		snprintf(ret_text, 17, "%.16s", (const char *)v.s.p);
	return good;
}

static uint64_t since(const struct stale_locks *all, const struct stale_locks_process *p,
		      uint64_t now_ms)
{
	for (uint32_t i = 0; i < all->n; i++)
		if (strcmp(all->seen[i].id, p->id) == 0 &&
		    strcmp(all->seen[i].number, p->number) == 0)
			return all->seen[i].since_ms;
	return now_ms;
}

/* Records the result of CLUSTER LOCK LIST: the renewal number of each process. */
static void note(struct stale_locks *all, const struct sql_answer *a, uint64_t now_ms)
{
	struct stale_locks_process now[STALE_LOCKS_PROCESSES_MAX];
	struct sql_result r;
	uint32_t n = 0;

	if (!sql_first_rows(a, &r) || r.columns_n != 2)
		return;
	for (uint64_t i = 0; i < r.rows_n && n < STALE_LOCKS_PROCESSES_MAX; i++) {
		struct stale_locks_process *p = &now[n];
		bool id = take_text(&r.values, p->id), number = take_text(&r.values, p->number);
		if (!id || !number)
			continue;
		p->since_ms = since(all, p, now_ms);
		n++;
	}
	memcpy(all->seen, now, n * sizeof *now);
	all->n = n;
}

/* The first other process whose locks have not been renewed for LOCKS_DEAD_MS; NULL: none. */
static struct stale_locks_process *find_dead(struct stale_locks *all, uint64_t now_ms)
{
	for (uint32_t i = 0; i < all->n; i++)
		if (now_ms - all->seen[i].since_ms > LOCKS_DEAD_MS &&
		    strtoull(all->seen[i].id, NULL, 16) != all->advisory->process)
			return &all->seen[i];
	return NULL;
}

/* --- requests --- */

static void clear(struct stale_locks *all, struct stale_locks_process *p)
{
	struct value params[] = {value_text(slice_str(p->id)), value_text(slice_str(p->number))};

	all->clears = true;
	server_request_lock(&all->server_request, "CLUSTER LOCK CLEAR", params, 2);
	*p = all->seen[--all->n]; /* if the request fails, a later scan finds the process again */
}

static void take_answer(struct stale_locks *all, uint64_t now_ms)
{
	struct sql_answer a;

	if (all->lists && sql_answer_decode(buf_slice(&all->answer), &a) && a.status == 0)
		note(all, &a, now_ms);
	all->lists = all->clears = false;
}

void stale_locks_turn(struct stale_locks *all, uint64_t now_ms)
{
	struct stale_locks_process *dead;

	if (all->lists || all->clears) {
		if (!atomic_load(&all->server_request.answered))
			return;
		take_answer(all, now_ms);
	}
	if (now_ms - all->looked_ms < STALE_LOCKS_LOOK_MS)
		return;
	if ((dead = find_dead(all, now_ms))) {
		clear(all, dead);
	} else if (all->advisory->used_ms &&
		   now_ms < all->advisory->used_ms + STALE_LOCKS_USED_MS) {
		all->looked_ms = now_ms;
		all->lists = true;
		server_request_lock(&all->server_request, "CLUSTER LOCK LIST", NULL, 0);
	}
}
