#include "agent/request/offline/conflict_count.h"

#include "agent/request/base/local_api.h"
#include "agent/request/base/service.h"
#include "agent/stream/own_filters.h"
#include "common/clock.h"
#include "common/proto/merge.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#define FROM " FROM \"" MERGE_CONFLICTS "\""
#define HOLDS_MS 1500
#define LINES_PER_MS 5 /* full counts are spaced so that they average this rate */

struct counted {
	struct counted *next;
	uint64_t ns;
	uint64_t index;		 /* log index that the last full count includes */
	uint64_t full_ms;	 /* when the last full count began */
	uint64_t last_id, lines; /* counted so far; on_answer() owns them during a request */
	struct buf body;
	struct local_request request;
	atomic_bool pending;
	atomic_uint_fast64_t n;
};

/* A namespace that has had no merge lacks the table. */
static void on_answer(void *ctx, int status, struct slice body)
{
	struct counted *c = ctx;
	struct sql_answer a;
	struct sql_result r;

	if (status == 0 && sql_answer_decode(body, &a)) {
		bool counted = a.status == 0 && sql_first_rows(&a, &r);
		if (counted || a.status == ERR_SQL) {
			atomic_store(&c->n, counted ? (uint64_t)value_get(&r.values).i : 0);
			c->lines = counted ? (uint64_t)value_get(&r.values).i : 0;
			c->last_id = counted ? (uint64_t)value_get(&r.values).i : 0;
		}
	}
	atomic_store(&c->pending, false);
}

static void ask(struct service *svc, struct counted *c, const struct namespace_list_row *row)
{
	struct executor *executor = svc->executors->of[row->group];
	uint64_t applied = executor_applied(executor);
	struct sql_request head = {
		.namespace = slice_str(row->name), .mode = SQL_READ, .level = SQL_STALE};
	char sql[512];

	if (atomic_load(&c->pending) || c->index == applied)
		return;
	if (clock_mono_ms() - c->full_ms >= c->lines / LINES_PER_MS) {
		c->index = store_readable(executor_store(executor), row->id, applied) ? applied : 0;
		c->full_ms = clock_mono_ms();
		c->last_id = 0;
	}
	/* Count the ids above last_id, and add the old totals unless all older rows are gone. */
	snprintf(sql, sizeof sql,
		 "SELECT n + old * %" PRIu64 ", lines + old * %" PRIu64
		 ", (SELECT ifnull(max(id), 0)" FROM
		 ") FROM (SELECT count(DISTINCT id) n, count(*) lines, EXISTS(SELECT 1" FROM
		 " WHERE id <= %" PRIu64 ") old" FROM " WHERE id > %" PRIu64 ")",
		 (uint64_t)atomic_load(&c->n), c->lines, c->last_id, c->last_id);
	sql_request_of(&c->body, &head, slice_str(sql));
	c->request = (struct local_request){.user = svc->conf->name,
					    .role = LINK_ROLE_NODE,
					    .body = buf_slice(&c->body),
					    .in_passing = true,
					    .done = on_answer,
					    .ctx = c};
	atomic_store(&c->pending, true);
	local_sql(svc, &c->request);
}

static struct counted *obtain(struct conflict_count *all, uint64_t ns)
{
	struct counted *c = all->namespaces;

	while (c && c->ns != ns)
		c = c->next;
	if (c || !(c = calloc(1, sizeof *c)))
		return c;
	c->ns = ns;
	buf_init(&c->body, 1024);
	c->next = all->namespaces;
	return all->namespaces = c;
}

static void forget_dropped(struct conflict_count *all)
{
	for (struct counted **at = &all->namespaces, *c; (c = *at);) {
		if (atomic_load(&c->pending) ||
		    !namespace_list_dropped(all->svc->namespace_list, c->ns)) {
			at = &c->next;
			continue;
		}
		*at = c->next;
		buf_done(&c->body);
		free(c);
	}
}

void conflict_count_step(struct conflict_count *all)
{
	struct service *svc = all->svc;
	struct namespace_list_row *rows;
	uint64_t total = 0;
	size_t rows_n;

	forget_dropped(all);
	if (namespace_list_list(svc->namespace_list, &rows, &rows_n) < 0)
		return;
	for (const struct namespace_list_row *row = rows; row < rows + rows_n; row++) {
		bool may_have = row->options.given & 1u << OPTION_CONFLICTS &&
				own_filters_pass(svc->conf, slice_str(row->name));
		struct counted *c = may_have ? obtain(all, row->id) : NULL;
		if (!c)
			continue;
		uint64_t n = atomic_load(&c->n);
		struct core_view v;
		total += n;
		service_view(svc, row->group, &v);
		if (n && v.role == RAFT_LEADER)
			problem_found(svc->problems, PROBLEM_CONFLICTS, (uint32_t)row->id, HOLDS_MS,
				      "see system.conflicts, then use RETRY CONFLICT or DISCARD "
				      "CONFLICT",
				      "%s has %" PRIu64 " conflict%s of offline writes", row->name,
				      n, n == 1 ? "" : "s");
		else
			problem_gone(svc->problems, PROBLEM_CONFLICTS, (uint32_t)row->id);
		ask(svc, c, row);
	}
	free(rows);
	atomic_store(&all->total, total);
}
