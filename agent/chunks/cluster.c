#include "agent/chunks/cluster.h"

#include "agent/request/base/local_api.h"
#include "agent/request/base/service.h"
#include "common/latch.h"

#include <assert.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#define ANSWER_BYTES_MAX (16u << 20)
#define CHUNK_MS 30000 /* for a request to another node */
#define ASK_MS 2000
#define CHUNK_HEAD_ROOM 1024 /* of a request without data */

struct chunk_cluster {
	struct service *service;
	pthread_mutex_t lock;
	struct client *client;
	uint64_t members; /* the version of the list that the client knows */
};

int chunk_cluster_new(struct chunk_cluster **ret_cluster, struct service *service, struct err *e)
{
	struct chunk_cluster *c = calloc(1, sizeof *c);

	if (!c)
		return err_set(e, ERR_NOMEM, "no memory for chunk requests");
	c->service = service;
	c->members = member_list_version(service->members);
	pthread_mutex_init(&c->lock, NULL);
	int rc = local_client(service, &c->client, e);
	if (rc < 0) {
		free(c);
		return rc;
	}
	*ret_cluster = c;
	return 0;
}

/* Tells the client which members there are, when they have changed. */
static void learn_members(struct chunk_cluster *c)
{
	uint64_t version = member_list_version(c->service->members);
	struct buf status;

	pthread_mutex_lock(&c->lock);
	bool knows = c->members == version;
	c->members = version;
	pthread_mutex_unlock(&c->lock);
	if (knows)
		return;
	buf_init(&status, ANSWER_BYTES_MAX);
	if (client_rpc(c->client, 0, RPC_STATUS, slice_str(""), ASK_MS, &status, NULL) == 0)
		client_discover(c->client, buf_slice(&status));
	buf_done(&status);
}

struct client *chunk_cluster_client(struct chunk_cluster *c)
{
	learn_members(c);
	return c->client;
}

int chunk_cluster_ask(struct chunk_cluster *c, uint32_t node, const struct chunk_request *r,
		      struct buf *answer, struct err *e)
{
	struct buf body;

	learn_members(c);
	buf_init(&body, 2 * CHUNK_BYTES_MAX);
	chunk_request_put(&body, r);
	buf_append(&body, r->data.p, r->data.n);
	int rc = buf_ok(&body) ? client_rpc(c->client, node, RPC_CHUNK, buf_slice(&body), CHUNK_MS,
					    answer, e)
			       : err_set(e, ERR_NOMEM, "no memory for a chunk request");
	buf_done(&body);
	return rc;
}

struct chunk_member_call {
	struct latch *all;
	struct err *result;
};

static void task_done(void *ctx, int status, struct slice body)
{
	struct chunk_member_call *m = ctx;

	if (status)
		err_set(m->result, status, "%.*s", (int)(body.n < 400 ? body.n : 400),
			body.n ? (const char *)body.p : "");
	latch_done(m->all);
}

/* Returns false if the request could not be sent; task_done() is not called then. */
static bool start_task(struct chunk_cluster *c, struct chunk_task *t, struct chunk_member_call *m)
{
	struct rpc_conn *conn = client_conn(c->client, t->node);
	struct buf body;

	t->result = (struct err){0};
	if (!conn) {
		err_set(&t->result, ERR_UNREACHABLE, "unknown node %u", t->node);
		return false;
	}
	buf_init(&body, CHUNK_HEAD_ROOM);
	chunk_request_put(&body, &t->request);
	struct slice part = buf_slice(&body);
	int rc = rpc_start(conn, RPC_CHUNK, &part, 1, CHUNK_MS, task_done, m, &t->result);
	buf_done(&body);
	return rc == 0;
}

void chunk_cluster_do(struct chunk_cluster *c, struct chunk_task *tasks, size_t n)
{
	struct latch all = LATCH(n);
	struct chunk_member_call members[CHUNK_TASKS_MAX];

	assert(n <= CHUNK_TASKS_MAX);
	learn_members(c);
	for (size_t i = 0; i < n; i++) {
		members[i] = (struct chunk_member_call){&all, &tasks[i].result};
		if (!start_task(c, &tasks[i], &members[i]))
			latch_done(&all);
	}
	latch_wait(&all);
}

