#include "agent/mysql/event/request.h"

#include "agent/mysql/session/server_request.h"
#include "agent/request/admin/event_rows.h"
#include "common/json.h"
#include "common/log.h"

#include <stdlib.h>
#include <time.h>

struct event_waiter {
	sem_t done;
	struct buf *body;
	int status;
};

static void on_answer(void *waiter, int status, struct slice body)
{
	struct event_waiter *w = waiter;

	buf_append(w->body, body.p, body.n);
	w->status = buf_ok(w->body) ? status : ERR_NOMEM;
	sem_post(&w->done);
}

int event_request(struct service *svc, const struct sql_request *head, const char *sql,
		  const struct value *param, struct slice origin, struct buf *body,
		  struct sql_answer *ret_answer, struct err *e)
{
	struct event_waiter w = {.body = body};
	struct server_request request;

	sem_init(&w.done, 0, 0);
	server_request_init(&request, svc, SQL_REQUEST_BYTES_MAX, EVENT_REQUEST_MS, on_answer, &w);
	request.origin = origin;
	server_request_send(&request, head, &sql, 1, param, param != NULL);
	while (sem_wait(&w.done) < 0)
		;
	sem_destroy(&w.done);
	buf_done(&request.body);
	*ret_answer = sql_answer_of(w.status, buf_slice(body));
	return sql_answer_error(ret_answer, e);
}

json_t *event_request_rows(struct service *svc, const char *sql, json_t *take_param)
{
	static struct log_limit limit;
	const struct sql_request head = {.namespace = slice_str("main"), .mode = SQL_WRITE};
	char *text = json_dumps(take_param, JSON_COMPACT);
	struct value param = text ? value_text(slice_str(text)) : value_null();
	json_t *result = NULL;
	struct sql_answer a;
	struct buf body;
	struct err e;

	buf_init(&body, SQL_ANSWER_BYTES_MAX);
	if (event_request(svc, &head, sql, &param, slice_str(""), &body, &a, &e) == 0) {
		struct slice json = event_rows_result(&a);
		result = json.n ? json_loadb((const char *)json.p, json.n, JSON_DECODE_ANY, NULL)
				: json_null();
	} else if (log_allowed(&limit, &(uint64_t){0})) {
		log_info("scheduler", "%s has failed: %s", sql, e.text);
	}
	buf_done(&body);
	free(text);
	json_decref(take_param);
	return result;
}

json_t *event_request_change(struct service *svc, const char *sql, const json_t *row,
			     json_t *take_expect, json_t *take_set)
{
	return event_request_rows(
		svc, sql,
		json_pack("{s:s,s:s,s:o,s:o}", "database", json_field_text(row, "database"), "id",
			  json_field_text(row, "id"), "expect", take_expect, "set", take_set));
}

void event_request_wait(sem_t *wake, uint64_t wait_ms)
{
	struct timespec until;

	clock_gettime(CLOCK_MONOTONIC, &until);
	until.tv_nsec += (long)wait_ms * 1000000;
	until.tv_sec += until.tv_nsec / 1000000000;
	until.tv_nsec %= 1000000000;
	sem_clockwait(wake, CLOCK_MONOTONIC, &until);
	while (sem_trywait(wake) == 0)
		;
}
