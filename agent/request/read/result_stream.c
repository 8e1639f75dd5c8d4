#include "agent/request/read/result_stream.h"

#include "agent/request/base/local_api.h"
#include "agent/request/base/service.h"
#include "agent/request/read/pool.h"
#include "agent/request/read/read_lease.h"
#include "common/clock.h"
#include "common/cond.h"

#include <sodium.h>
#include <string.h>

#define EARLY_BYTES (1u << 20)	      /* the first part with SQL_STREAM_EARLY */
#define LOCAL_PART_BYTES (256u << 10) /* later ones */
#define REMOTE_PART_BYTES (1u << 20)  /* each costs a round trip */
#define LOOK_MS 50		      /* `stop` is a plain flag, so it must be polled */
#define GONE                                                                                   \
	"the rest of the result was discarded, because it was not read in time (the settings " \
	"transactions.idle_ms and total_ms) or the node has stopped; run the query again"

void result_streams_init(struct result_streams *all)
{
	pthread_mutex_init(&all->lock, NULL);
	all->first = NULL;
}

static struct result_streams *streams_of(const struct result_stream *rs)
{
	return pool_streams(rs->job->service->pool);
}

static bool is_stopped(const struct job *job)
{
	return job->request.stop && atomic_load(job->request.stop);
}

static uint32_t patience_ms(const struct job *job)
{
	const struct agent_conf *conf = job->service->conf;

	if (job->sql.flags & SQL_REPLICATES)
		return UINT32_MAX;
	return job->local || job_role(job) == LINK_ROLE_NODE ? conf->transaction_total_ms
							     : conf->transaction_idle_ms;
}

/* A stopped local request still fetches its last answer; a stopped call has lost its link. */
static int check_waiting(const struct result_stream *rs, bool last, struct err *e)
{
	const struct job *job = rs->job;

	if (atomic_load(job->service->stopping))
		return err_set(e, ERR_CLOSED, "this node is stopping");
	if (rs->cancelled || (is_stopped(job) && !(last && job->local)))
		return err_set(e, ERR_TIMEOUT, "the statement was cancelled");
	if (!rs->wanted && clock_mono_ms() > rs->sent_ms + patience_ms(job))
		return err_set(e, ERR_CLOSED, GONE);
	return 0;
}

/* The caller holds the lock. After an error, a fetch may be waiting or not. */
static int wait_for_fetch(struct result_stream *rs, bool last, struct err *e)
{
	int code;

	while (!(code = check_waiting(rs, last, e)) && !rs->wanted)
		cond_wait_us(&rs->fetched, &streams_of(rs)->lock, LOOK_MS * 1000);
	return code;
}

/* What a response without parts may hold. */
static void set_largest(struct parts *p, const struct agent_conf *conf)
{
	p->due_rows = conf->rows;
	p->due_bytes = conf->answer_bytes;
}

static int begin(struct result_stream *rs, struct err *e)
{
	struct job *job = rs->job;
	const struct agent_conf *conf = job->service->conf;
	struct result_streams *all = streams_of(rs);
	int code = rs->check ? rs->check(job, e) : 0;

	if (code)
		return code;
	if (!read_lease_check(job)) /* read_lease_reply repeats the read */
		return err_set(e, ERR_NO_QUORUM, "the leader lease has ended");
	if (!pool_stream_begins(job->service->pool)) {
		if (rs->parts.due_bytes == conf->answer_bytes)
			return err_set(e, ERR_LIMIT,
				       "too many large results are being sent by this node; try "
				       "again, or select fewer rows");
		set_largest(&rs->parts, conf);
		return PARTS_LATER;
	}
	parts_announce(&rs->parts, executor_store(job->service->executors->of[job->group]),
		       job->ns);
	randombytes_buf(&rs->id, sizeof rs->id);
	rs->id |= 1;
	rs->parts.due_rows = UINT64_MAX;
	rs->parts.due_bytes = job->local ? LOCAL_PART_BYTES : REMOTE_PART_BYTES;
	rs->wanted = true; /* by the request itself */
	cond_init_monotonic(&rs->fetched);
	pthread_mutex_lock(&all->lock);
	rs->next = all->first;
	all->first = rs;
	pthread_mutex_unlock(&all->lock);
	return 0;
}

/* The part's index is an upper bound: the exact one is known only when the query has ended. */
static void encode(const struct result_stream *rs, struct buf *b)
{
	const struct job *job = rs->job;
	struct sql_answer a = {
		.group = job->group,
		.index = executor_applied(job->service->executors->of[job->group]),
		.results_n = job->request.results_n,
		.results = buf_slice(&job->request.results),
		.stream = {.node = job->service->conf->id, .id = rs->id},
	};

	job_put_position(job, &a);
	buf_init(b, SQL_ANSWER_BYTES_MAX);
	sql_answer_encode(b, &a);
}

/* Waits for the next fetch, and takes it for a part. */
static int take_fetch(struct result_stream *rs, struct rpc_call **ret_fetch, struct err *e)
{
	pthread_mutex_lock(&streams_of(rs)->lock);
	int code = wait_for_fetch(rs, false, e);
	if (!code) {
		*ret_fetch = rs->fetch;
		rs->fetch = NULL;
		rs->wanted = false;
	}
	pthread_mutex_unlock(&streams_of(rs)->lock);
	return code;
}

