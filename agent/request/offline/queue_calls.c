#include "agent/request/offline/queue_calls.h"

#include "agent/members/identity.h"
#include "agent/request/base/events.h"
#include "agent/request/base/service.h"
#include "agent/request/offline/set_aside.h"
#include "common/clock.h"
#include "common/json.h"

#include <stdio.h>

#define PAGE_BYTES (256u << 10)

struct queue_call {
	struct service *svc;
	const struct backlog *backlogs;
	const char *user;
	json_t *request, *aside;
	struct buf response;
};

static void name_of(const struct backlog *b, char ret_name[QUEUE_NAME_MAX])
{
	snprintf(ret_name, QUEUE_NAME_MAX, "%s-%08x", b->file.name, (uint32_t)b->file.queue);
}

static const struct backlog *find_live(const struct backlog *b, const char *name)
{
	for (char its[QUEUE_NAME_MAX]; b; b = b->next) {
		name_of(b, its);
		if (b->last && b->file.file && strcmp(its, name) == 0)
			break;
	}
	return b;
}

static json_t *live_json(const struct backlog *b)
{
	uint64_t oldest_us, queued = backlog_queued(b, &oldest_us);
	char name[QUEUE_NAME_MAX];

	name_of(b, name);
	return json_pack("{s:s,s:s,s:s,s:I,s:o,s:I,s:o*}", "queue", name, "state", "live",
			 "namespace", b->file.name, "transactions", (json_int_t)queued, "oldest_us",
			 queued ? json_integer((json_int_t)oldest_us) : json_null(), "bytes",
			 (json_int_t)b->queue.len, "error",
			 b->sender.failure.code ? json_text(slice_str(b->sender.failure.text))
						: NULL);
}

static void list(struct queue_call *c)
{
	json_t *queues = json_array(), *has_lines;
	const char *name;
	const struct incarnation incarnation = identity_get(c->svc->executors->identity);
	int failed = 0;

	for (const struct backlog *b = c->backlogs; b; b = b->next)
		if (b->last)
			failed |= json_array_append_new(queues, live_json(b));
	json_object_foreach(c->aside, name, has_lines)
	{
		failed |= json_array_append_new(
			queues, json_pack("{s:s,s:s}", "queue", name, "state", "set_aside"));
	}
	json_t *all = json_pack("{s:I,s:o,s:o}", "time_us", (json_int_t)clock_wall_us(),
				"incarnation", incarnation_json(&incarnation), "queues", queues);
	json_put(&c->response, failed ? NULL : all);
	json_decref(all);
}

static int read_page(struct queue_call *c, const struct backlog *live, const char *name,
		     struct err *e)
{
	const struct disk *d = c->svc->env->disk;
	uint64_t offset = json_field_count(c->request, "offset");
	uint64_t left = !live ? PAGE_BYTES : live->file.end > offset ? live->file.end - offset : 0;
	struct disk_file *file = NULL;
	int rc = live ? 0 : set_aside_open(d, c->svc->conf->data, name, &file, e);

	if (rc == 0 && buf_reserve(&c->response, PAGE_BYTES))
		rc = d->pread(live ? live->file.file : file, c->response.data,
			      left < PAGE_BYTES ? left : PAGE_BYTES, offset, &c->response.len, e);
	d->close(file);
	return rc;
}

static int run(struct queue_call *c, struct err *e)
{
	const struct agent_conf *conf = c->svc->conf;
	const char *op = json_field_text(c->request, "op");
	const char *name = json_field_text(c->request, "queue");
	const struct backlog *live = find_live(c->backlogs, name);

	if (set_aside_list(c->svc->env->disk, conf->data, c->aside, e) < 0)
		return e->code;
	if (strcmp(op, "list") == 0) {
		list(c);
		return 0;
	}
	if (!live && !json_object_get(c->aside, name))
		return err_set(e, ERR_NOT_FOUND,
			       "%s no longer has this queue; see 'drover offline list'",
			       conf->name);
	if (strcmp(op, "read") == 0)
		return read_page(c, live, name, e);
	if (strcmp(op, "remove") != 0 || live)
		return err_set(e, ERR_INVALID, "malformed request");
	if (set_aside_remove(c->svc->env->disk, conf->data, name, e) < 0)
		return e->code;
	events_record(c->svc, c->user, "%s offline queue %s of %s",
		      json_is_true(json_object_get(c->request, "merged")) ? "removed the merged"
									  : "discarded the",
		      name, conf->name);
	return 0;
}

void queue_calls_answer(struct service *svc, const struct backlog *backlogs,
			struct rpc_call *take_call)
{
	struct slice body = rpc_call_body(take_call);
	struct queue_call c = {.svc = svc,
			       .backlogs = backlogs,
			       .user = rpc_call_peer(take_call)->name,
			       .request = json_loadb((const char *)body.p, body.n, 0, NULL),
			       .aside = json_object()};
	struct err e;

	buf_init(&c.response, 16 * PAGE_BYTES);
	int rc = run(&c, &e);
	if (rc == 0 && !buf_ok(&c.response))
		rc = err_set(&e, ERR_NOMEM, "no memory for the response");
	rpc_reply(take_call, rc, rc ? slice_str(e.text) : buf_slice(&c.response));
	buf_done(&c.response);
	json_decref(c.request);
	json_decref(c.aside);
}
