#include "agent/backup/groups.h"

#include "agent/request/base/local_api.h"
#include "agent/request/base/visibility.h"
#include "agent/request/read/pool.h"
#include "common/json.h"
#include "common/latch.h"

#include <string.h>

#define TIMEOUT_MS 5000
#define TARGET_BYTES_MAX (2u << 20) /* it may have a bundle of certificates */
#define REMOTE_ENTRIES 4096
#define REMOTE_BYTES (1u << 20)

struct wait {
	struct local_request local;
	struct latch done;
	struct buf *results; /* may be NULL */
	uint64_t index;
	struct err error;
};

static void end_job(struct job *job, int status, const char *text)
{
	struct wait *w = job->local->ctx;

	w->index = job->index;
	if (status)
		err_set(&w->error, status, "%s", text);
	else if (w->results)
		buf_append(w->results, job->request.results.data, job->request.results.len);
	job_free(job);
	latch_done(&w->done);
}

static void failed(struct job *job, const struct err *e)
{
	end_job(job, e->code, e->text);
}

static void answered(struct job *job, uint64_t index)
{
	job->index = index;
	end_job(job, job->request.status, job->request.err.text);
}

static void not_leader(struct job *job)
{
	end_job(job, ERR_NOT_LEADER, "a group has lost its leader");
}

static void applied(struct job *job)
{
	if (job->next == JOB_TO_POOL)
		pool_submit(job);
	else
		end_job(job, 0, NULL);
}

/* Returns NULL with w->error set if there is no memory. */
static struct job *new_job(struct service *svc, uint32_t group, struct wait *w)
{
	static const struct job_ports ports = {.reply_sql = answered,
					       .fail = failed,
					       .fail_not_leader = not_leader,
					       .ready = applied,
					       .read = pool_submit};
	struct job *job = job_new(&ports, svc, NULL, JOB_SQL, TIMEOUT_MS, TARGET_BYTES_MAX);

	if (!job) {
		err_set(&w->error, ERR_NOMEM, "no memory for a request");
		return NULL;
	}
	w->local = (struct local_request){.user = "backup", .role = LINK_ROLE_ADMIN, .ctx = w};
	w->done = LATCH(1);
	job->local = &w->local;
	job->group = group;
	job->index = w->index;
	job->next = JOB_TO_ANSWER;
	return job;
}

static int outcome(const struct wait *w, struct err *e)
{
	return w->error.code ? err_set(e, w->error.code, "%s", w->error.text) : 0;
}

int groups_confirm(struct service *svc, uint32_t group, uint64_t *ret_index, struct err *e)
{
	struct wait w = {0};
	struct job *job = new_job(svc, group, &w);

	if (job) {
		loop_read(svc->loop, group, &job->read);
		latch_wait(&w.done);
	}
	if (!w.error.code && (job = new_job(svc, group, &w))) {
		executor_wait(svc->executors->of[group], job);
		latch_wait(&w.done);
	}
	if (!w.error.code)
		*ret_index = w.index;
	return outcome(&w, e);
}

/* Runs a statement in group 0: a read if `w` wants results, else a write. */
static int run_sql(struct service *svc, const char *sql, const struct value *params,
		   uint32_t params_n, struct wait *w, struct err *e)
{
	struct job *job = new_job(svc, META_GROUP, w);

	if (!job)
		return outcome(w, e);
	job->ns = META_NS;
	job->next = JOB_TO_POOL;
	job->sql = (struct sql_request){.namespace = slice_str(""), .mode = SQL_READ};
	sql_request_add(&job->writer, slice_str(sql), params, params_n);
	if (!w->results)
		service_write_meta(job, 0);
	else if (job_rewrite(job))
		executor_wait(svc->executors->of[META_GROUP], job);
	latch_wait(&w->done);
	return outcome(w, e);
}

static int decode_secret(struct slice results, const char *name, json_t **ret_value, struct err *e)
{
	struct sql_answer answer = {.results = results, .results_n = 1};
	struct sql_result result;
	size_t skip = strlen(VISIBILITY_SECRET);

	*ret_value = NULL;
	if (sql_first_result(&answer, &result)) {
		struct value v = result.rows_n ? value_get(&result.values) : value_null();
		if (v.type == VALUE_TEXT && v.s.n > skip)
			*ret_value = json_loadb((const char *)v.s.p + skip, v.s.n - skip, 0, NULL);
		if (*ret_value || !result.rows_n)
			return 0;
	}
	return err_set(e, ERR_CORRUPT,
		       "the stored setting '%s' cannot be read; repeat the command that set it",
		       name);
}

int groups_read_secret(struct service *svc, const char *name, uint64_t index, json_t **ret_value,
		       struct err *e)
{
	const struct value key = value_text(slice_str(name));
	struct buf results;
	struct wait w = {.results = &results, .index = index};

