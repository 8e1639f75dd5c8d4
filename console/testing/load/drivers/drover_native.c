/* drover by its own protocol. All sources of a process share one client, which knows the cluster's
 * nodes and sends waiting requests together; each is a caller of its own. */
#include "console/testing/load/drivers/drover_link.h"

#include "common/client.h"
#include "common/client_json.h"
#include "console/cli/cli.h"

#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define NAMESPACE_MARK "?namespace="

struct native {
	struct drover_link base;
	struct caller *caller;
	char namespace[SQL_NAMESPACE_MAX];
	uint32_t timeout_ms;
	bool has_read; /* until then its session does not know what earlier connections wrote */
	struct buf body;
	struct client_statement *statements;
	uint32_t statements_max;
	struct value *values;
	size_t values_max;
};

/* The process's client. It is never freed: closing a source must not wait. */
static struct {
	pthread_mutex_t mutex;
	char path[CONF_PATH_MAX];
	struct cli cli;
} shared = {.mutex = PTHREAD_MUTEX_INITIALIZER};

static int connect_shared(const char *path, struct err *e)
{
	static const struct command load = {.name = "load"};

	if (shared.cli.client && strcmp(shared.path, path) == 0)
		return 0;
	if (shared.cli.client)
		return err_set(e, ERR_UNSUPPORTED,
			       "a process can load only one cluster, and %s is already in use",
			       shared.path);
	snprintf(shared.path, sizeof shared.path, "%s", path);
	shared.cli.command = &load;
	shared.cli.config = shared.path;
	int rc = cli_load(&shared.cli, e);
	if (rc == ERR_NOT_FOUND)
		return err_set(e, rc, "there is no file %s", path);
	if (rc == 0 && (rc = cli_connect(&shared.cli)) != 0 && e)
		*e = shared.cli.err;
	return rc;
}

static int take_address(struct native *n, const char *address, char *ret_path, size_t size,
			struct err *e)
{
	const char *mark = strstr(address, NAMESPACE_MARK);
	size_t path_n = mark ? (size_t)(mark - address) : strlen(address);
	const char *namespace = mark ? mark + strlen(NAMESPACE_MARK) : "main";

	if (path_n == 0 || path_n >= size)
		return err_set(e, ERR_INVALID,
			       "the address names no cluster file; use /path/cluster.ini");
	if (!namespace[0] || strlen(namespace) >= sizeof n->namespace)
		return err_set(e, ERR_INVALID, "a namespace name must have 1 to %zu characters",
			       sizeof n->namespace - 1);
	memcpy(ret_path, address, path_n);
	ret_path[path_n] = 0;
	strcpy(n->namespace, namespace);
	return 0;
}

static void native_close(struct drover_link *l)
{
	struct native *n = (struct native *)l;

	caller_free(n->caller);
	buf_done(&n->body);
	free(n->statements);
	free(n->values);
	free(n);
}

static int native_open(struct drover_link **ret_link, const struct connect_options *o,
		       struct err *e)
{
	struct native *n = calloc(1, sizeof *n);
	char path[CONF_PATH_MAX];

	if (!n)
		return err_set(e, ERR_NOMEM, "no memory for a connection");
	n->base.protocol = &drover_native;
	n->timeout_ms = o->timeout_ms;
	buf_init(&n->body, SQL_ANSWER_BYTES_MAX);
	int rc = take_address(n, o->address, path, sizeof path, e);
	pthread_mutex_lock(&shared.mutex);
	if (rc == 0)
		rc = connect_shared(path, e);
	if (rc == 0)
		rc = caller_new(&n->caller, shared.cli.client, e);
	pthread_mutex_unlock(&shared.mutex);
	if (rc) {
		native_close(&n->base);
		return rc;
	}
	*ret_link = &n->base;
	return 0;
}

static void native_version(struct drover_link *l, char *ret_text, size_t size)
{
	const struct native *n = (struct native *)l;
	json_t *status = client_get_json(shared.cli.client, 0, RPC_STATUS, n->timeout_ms);

	snprintf(ret_text, size, "drover %s", json_field_text(status, "version"));
	json_decref(status);
}