static int send_part(struct parts *p, struct store_request *r, struct err *e)
{
	struct result_stream *rs = (struct result_stream *)p;
	struct job *job = rs->job;
	struct rpc_call *fetch = NULL;
	struct buf b;
	int code = rs->id ? 0 : begin(rs, e);

	if (code)
		return code;
	encode(rs, &b);
	buf_trim(&r->results, 2 * REMOTE_PART_BYTES);
	code = buf_ok(&b) ? take_fetch(rs, &fetch, e)
			  : err_set(e, ERR_NOMEM, "no memory for a part of the result");
	if (!code && job->local)
		job->local->done(job->local->ctx, 0, buf_slice(&b));
	else if (!code && fetch)
		rpc_reply(fetch, 0, buf_slice(&b));
	else if (!code)
		rpc_reply_and_keep(job->call, buf_slice(&b));
	if (!code)
		rs->sent_ms = clock_mono_ms();
	buf_done(&b);
	return code;
}

void result_stream_attach(struct result_stream *rs, struct job *job, bool may_wait,
			  int (*check)(struct job *job, struct err *e))
{
	const struct agent_conf *conf = job->service->conf;

	if (!(job->sql.flags & SQL_STREAM) || (!job->local && !job->call))
		return;
	unsigned chosen = job->sql.flags & SQL_REPLICATES ? 0 : conf->chosen;
	*rs = (struct result_stream){
		.parts = {.whole = {.rows = chosen & CONF_CHOSEN_ROWS,
				    .bytes = chosen & CONF_CHOSEN_ANSWER_MB,
				    .time = chosen & CONF_CHOSEN_STATEMENT_MS},
			  .send = may_wait ? send_part : NULL},
		.job = job,
		.check = check,
	};
	set_largest(&rs->parts, conf);
	if (job->sql.flags & SQL_STREAM_EARLY && EARLY_BYTES < conf->answer_bytes)
		rs->parts.due_bytes = EARLY_BYTES;
	job->request.parts = &rs->parts;
}

/* The caller holds the lock. */
static void unlist(struct result_stream *rs)
{
	struct result_stream **at = &streams_of(rs)->first;

	while (*at != rs)
		at = &(*at)->next;
	*at = rs->next;
	pthread_cond_destroy(&rs->fetched);
}

void result_stream_detach(struct job *job)
{
	struct result_stream *rs = (struct result_stream *)job->request.parts;

	if (!rs || parts_begun(&job->request))
		return;
	if (rs->id) { /* the first part has failed */
		pthread_mutex_lock(&streams_of(rs)->lock);
		unlist(rs);
		pthread_mutex_unlock(&streams_of(rs)->lock);
	}
	job->request.parts = NULL;
	job->request.results.max = job->service->conf->answer_bytes;
}

void result_stream_finish(struct job *job, int status, struct slice body)
{
	struct result_stream *rs = (struct result_stream *)job->request.parts;
	struct err ignored;

	pthread_mutex_lock(&streams_of(rs)->lock);
	wait_for_fetch(rs, true, &ignored);
	unlist(rs);
	pthread_mutex_unlock(&streams_of(rs)->lock);
	if (rs->fetch)
		rpc_reply(rs->fetch, status, body);
	else if (rs->wanted)
		job->local->done(job->local->ctx, status, body);
	if (job->call)
		rpc_call_free(job->call);
}

/* --- fetches --- */

static bool is_requester(const struct job *job, const struct local_request *r,
			 const struct rpc_call *call)
{
	if (!call)
		return job->local == r;
	return job->call && job_role(job) == rpc_call_peer(call)->role &&
	       strcmp(job_user(job), rpc_call_peer(call)->name) == 0;
}

/* The caller holds the lock. */
static struct result_stream *find(struct result_streams *all, uint64_t id)
{
	struct result_stream *rs = all->first;

	while (rs && rs->id != id)
		rs = rs->next;
	return rs;
}

bool result_stream_answers_call(struct service *svc, uint64_t id)
{
	struct result_streams *all = pool_streams(svc->pool);

	pthread_mutex_lock(&all->lock);
	const struct result_stream *rs = find(all, id);
	bool answers = rs && rs->job->call;
	pthread_mutex_unlock(&all->lock);
	return answers;
}

/* For a local request or a call. false: it has no such stream. */
static bool fetch(struct service *svc, uint64_t id, const struct local_request *r,
		  struct rpc_call *call, bool cancel)
{
	struct result_streams *all = pool_streams(svc->pool);

	pthread_mutex_lock(&all->lock);
	struct result_stream *rs = find(all, id);
	bool found = rs && !rs->wanted && is_requester(rs->job, r, call);
	if (found) {
		rs->wanted = true;
		rs->cancelled = cancel;
		rs->fetch = call;
		pthread_cond_signal(&rs->fetched);
	}
	pthread_mutex_unlock(&all->lock);
	return found;
}

void result_stream_call(struct service *svc, struct rpc_call *take_call)
{
	struct rd r = rd_of(rpc_call_body(take_call));
	uint64_t id = rd_u64(&r);
	bool cancel = rd_u8(&r);

	rpc_call_works(take_call, true);
	if (!rd_end(&r))
		rpc_reply(take_call, ERR_INVALID, slice_str("the request is malformed"));
	else if (!fetch(svc, id, NULL, take_call, cancel))
		rpc_reply(take_call, ERR_CLOSED, slice_str(GONE));
}

void result_stream_fetch(struct service *svc, const struct local_request *r, uint64_t id,
			 bool cancel)
{
	if (!fetch(svc, id, r, NULL, cancel))
		r->done(r->ctx, ERR_CLOSED, slice_str(GONE));
}
