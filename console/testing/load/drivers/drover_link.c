/* Over the native protocol, all sources of a process share one client, which knows the cluster's
 * nodes and sends waiting requests together; each is a caller of its own. */
#include "console/testing/load/drivers/drover_link.h"

#include "common/array.h"
#include "common/client_json.h"
#include "console/cli/cli.h"
#include "console/client/sql_connection.h"

#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define NAMESPACE_MARK "?namespace="

struct connection {
	struct drover_link base;
	struct sql_connection sql;
	char namespace[SQL_NAMESPACE_MAX]; /* native */
	bool has_read; /* until then its session does not know what earlier connections wrote */
	/* The last request and its result: */
	struct client_statement *statements;
	size_t statements_max;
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

static int take_address(struct connection *c, const char *address, char *ret_path, size_t size,
			struct err *e)
{
	const char *mark = strstr(address, NAMESPACE_MARK);
	size_t path_n = mark ? (size_t)(mark - address) : strlen(address);
	const char *namespace = mark ? mark + strlen(NAMESPACE_MARK) : "main";

	if (path_n == 0 || path_n >= size)
		return err_set(e, ERR_INVALID,
			       "the address names no cluster file; use /path/cluster.ini");
	if (!namespace[0] || strlen(namespace) >= sizeof c->namespace)
		return err_set(e, ERR_INVALID, "a namespace name must have 1 to %zu characters",
			       sizeof c->namespace - 1);
	memcpy(ret_path, address, path_n);
	ret_path[path_n] = 0;
	strcpy(c->namespace, namespace);
	return 0;
}

static int open_native(struct connection *c, const struct connect_options *o, struct err *e)
{
	char path[CONF_PATH_MAX];
	int rc = take_address(c, o->address, path, sizeof path, e);

	c->base.namespace = c->namespace;
	pthread_mutex_lock(&shared.mutex);
	if (rc == 0)
		rc = connect_shared(path, e);
	if (rc == 0)
		rc = sql_connection_open_native(&c->sql, shared.cli.client, e);
	pthread_mutex_unlock(&shared.mutex);
	return rc;
}

static int open_http(struct connection *c, const struct connect_options *o, struct err *e)
{
	int rc = sql_connection_open_http(&c->sql, o->address, e);

	c->base.namespace = c->sql.http.path[0] ? c->sql.http.path : "main";
	if (rc == 0 && !c->sql.version[0])
		rc = err_set(e, ERR_PROTOCOL, "%s is not drover's HTTP port", c->sql.http.place);
	return rc;
}

bool drover_link_is_http(const char *address)
{
	return address_is(address, "http") || address_is(address, "https");
}

int drover_link_open(struct drover_link **ret_link, const struct connect_options *o, struct err *e)
{
	struct connection *c = calloc(1, sizeof *c);

	if (!c)
		return err_set(e, ERR_NOMEM, "no memory for a connection");
	c->base.http = drover_link_is_http(o->address);
	sql_connection_init(&c->sql, &(struct sql_connection_options){.password = o->password,
								      .timeout_ms = o->timeout_ms});
	int rc = c->base.http ? open_http(c, o, e ? e : &(struct err){0}) : open_native(c, o, e);
	if (rc) {
		drover_link_close(&c->base);
		return rc;
	}
	*ret_link = &c->base;
	return 0;
}

void drover_link_close(struct drover_link *l)
{
	struct connection *c = (struct connection *)l;

	sql_connection_done(&c->sql);
	free(c->statements);
	free(c->values);
	free(c);
}

void drover_link_version(struct drover_link *l, char *ret_text, size_t size)
{
	const struct connection *c = (struct connection *)l;

	if (l->http) {
		snprintf(ret_text, size, "%s", c->sql.version);
		return;
	}
	json_t *status = client_get_json(shared.cli.client, 0, RPC_STATUS, c->sql.o.timeout_ms);
	snprintf(ret_text, size, "drover %s", json_field_text(status, "version"));
	json_decref(status);
}

static int make_statements(struct connection *c, const struct drover_statement *s, struct err *e)
{
	uint32_t rows_n = s->rows_n ? s->rows_n : 1;

	if (!ARRAY_RESERVE(c->statements, c->statements_max, rows_n))
		return err_set(e, ERR_NOMEM, "no memory for a batch");
	for (uint32_t i = 0; i < rows_n; i++) {
		c->statements[i] = (struct client_statement){
			slice_str(s->text), s->values + (size_t)i * s->values_n, s->values_n};
	}
	return 0;
}

static int read_answer(struct connection *c, const struct sql_answer *a, struct drover_answer *ret,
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
	if (r.truncated && c->base.http)
		return err_set(e, ERR_LIMIT,
			       "the result has more than the %llu rows that a response over HTTP "
			       "holds; add a LIMIT",
			       (unsigned long long)r.rows_n);
	if (r.truncated)
		return err_set(e, ERR_LIMIT, "the result has more rows than the node returns");
	size_t values_n = r.rows_n * r.columns_n;
	if (!ARRAY_RESERVE(c->values, c->values_max, values_n))
		return err_set(e, ERR_NOMEM, "no memory for an answer");
	for (size_t i = 0; i < values_n; i++)
		c->values[i] = value_get(&r.values);
	if (!rd_ok(&r.values))
		return err_set(e, ERR_PROTOCOL, "malformed response");
	*ret = (struct drover_answer){0, c->values, r.columns_n, r.rows_n};
	return 0;
}

/* Maps errors to those of source.h. ERR_BUSY: not done in time, and certainly without effect. */
static int code_of(const struct connection *c, const struct err *failed)
{
	switch (failed->code) {
	case ERR_TIMEOUT:
	case ERR_NO_QUORUM:
	case ERR_NOT_LEADER:
	case ERR_STALE:
	case ERR_LOCKED:
		return ERR_BUSY;
	case ERR_PROTOCOL: /* a proxy may have lost its node for a while */
		return c->base.http && c->sql.http.status >= 500 ? ERR_CLOSED : ERR_PROTOCOL;
	default:
		break;
	}
	if (c->base.http || failed->code == ERR_SQL) {
		if (failed->detail.reason == REASON_NO_TABLE)
			return ERR_NOT_FOUND;
		if (failed->detail.reason == REASON_DUPLICATE)
			return ERR_EXISTS;
	}
	bool refused = failed->code == ERR_SQL || failed->code == ERR_INVALID ||
		       failed->code == ERR_DISK_FULL;
	return c->base.http && refused ? ERR_REFUSED : failed->code;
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
	struct connection *c = (struct connection *)l;
	struct sql_answer a;
	struct err failed = {0};
	int rc = make_statements(c, s, e);

	if (rc)
		return rc;
	struct client_request r = {
		.namespace = l->namespace,
		.mode = s->writes ? SQL_WRITE : SQL_READ,
		.level = s->writes || c->has_read ? SQL_SESSION : SQL_LINEARIZABLE,
		.flags = s->writes && !l->returning ? SQL_BRIEF : 0,
		.step = l->step,
		.max_rows = SQL_ALL_ROWS,
		.timeout_ms = c->sql.o.timeout_ms,
		.statements = c->statements,
		.statements_n = s->rows_n ? s->rows_n : 1,
	};
	if (l->step == SQL_STEP_COMMIT || l->step == SQL_STEP_ROLLBACK)
		r.statements_n = 0;
	rc = failed.code = sql_connection_run(&c->sql, &r, &a, &failed);
	if (bytes)
		*bytes += l->http ? c->sql.sent_bytes : request_bytes(s);
	l->failed_row = s->rows_n ? c->sql.failed_statement : 0;
	if (rc)
		return err_because(e, code_of(c, &failed), failed.detail.reason, NULL, "%s",
				   failed.text);
	c->has_read |= !s->writes;
	return read_answer(c, &a, ret_answer, e);
}
