#include "agent/request/admin/change.h"

#include "agent/request/base/neighbours.h"
#include "agent/request/base/service.h"
#include "agent/store/online/online.h"
#include "agent/store/online/request.h"
#include "agent/store/transaction/inspect.h"
#include "common/clock.h"
#include "common/thread.h"

#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#define POLL_MS 20
#define ANSWER_MS 1000
#define PATIENCE_MS 10000
#define SHORTAGE_MAX 200

struct other {
	struct preparation *of;
	struct member_row row;
	atomic_bool asked; /* its response is outstanding */
	atomic_bool works;
	atomic_bool lacks_space; /* for a VACUUM; set once, after `shortage` */
	char shortage[SHORTAGE_MAX];
};

struct preparation {
	struct preparation *next;
	struct service *service;
	struct blob *script;
	uint32_t group;
	uint64_t ns, index, request;
	bool vacuums;
	atomic_uint owners; /* the thread, the job, and the outstanding calls */
	atomic_bool job_is_gone, killed;
	json_t *row; /* for change_inspect(); guarded by the list's lock, as is `progress` */
	struct online_progress progress;
	/* The thread's: */
	struct job *job; /* NULL: it has been submitted again, or answered */
	uint64_t timeout_ms;
	bool started;
	size_t others_n;
	struct other others[];
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static struct preparation *preparations; /* those whose thread runs */

static void release(struct preparation *p)
{
	if (atomic_fetch_sub(&p->owners, 1) > 1)
		return;
	blob_unref(p->script);
	json_decref(p->row);
	free(p);
}

static void on_job_gone(void *preparation)
{
	struct preparation *p = preparation;

	atomic_store(&p->job_is_gone, true);
	release(p);
}

static bool is_working(enum online_state state)
{
	return state >= ONLINE_READING && state < ONLINE_READY;
}

void change_call(struct service *svc, struct rpc_call *take_call)
{
	struct rd body = rd_of(rpc_call_body(take_call));
	uint64_t group = rd_varint(&body), ns = rd_varint(&body), index = rd_varint(&body);
	uint8_t verb = rd_u8(&body);
	struct slice script = rd_bytes(&body);
	struct online_progress progress = {.state = ONLINE_ABSENT};

	if (!rd_end(&body) || group >= svc->groups_n || verb > ONLINE_CANCEL) {
		rpc_reply(take_call, ERR_INVALID, slice_str("malformed request"));
		return;
	}
	struct executor *executor = svc->executors->of[group];
	bool is_behind = executor_applied(executor) < index;
	if (!is_behind)
		store_online_ask(executor_store(executor), ns, script, verb, 0, &progress);
	uint8_t bytes[2 + ERR_TEXT_MAX];
	struct buf response = {.data = bytes, .cap = sizeof bytes, .max = sizeof bytes};
	wire_u8(&response, is_working(progress.state));
	wire_u8(&response, is_behind);
	if (progress.state == ONLINE_FAILED &&
	    (progress.err.code == ERR_LIMIT || progress.err.code == ERR_DISK_FULL))
		buf_put_text(&response, progress.err.text);
	rpc_reply(take_call, 0, buf_slice(&response));
}

static void on_answer(void *other, int status, struct slice body)
{
	struct other *o = other;
	bool will_work = o->of->vacuums && body.n > 1 && body.p[1];

	if (o->of->vacuums && status == 0 && body.n > 2 && !atomic_load(&o->lacks_space)) {
		snprintf(o->shortage, sizeof o->shortage, "%.*s", (int)body.n - 2, body.p + 2);
		atomic_store(&o->lacks_space, true);
	}
	atomic_store(&o->works, status == 0 && body.n > 0 && (body.p[0] || will_work));
	atomic_store(&o->asked, false);
	release(o->of);
}

/* Sends RPC_PREPARE to the other members. Returns whether any was working at its last response. */
static bool ask_others(struct preparation *p, enum online_verb verb)
{
	bool any = false;
	struct buf body;
	struct err e;

	buf_init(&body, SQL_REQUEST_BYTES_MAX);
	wire_varint(&body, p->group);
	wire_varint(&body, p->ns);
	wire_varint(&body, p->index);
	wire_u8(&body, (uint8_t)verb);
	wire_bytes(&body, blob_slice(p->script));
	for (struct other *o = p->others; o < p->others + p->others_n; o++) {
		any |= atomic_load(&o->works);
		if (atomic_exchange(&o->asked, true) && verb != ONLINE_CANCEL)
			continue;
		atomic_fetch_add(&p->owners, 1);
		if (neighbours_call(p->service->neighbours, &o->row, RPC_PREPARE, buf_slice(&body),
				    ANSWER_MS, on_answer, o, &e) < 0)
			on_answer(o, e.code, slice_str(""));
	}
	buf_done(&body);
	return any;
}

static void ask_own(struct preparation *p, enum online_verb verb, struct online_progress *ret)
{
	store_online_ask(executor_store(p->service->executors->of[p->group]), p->ns,
			 blob_slice(p->script), verb, p->request, ret);
}

static void cancel(struct preparation *p)
{
	struct online_progress ignored;

	ask_own(p, ONLINE_CANCEL, &ignored);
	if (p->started)
		ask_others(p, ONLINE_CANCEL);
}

static struct job *take_job(struct preparation *p)
{
	struct job *job = p->job;

