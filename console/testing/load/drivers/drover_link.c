/* Over the native protocol, all sources of a process share one client, which knows the cluster's
 * nodes and sends waiting requests together; each is a caller of its own. */
#include "console/testing/load/drivers/drover_link.h"

#include "common/array.h"
#include "common/client_json.h"
#include "console/cli/cli.h"

#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define NAMESPACE_MARK "?namespace="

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

static int take_address(struct drover_link *l, const char *address, char *ret_path, size_t size,
			struct err *e)
{
	const char *mark = strstr(address, NAMESPACE_MARK);
	size_t path_n = mark ? (size_t)(mark - address) : strlen(address);
	const char *namespace = mark ? mark + strlen(NAMESPACE_MARK) : "main";

	if (path_n == 0 || path_n >= size)
		return err_set(e, ERR_INVALID,
			       "the address names no cluster file; use /path/cluster.ini");
	if (!namespace[0] || strlen(namespace) >= sizeof l->native_namespace)
		return err_set(e, ERR_INVALID, "a namespace name must have 1 to %zu characters",
			       sizeof l->native_namespace - 1);
	memcpy(ret_path, address, path_n);
	ret_path[path_n] = 0;
	strcpy(l->native_namespace, namespace);
	return 0;
}

static int open_native(struct drover_link *l, const struct connect_options *o, struct err *e)
{
	char path[CONF_PATH_MAX];
	int rc = take_address(l, o->address, path, sizeof path, e);

	l->namespace = l->native_namespace;
	pthread_mutex_lock(&shared.mutex);
	if (rc == 0)
		rc = connect_shared(path, e);
	if (rc == 0)
		rc = sql_connection_open_native(&l->sql, shared.cli.client, e);
	pthread_mutex_unlock(&shared.mutex);
	return rc;
}

static int open_http(struct drover_link *l, const struct connect_options *o, struct err *e)
{
	int rc = sql_connection_open_http(&l->sql, o->address, e);

	l->namespace = l->sql.http.path[0] ? l->sql.http.path : "main";
	if (rc == 0 && !l->sql.version[0])
		rc = err_set(e, ERR_PROTOCOL, "%s is not drover's HTTP port", l->sql.http.place);
	return rc;
}

bool drover_link_is_http(const char *address)
{
	return address_is(address, "http") || address_is(address, "https");
}

int drover_link_open(struct drover_link **ret_link, const struct connect_options *o, struct err *e)
{
	struct drover_link *l = calloc(1, sizeof *l);

	if (!l)
		return err_set(e, ERR_NOMEM, "no memory for a connection");
	l->http = drover_link_is_http(o->address);
	sql_connection_init(&l->sql, &(struct sql_connection_options){.password = o->password,
								      .timeout_ms = o->timeout_ms});
	int rc = l->http ? open_http(l, o, e ? e : &(struct err){0}) : open_native(l, o, e);
	if (rc) {
		drover_link_close(l);
		return rc;
	}
	*ret_link = l;
	return 0;
}

void drover_link_close(struct drover_link *l)
{
	sql_connection_done(&l->sql);
	free(l->statements);
	free(l->values);
	free(l);
}

void drover_link_version(struct drover_link *l, char *ret_text, size_t size)
{
	if (l->http) {
		snprintf(ret_text, size, "%s", l->sql.version);
		return;
	}
	json_t *status = client_get_json(shared.cli.client, 0, RPC_STATUS, l->sql.o.timeout_ms);
	snprintf(ret_text, size, "drover %s", json_field_text(status, "version"));
	json_decref(status);
}

static int make_statements(struct drover_link *l, const struct drover_statement *s, struct err *e)
{
	uint32_t rows_n = s->rows_n ? s->rows_n : 1;

	if (!ARRAY_RESERVE(l->statements, l->statements_max, rows_n))
		return err_set(e, ERR_NOMEM, "no memory for a batch");
	for (uint32_t i = 0; i < rows_n; i++) {
		l->statements[i] = (struct client_statement){
			slice_str(s->text), s->values + (size_t)i * s->values_n, s->values_n};
	}
	return 0;
}