static int make_statements(struct native *n, const struct drover_statement *s, struct err *e)
{
	uint32_t rows_n = s->rows_n ? s->rows_n : 1;

	if (rows_n > n->statements_max) {
		free(n->statements);
		n->statements = malloc(rows_n * sizeof *n->statements);
		n->statements_max = n->statements ? rows_n : 0;
	}
	if (!n->statements)
		return err_set(e, ERR_NOMEM, "no memory for a batch");
	for (uint32_t i = 0; i < rows_n; i++) {
		n->statements[i] = (struct client_statement){
			slice_str(s->text), s->values + (size_t)i * s->values_n, s->values_n};
	}
	return 0;
}

static int read_answer(struct native *n, const struct sql_answer *a, struct drover_answer *ret,
		       struct err *e)
{
	struct sql_result r;

	*ret = (struct drover_answer){0};
	if (!sql_first_result(a, &r))
		return a->results_n ? err_set(e, ERR_PROTOCOL, "malformed response") : 0;
	if (r.kind == SQL_DONE) {
		ret->changes = r.changes;
		return 0;
	}
	if (r.truncated)
		return err_set(e, ERR_LIMIT, "the result has more rows than the node returns");
	size_t values_n = r.rows_n * r.columns_n;
	if (values_n > n->values_max) {
		free(n->values);
		n->values = malloc(values_n * sizeof *n->values);
		n->values_max = n->values ? values_n : 0;
		if (!n->values)
			return err_set(e, ERR_NOMEM, "no memory for an answer");
	}
	for (size_t i = 0; i < values_n; i++)
		n->values[i] = value_get(&r.values);
	if (!rd_ok(&r.values))
		return err_set(e, ERR_PROTOCOL, "malformed response");
	*ret = (struct drover_answer){0, n->values, r.columns_n, r.rows_n};
	return 0;
}

/* What the client could not do in time, and is known not to have been done. */
static int code_of(int rc, const struct err *failed)
{
	switch (rc) {
	case ERR_TIMEOUT:
	case ERR_NO_QUORUM:
	case ERR_NOT_LEADER:
	case ERR_STALE:
	case ERR_LOCKED:
		return ERR_BUSY;
	case ERR_SQL:
		return failed->detail.reason == REASON_NO_TABLE	   ? ERR_NOT_FOUND
		       : failed->detail.reason == REASON_DUPLICATE ? ERR_EXISTS
								   : ERR_SQL;
	default:
		return rc;
	}
}

static int native_run(struct drover_link *l, const struct drover_statement *s,
		      struct drover_answer *ret_answer, uint64_t *bytes, struct err *e)
{
	struct native *n = (struct native *)l;
	struct err failed = {0};
	struct sql_answer a = {0};
	int rc = make_statements(n, s, e);

	if (rc)
		return rc;
	struct client_request r = {
		.namespace = n->namespace,
		.mode = s->writes ? SQL_WRITE : SQL_READ,
		.level = s->writes || n->has_read ? SQL_SESSION : SQL_LINEARIZABLE,
		.flags = s->writes && !l->returning ? SQL_BRIEF : 0,
		.step = l->step,
		.max_rows = SQL_ALL_ROWS,
		.timeout_ms = n->timeout_ms,
		.statements = n->statements,
		.statements_n = s->rows_n ? s->rows_n : 1,
	};
	if (l->step == SQL_STEP_COMMIT || l->step == SQL_STEP_ROLLBACK)
		r.statements_n = 0;
	buf_clear(&n->body);
	rc = client_wait(n->caller, &r, &n->body, &a, &failed);
	if (bytes) {
		*bytes += strlen(s->text);
		for (size_t i = 0; i < (size_t)s->rows_n * s->values_n; i++)
			*bytes += s->values[i].type >= VALUE_TEXT ? s->values[i].s.n + 2 : 9;
	}
	l->failed_row = rc && a.status && s->rows_n ? a.statement + 1 : 0;
	if (rc)
		return err_because(e, code_of(rc, &failed), failed.detail.reason, NULL, "%s",
				   failed.text);
	n->has_read |= !s->writes;
	return read_answer(n, &a, ret_answer, e);
}

static const char *native_namespace(const struct drover_link *l)
{
	return ((const struct native *)l)->namespace;
}

const struct drover_protocol drover_native = {
	.open = native_open,
	.close = native_close,
	.version = native_version,
	.run = native_run,
	.namespace = native_namespace,
};