	p->job = NULL;
	return job;
}

static void submit(struct preparation *p, enum store_change next)
{
	p->job->request.change = next;
	p->job->locked_until_ms = 0;
	executor_submit(p->service->executors->of[p->group], take_job(p));
}

static void fail(struct preparation *p, const struct err *e)
{
	struct store_request *r = &p->job->request;

	cancel(p);
	r->err = *e;
	r->status = e->code;
	r->statement = 0;
	r->offset = -1;
	job_reply_sql(take_job(p), 0);
}

static void finish(struct preparation *p)
{
	struct err e;

	for (struct other *o = p->others; o < p->others + p->others_n; o++) {
		if (!atomic_load(&o->lacks_space))
			continue;
		err_set(&e, ERR_LIMIT, "the database was not rewritten on %s: %s", o->row.name,
			o->shortage);
		fail(p, &e);
		return;
	}
	submit(p, CHANGE_PREPARED);
}

static void describe(const struct online_progress *progress, char *ret_text, size_t size)
{
	static const char *const phases[] = {
		[ONLINE_READING] = "reading the table",
		[ONLINE_BUILDING] = "building",
		[ONLINE_STORING] = "storing",
		[ONLINE_CATCHING_UP] = "catching up with writes",
		[ONLINE_READY] = "waiting for other nodes",
	};

	if (progress->state >= ONLINE_READING && progress->state <= ONLINE_READY)
		snprintf(ret_text, size, "%u%%, %s", progress->percent, phases[progress->state]);
	else
		snprintf(ret_text, size, "0%%, waiting for another schema change");
}

static bool is_patient(const struct online_progress *own)
{
	return own->ready_for_ms < PATIENCE_MS || own->ready_for_ms < own->age_ms / 2;
}

/* Has the preparation failed for a restore whose rows violate the index? These two flags mark a
 * restore. The writer can still create such an index, as a suspended one
 * (agent/store/derived/derived.h), so the request goes there. */
static bool is_refused_restore(const struct job *job, const struct online_progress *own)
{
	return own->err.code == ERR_SQL && job->sql.flags & SQL_BRIEF &&
	       job->sql.flags & SQL_NO_FOREIGN_KEYS;
}

static void decide(struct preparation *p, const struct online_progress *own, bool others_work)
{
	struct job *job = p->job;
	uint64_t now_ms = clock_mono_ms();
	char text[64];
	struct core_view v;
	struct err e;

	if (!job->call)
		job->deadline_ms = job->read.deadline_ms = now_ms + p->timeout_ms;
	service_view(p->service, p->group, &v);
	describe(own, text, sizeof text);
	if (atomic_load(&p->killed) || (job->request.stop && atomic_load(job->request.stop))) {
		err_set(&e, ERR_TIMEOUT, "the statement was cancelled");
		fail(p, &e);
	} else if (v.role != RAFT_LEADER) {
		job_fail_not_leader(take_job(p));
	} else if (own->state == ONLINE_FAILED && !is_refused_restore(job, own)) {
		fail(p, &own->err);
	} else if (own->state == ONLINE_UNFIT || own->state == ONLINE_FAILED) {
		cancel(p);
		submit(p, CHANGE_ON_WRITER);
	} else if (own->state == ONLINE_ABSENT) {
		submit(p, CHANGE_UNDECIDED);
	} else if (own->state == ONLINE_READY && !(others_work && is_patient(own))) {
		finish(p);
	} else if (now_ms + p->timeout_ms / 2 >= job->deadline_ms) {
		err_because(&e, ERR_BUSY, REASON_SCHEMA_CHANGE_RUNNING, NULL,
			    "the schema change is in progress (%s)", text);
		job_fail_err(take_job(p), &e);
	}
}

/* The other members are asked only while this node is preparing the change or is ready, so that all
 * nodes work on the same change if several are waiting. */
static void poll_nodes(struct preparation *p)
{
	struct online_progress own;

	ask_own(p, p->started || !p->job ? ONLINE_CONTINUE : ONLINE_START, &own);
	bool active = is_working(own.state) || own.state == ONLINE_READY;
	bool others_work = active && ask_others(p, p->job ? ONLINE_REPLACE : ONLINE_CONTINUE);

	p->started |= active;
	pthread_mutex_lock(&lock);
	p->progress = own;
	pthread_mutex_unlock(&lock);
	if (p->job)
		decide(p, &own, others_work);
}

static void *run(void *preparation)
{
	struct preparation *p = preparation, **at = &preparations;

	while (!atomic_load(&p->job_is_gone) && !atomic_load(p->service->stopping)) {
		poll_nodes(p);
		usleep(POLL_MS * 1000);
	}
	if (p->job)
		job_fail(take_job(p), ERR_NOT_LEADER, "this node is stopping");
	pthread_mutex_lock(&lock);
	while (*at != p)
		at = &(*at)->next;
	*at = p->next;
	pthread_mutex_unlock(&lock);
	release(p);
	return NULL;
}

static struct preparation *preparation_new(struct job *job)
{
	struct service *svc = job->service;
	const struct buf *script = &job->request.script;
	uint64_t now_ms = clock_mono_ms();
	struct member_row *rows = NULL;
	size_t n = 0;

