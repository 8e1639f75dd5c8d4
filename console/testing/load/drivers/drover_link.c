/* Over the native protocol, all sources of a process share one client, which knows the cluster's
 * nodes and sends waiting requests together; each is a caller of its own. */
#include "console/testing/load/drivers/drover_link.h"

#include "common/client.h"
#include "common/client_json.h"
#include "common/sqlite/message.h"
#include "console/cli/cli.h"
#include "console/client/http_sql.h"

#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define NAMESPACE_MARK "?namespace="
#define HTTP_RESPONSE_BYTES_MAX (256u << 20)

struct connection {
	struct drover_link base;
	/* Native: */
	struct caller *caller;
	char namespace[SQL_NAMESPACE_MAX];
	uint32_t timeout_ms;
	bool has_read; /* until then its session does not know what earlier connections wrote */
	/* HTTP: */
	struct http_sql http;
	struct address address;
	char version[32];
	/* The last request and its result: */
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
		rc = caller_new(&c->caller, shared.cli.client, e);
	pthread_mutex_unlock(&shared.mutex);
	return rc;
}

static int open_http(struct connection *c, const struct connect_options *o, struct err *e)
{
	static const struct address_form form = {
		.schemes = {"http", "https"},
		.example = "http://127.0.0.1:8001/main",
		.port = 8001,
	};
	int rc = http_open_address(&c->http.http, &c->address, o, &form, e);

	/* So that a wrong address is reported at once. */
	if (rc || (rc = http_sql_identify(&c->http, e)))
		return rc;
	c->base.namespace = c->address.path[0] ? c->address.path : "main";
	snprintf(c->version, sizeof c->version, "%s", json_field_text(c->http.body, "version"));
	return c->version[0] ? 0
			     : err_set(e, ERR_PROTOCOL, "%s:%u is not drover's HTTP port",
				       c->address.hosts[0].name, c->address.hosts[0].port);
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
	c->timeout_ms = o->timeout_ms;
	buf_init(&c->body, c->base.http ? HTTP_RESPONSE_BYTES_MAX : SQL_ANSWER_BYTES_MAX);
	http_sql_init(&c->http, 4ull * DROVER_REQUEST_BYTES_MAX, HTTP_RESPONSE_BYTES_MAX);
	int rc = c->base.http ? open_http(c, o, e) : open_native(c, o, e);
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

	caller_free(c->caller);
	http_sql_done(&c->http);
	buf_done(&c->body);
	free(c->statements);
	free(c->values);
	free(c);
}

void drover_link_version(struct drover_link *l, char *ret_text, size_t size)
{
	const struct connection *c = (struct connection *)l;
	json_t *status =
		l->http ? NULL : client_get_json(shared.cli.client, 0, RPC_STATUS, c->timeout_ms);

	snprintf(ret_text, size, "drover %s",
		 l->http ? c->version : json_field_text(status, "version"));
	json_decref(status);
}

static int make_statements(struct connection *c, const struct drover_statement *s, struct err *e)
{
	uint32_t rows_n = s->rows_n ? s->rows_n : 1;

	if (rows_n > c->statements_max) {
		free(c->statements);
		c->statements = malloc(rows_n * sizeof *c->statements);
		c->statements_max = c->statements ? rows_n : 0;
	}
	if (!c->statements)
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
	if (values_n > c->values_max) {
		free(c->values);
		c->values = malloc(values_n * sizeof *c->values);
		c->values_max = c->values ? values_n : 0;
		if (!c->values)
			return err_set(e, ERR_NOMEM, "no memory for an answer");
	}
	for (size_t i = 0; i < values_n; i++)
		c->values[i] = value_get(&r.values);
	if (!rd_ok(&r.values))
		return err_set(e, ERR_PROTOCOL, "malformed response");
	*ret = (struct drover_answer){0, c->values, r.columns_n, r.rows_n};
	return 0;
}

/* Maps errors to those of source.h. ERR_BUSY: not done in time, and certainly without effect. */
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