	buf_init(&results, TARGET_BYTES_MAX);
	int rc = run_sql(svc, "SELECT value FROM secrets WHERE name = ?1", &key, 1, &w, e);
	if (!rc)
		rc = decode_secret(buf_slice(&results), name, ret_value, e);
	buf_done(&results);
	return rc;
}

int groups_write_secret(struct service *svc, const char *name, const json_t *value, struct err *e)
{
	struct value params[2] = {value_text(slice_str(name))};
	struct wait w = {0};
	struct buf text;

	if (!value)
		return run_sql(svc, "DELETE FROM secrets WHERE name = ?1", params, 1, &w, e);
	buf_init(&text, TARGET_BYTES_MAX / 2);
	buf_put_text(&text, VISIBILITY_SECRET);
	json_put(&text, value);
	params[1] = value_text(buf_slice(&text));
	int rc = buf_ok(&text)
			 ? run_sql(svc, "REPLACE INTO secrets(name, value) VALUES(?1, ?2)", params,
				   2, &w, e)
			 : err_set(e, ERR_LIMIT, "the credentials and certificates exceed 1 MiB");
	buf_done(&text);
	return rc;
}

int groups_read_target(struct service *svc, uint64_t index, json_t **ret_target, struct err *e)
{
	return groups_read_secret(svc, "backup", index, ret_target, e);
}

int groups_write_target(struct service *svc, const json_t *target, struct err *e)
{
	return groups_write_secret(svc, "backup", target, e);
}

size_t groups_members(struct service *svc, uint32_t *ret_ids)
{
	struct core_view v;
	size_t n = 0;

	service_view(svc, META_GROUP, &v);
	ret_ids[n++] = svc->conf->id;
	for (unsigned i = 0; i < v.members_n; i++) {
		if (v.members[i] != svc->conf->id)
			ret_ids[n++] = v.members[i];
	}
	return n;
}

int groups_barrier(struct service *svc, struct chunk_cluster *cluster, uint32_t group,
		   uint64_t *ret_index, struct err *e)
{
	const uint8_t varint = (uint8_t)group;
	struct core_view v;
	struct buf response;

	service_view(svc, group, &v);
	buf_init(&response, ERR_TEXT_MAX);
	int rc = client_rpc(chunk_cluster_client(cluster), v.leader, RPC_BARRIER,
			    slice_of(&varint, 1), TIMEOUT_MS, &response, e);
	struct rd rd = rd_of(buf_slice(&response));
	if (!rc)
		*ret_index = rd_varint(&rd);
	buf_done(&response);
	return rc;
}

/* A response to RPC_WAL. */
static int take_page(struct slice page, uint64_t from, groups_take *take, void *ctx, struct err *e)
{
	struct rd rd = rd_of(page);
	uint64_t first = rd_varint(&rd), commit = rd_varint(&rd), n = rd_varint(&rd);
	int rc = first <= from && from <= commit && n ? 0 : ERR_NOT_FOUND;

	for (uint64_t i = 0; i < n && !rc; i++) {
		struct log_entry entry = {.index = rd_varint(&rd)};
		entry.term = rd_varint(&rd);
		entry.kind = rd_u8(&rd);
		entry.payload = rd_bytes(&rd);
		rc = rd_ok(&rd) && entry.index == from + i
			     ? take(ctx, &entry, e)
			     : err_set(e, ERR_PROTOCOL, "a member's log is malformed");
	}
	return rc;
}

int groups_read_log(struct service *svc, struct chunk_cluster *cluster, uint32_t group,
		    uint64_t from, groups_take *take, void *ctx, struct err *e)
{
	const uint64_t arguments[] = {group, from, REMOTE_ENTRIES, REMOTE_BYTES, 0};
	uint32_t members[CONF_NODES_MAX];
	struct buf request, page;
	uint64_t next;
	int rc = local_log(svc, group, from, take, ctx, &next, e);

	if (!rc && next == from)
		return err_set(e, ERR_STALE, "this node is applying its log again");
	if (rc != ERR_NOT_FOUND)
		return rc;
	buf_init(&request, 64);
	buf_init(&page, SQL_ANSWER_BYTES_MAX);
	for (size_t i = 0; i < sizeof arguments / sizeof arguments[0]; i++)
		wire_varint(&request, arguments[i]);
	if (features_on(svc->features, FEATURE_OPTIONAL_ITEMS))
		wire_u8(&request, true);
	for (size_t i = 1, n = groups_members(svc, members); i < n && rc == ERR_NOT_FOUND; i++) {
		buf_clear(&page);
		if (!client_rpc(chunk_cluster_client(cluster), members[i], RPC_WAL,
				buf_slice(&request), TIMEOUT_MS, &page, NULL))
			rc = take_page(buf_slice(&page), from, take, ctx, e);
	}
	buf_done(&page);
	buf_done(&request);
	return rc;
}