	if (svc->neighbours && member_list_all(svc->members, &rows, &n) < 0)
		return NULL;
	struct preparation *p = calloc(1, sizeof *p + n * sizeof *p->others);
	for (size_t i = 0; p && i < n; i++)
		if (rows[i].role != MEMBER_REMOVED && rows[i].id != svc->conf->id)
			p->others[p->others_n++] =
				(struct other){.of = p, .row = rows[i], .works = true};
	free(rows);
	if (!p || !(p->script = blob_new(script->data, (uint32_t)script->len))) {
		free(p);
		return NULL;
	}
	p->service = svc;
	p->group = job->group;
	p->ns = job->ns;
	p->vacuums = online_is_vacuum(&job->sql);
	p->index = executor_applied(svc->executors->of[job->group]);
	p->request = store_online_request(&job->sql);
	p->row = inspect_request(&job->request, job->ns);
	p->job = job;
	p->timeout_ms = job->deadline_ms > now_ms ? job->deadline_ms - now_ms : 0;
	if (!job->call && p->timeout_ms < svc->conf->request_ms)
		p->timeout_ms = svc->conf->request_ms;
	p->owners = 2;
	return p;
}

void change_prepare(struct job *take_job)
{
	struct preparation *p = preparation_new(take_job);
	pthread_t thread;

	if (!p) {
		job_fail(take_job, ERR_NOMEM, "no memory for the schema change");
		return;
	}
	job_works(take_job, true);
	job_watch(take_job, on_job_gone, p);
	pthread_mutex_lock(&lock);
	int rc = thread_start(&thread, "schema-wait", run, p);
	if (rc == 0) {
		pthread_detach(thread);
		p->next = preparations;
		preparations = p;
	}
	pthread_mutex_unlock(&lock);
	if (rc) {
		release(p);
		job_fail(take_job, ERR_NOMEM, "cannot start a thread for the schema change");
	}
}

bool change_inspect(struct service *svc, json_int_t kill, json_t *rows)
{
	bool killed = false;
	char text[64];

	pthread_mutex_lock(&lock);
	for (struct preparation *p = preparations; p; p = p->next) {
		if (p->service != svc || atomic_load(&p->job_is_gone))
			continue;
		if (kill && json_integer_value(json_object_get(p->row, "id")) == kill)
			p->killed = killed = true;
		json_t *row = json_deep_copy(p->row);
		describe(&p->progress, text, sizeof text);
		json_object_set_new(row, "state", json_string("running"));
		json_object_set_new(row, "age_ms", json_integer((json_int_t)p->progress.age_ms));
		json_object_set_new(row, "progress", json_string(text));
		json_array_append_new(rows, row);
	}
	pthread_mutex_unlock(&lock);
	return killed;
}

bool change_is_preparing(struct service *svc, uint32_t group)
{
	bool any = false;

	pthread_mutex_lock(&lock);
	for (struct preparation *p = preparations; p; p = p->next)
		any |= p->service == svc && p->group == group;
	pthread_mutex_unlock(&lock);
	return any;
}

void change_stop(struct service *svc)
{
	for (bool any = true; any;) {
		any = false;
		pthread_mutex_lock(&lock);
		for (struct preparation *p = preparations; p; p = p->next)
			any |= p->service == svc;
		pthread_mutex_unlock(&lock);
		if (any)
			usleep(POLL_MS * 1000);
	}
}