int chunk_asker_init(struct chunk_asker *a, struct chunk_cluster *c, struct err *e)
{
	a->cluster = c;
	buf_init(&a->body, ANSWER_BYTES_MAX);
	return caller_new(&a->caller, c->client, e);
}

static int find_result(struct sql_answer *answer, struct sql_result *ret_result, struct err *e)
{

	if (sql_first_rows(answer, ret_result) && ret_result->columns_n == 1 &&
	    !ret_result->truncated)
		return 0;
	return err_set(e, ERR_PROTOCOL, "the response is malformed");
}

int chunk_asker_files(struct chunk_asker *a, const char *namespace, const struct fs_op *ops,
		      size_t n, struct fs_reply *ret_replies, struct err *e)
{
	struct client_request r = {
		.namespace = namespace, .level = SQL_LINEARIZABLE, .mode = SQL_READ};
	struct client_statement statement = {.text = slice_str(FS_STATEMENT), .params_n = 1};
	struct sql_answer answer;
	struct sql_result result;
	struct buf body;
	size_t got = 0;

	buf_init(&body, FS_REQUEST_BYTES_MAX);
	for (size_t i = 0; i < n; i++) {
		fs_op_put(&body, &ops[i]);
		if (fs_writes(ops[i].verb))
			r.mode = SQL_WRITE;
	}
	struct value blob = value_blob(buf_slice(&body));
	statement.params = &blob;
	r.statements = &statement;
	r.statements_n = 1;
	int rc = buf_ok(&body) ? client_wait(a->caller, &r, &a->body, &answer, e)
			       : err_set(e, ERR_LIMIT, "too many concurrent file operations");
	buf_done(&body);
	if (rc == 0)
		rc = find_result(&answer, &result, e);
	if (rc < 0)
		return rc;
	struct value v = value_get(&result.values);
	struct rd rd = rd_of(v.type == VALUE_BLOB ? v.s : slice_str(""));
	while (got < n && fs_reply_next(&rd, &ret_replies[got]))
		got++;
	if (got < n || !rd_end(&rd))
		return err_set(e, ERR_PROTOCOL, "malformed response to a file operation");
	return 0;
}

int chunk_asker_file(struct chunk_asker *a, const char *namespace, const struct fs_op *op,
		     struct fs_reply *ret_reply, struct err *e)
{
	int rc = chunk_asker_files(a, namespace, op, 1, ret_reply, e);

	if (rc == 0 && ret_reply->error)
		rc = err_sys(e, ERR_REFUSED, ret_reply->error,
			     "file system %s rejected operation %u", namespace, (unsigned)op->verb);
	return rc;
}

int chunk_asker_namespaces(struct chunk_asker *a,
			   int (*found)(void *ctx, const char *name, struct err *e), void *ctx,
			   struct err *e)
{
	struct client_statement statement = {.text = slice_str("SHOW NAMESPACES")};
	struct client_request r = {.level = SQL_LINEARIZABLE,
				   .max_rows = SQL_ALL_ROWS,
				   .mode = SQL_READ,
				   .statements = &statement,
				   .statements_n = 1};
	struct sql_answer answer;
	struct sql_result result;
	int rc = client_wait(a->caller, &r, &a->body, &answer, e);

	if (rc == 0)
		rc = find_result(&answer, &result, e);
	for (uint64_t i = 0; rc == 0 && i < result.rows_n; i++) {
		char name[SQL_NAMESPACE_MAX];
		struct value v = value_get(&result.values);
		if (v.type != VALUE_TEXT || v.s.n == 0 || v.s.n >= sizeof name)
			return err_set(e, ERR_PROTOCOL, "the list of namespaces is malformed");
		memcpy(name, v.s.p, v.s.n);
		name[v.s.n] = 0;
		rc = found(ctx, name, e);
	}
	return rc;
}