static int run_native(struct connection *c, const struct drover_statement *s,
		      const struct client_request *r, struct sql_answer *ret_answer,
		      uint64_t *bytes, struct err *e)
{
	struct err failed = {0};
	int rc = client_wait(c->caller, r, &c->body, ret_answer, &failed);

	if (bytes) {
		*bytes += strlen(s->text);
		for (size_t i = 0; i < (size_t)s->rows_n * s->values_n; i++)
			*bytes += s->values[i].type >= VALUE_TEXT ? s->values[i].s.n + 2 : 9;
	}
	c->base.failed_row = rc && ret_answer->status && s->rows_n ? ret_answer->statement + 1 : 0;
	if (rc)
		return err_because(e, code_of(rc, &failed), failed.detail.reason, NULL, "%s",
				   failed.text);
	c->has_read |= !s->writes;
	return 0;
}

/* The API has no fields for the failed statement and the reason, so they come from the message. */
static int report_http_error(struct connection *c, struct err *e)
{
	const json_t *error = json_object_get(c->http.body, "error");
	const char *text = json_field_text(error, "message");
	int code = http_sql_error(c->http.body), cause = 0;

	sscanf(text, "statement %u: %n", &c->base.failed_row, &cause);
	enum reason reason = sqlite_message_reason(text + cause);
	if (reason == REASON_NO_TABLE)
		code = ERR_NOT_FOUND;
	else if (reason == REASON_DUPLICATE)
		code = ERR_EXISTS;
	else if (code == ERR_NO_QUORUM || code == ERR_TIMEOUT)
		code = ERR_BUSY;
	else if (code == ERR_UNREACHABLE || code == ERR_DISK_FULL || code == ERR_SQL ||
		 code == ERR_INVALID || code == ERR_PROTOCOL)
		code = ERR_REFUSED;
	return err_because(e, code, reason, NULL, "%s (%s, HTTP %u)", text,
			   json_field_text(error, "code"), c->http.status);
}

static int run_http(struct connection *c, const struct drover_statement *s,
		    const struct client_request *r, struct sql_answer *ret_answer, uint64_t *bytes,
		    struct err *e)
{
	struct http_sql *h = &c->http;

	c->base.failed_row = s->rows_n == 1;
	http_sql_put_request(&h->request, r);
	if (!buf_ok(&h->request))
		return err_set(e, ERR_LIMIT, "the statement is too large for one request");
	int rc = http_sql_send(h, (const char *[]){NULL}, e);
	if (bytes)
		*bytes += h->sent_bytes;
	if (rc)
		return rc == ERR_UNKNOWN_OUTCOME && !s->writes ? ERR_CLOSED : rc;
	if (!h->body)
		return err_set(e, s->writes ? ERR_UNKNOWN_OUTCOME : ERR_PROTOCOL,
			       "%s:%u returned HTTP %u without JSON; is it drover's HTTP port?",
			       c->address.hosts[0].name, c->address.hosts[0].port, h->status);
	if (h->status != 200)
		return report_http_error(c, e);
	http_sql_put_result(&c->body, h->body, r->mode, NULL);
	*ret_answer = (struct sql_answer){.results_n = 1, .results = buf_slice(&c->body)};
	return buf_ok(&c->body) ? 0 : err_set(e, ERR_NOMEM, "no memory for an answer");
}

int drover_link_run(struct drover_link *l, const struct drover_statement *s,
		    struct drover_answer *ret_answer, uint64_t *bytes, struct err *e)
{
	struct connection *c = (struct connection *)l;
	struct sql_answer a = {0};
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
		.timeout_ms = c->timeout_ms,
		.statements = c->statements,
		.statements_n = s->rows_n ? s->rows_n : 1,
	};
	if (l->step == SQL_STEP_COMMIT || l->step == SQL_STEP_ROLLBACK)
		r.statements_n = 0;
	buf_clear(&c->body);
	rc = l->http ? run_http(c, s, &r, &a, bytes, e) : run_native(c, s, &r, &a, bytes, e);
	return rc ? rc : read_answer(c, &a, ret_answer, e);
}