static int read_answer(struct drover_link *l, const struct sql_answer *a, struct drover_answer *ret,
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
	if (r.truncated && l->http)
		return err_set(e, ERR_LIMIT,
			       "the result has more than the %llu rows that a response over HTTP "
			       "holds; add a LIMIT",
			       (unsigned long long)r.rows_n);
	if (r.truncated)
		return err_set(e, ERR_LIMIT, "the result has more rows than the node returns");
	size_t values_n = r.rows_n * r.columns_n;
	if (!ARRAY_RESERVE(l->values, l->values_max, values_n))
		return err_set(e, ERR_NOMEM, "no memory for an answer");
	for (size_t i = 0; i < values_n; i++)
		l->values[i] = value_get(&r.values);
	if (!rd_ok(&r.values))
		return err_set(e, ERR_PROTOCOL, "malformed response");
	*ret = (struct drover_answer){0, l->values, r.columns_n, r.rows_n};
	return 0;
}

/* Maps errors to those of source.h. ERR_BUSY: not done in time, and certainly without effect. */
static int code_of(const struct drover_link *l, const struct err *failed)
{
	switch (failed->code) {
	case ERR_TIMEOUT:
	case ERR_NO_QUORUM:
	case ERR_NOT_LEADER:
	case ERR_STALE:
	case ERR_LOCKED:
		return ERR_BUSY;
	case ERR_PROTOCOL: /* a proxy may have lost its node for a while */
		return l->http && l->sql.http.status >= 500 ? ERR_CLOSED : ERR_PROTOCOL;
	default:
		break;
	}
	if (l->http || failed->code == ERR_SQL) {
		if (failed->detail.reason == REASON_NO_TABLE)
			return ERR_NOT_FOUND;
		if (failed->detail.reason == REASON_DUPLICATE)
			return ERR_EXISTS;
	}
	bool refused = failed->code == ERR_SQL || failed->code == ERR_INVALID ||
		       failed->code == ERR_DISK_FULL;
	return l->http && refused ? ERR_REFUSED : failed->code;
}

/* An estimate for the native protocol, whose client does not count them. */
static uint64_t request_bytes(const struct drover_statement *s)
{
	uint64_t bytes = strlen(s->text);

	for (size_t i = 0; i < (size_t)s->rows_n * s->values_n; i++)
		bytes += s->values[i].type >= VALUE_TEXT ? s->values[i].s.n + 2 : 9;
	return bytes;
}

int drover_link_run(struct drover_link *l, const struct drover_statement *s,
		    struct drover_answer *ret_answer, uint64_t *bytes, struct err *e)
{
	struct sql_answer a;
	struct err failed = {0};
	int rc = make_statements(l, s, e);

	if (rc)
		return rc;
	struct client_request r = {
		.namespace = l->namespace,
		.mode = s->writes ? SQL_WRITE : SQL_READ,
		.level = s->writes || l->has_read ? SQL_SESSION : SQL_LINEARIZABLE,
		.flags = s->writes && !l->returning ? SQL_BRIEF : 0,
		.step = l->step,
		.max_rows = SQL_ALL_ROWS,
		.timeout_ms = l->sql.o.timeout_ms,
		.statements = l->statements,
		.statements_n = s->rows_n ? s->rows_n : 1,
	};
	if (l->step == SQL_STEP_COMMIT || l->step == SQL_STEP_ROLLBACK)
		r.statements_n = 0;
	rc = failed.code = sql_connection_run(&l->sql, &r, &a, &failed);
	if (bytes)
		*bytes += l->http ? l->sql.sent_bytes : request_bytes(s);
	l->failed_row = s->rows_n ? l->sql.failed_statement : 0;
	if (rc)
		return err_because(e, code_of(l, &failed), failed.detail.reason, NULL, "%s",
				   failed.text);
	l->has_read |= !s->writes;
	return read_answer(l, &a, ret_answer, e);
}
