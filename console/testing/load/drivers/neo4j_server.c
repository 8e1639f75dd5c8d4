#include "console/testing/load/drivers/neo4j_server.h"

#include "common/url.h"
#include "common/json.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define BODY_BYTES_MAX ((size_t)1 << 30)

static const struct address_form form = {
	.schemes = {"http", "https"},
	.example = "http://neo4j:password@127.0.0.1:7474/neo4j",
	.port = 7474,
};

const char *neo4j_name(char *ret_text, const char *name)
{
	char *to = ret_text;

	*to++ = '`';
	for (; *name && to < ret_text + NEO4J_NAME_MAX - 4; name++) {
		if (*name == '`')
			*to++ = '`';
		*to++ = *name;
	}
	*to++ = '`';
	*to = 0;
	return ret_text;
}

/* --- requests --- */

void neo4j_begin(struct neo4j_server *s)
{
	buf_clear(&s->body);
	buf_printf(&s->body, "{\"statements\":[{\"statement\":\"");
}

void neo4j_cypher(struct neo4j_server *s, const char *fmt, ...)
{
	struct buf text, json;
	va_list ap;

	buf_init(&text, 1 << 20);
	buf_init(&json, 1 << 20);
	va_start(ap, fmt);
	buf_vprintf(&text, fmt, ap);
	va_end(ap);
	json_put_text(&json, buf_slice(&text));
	if (json.len >= 2)
		buf_append(&s->body, json.data + 1, json.len - 2);
	s->body.failed |= !buf_ok(&text) || !buf_ok(&json);
	buf_done(&text);
	buf_done(&json);
}

void neo4j_parameters(struct neo4j_server *s)
{
	buf_printf(&s->body, "\",\"parameters\":");
}

/* What the server's code for an error means to the caller. */
static int code_of(const char *code)
{
	if (strstr(code, "DeadlockDetected") || strstr(code, "LockClientStopped"))
		return ERR_CONFLICT;
	if (strncmp(code, "Neo.TransientError.", 19) == 0)
		return ERR_BUSY;
	if (strstr(code, "ConstraintValidationFailed") || strstr(code, "AlreadyExists"))
		return ERR_EXISTS;
	if (strstr(code, ".Security."))
		return ERR_AUTH;
	if (strstr(code, "TransactionCommitFailed"))
		return ERR_UNKNOWN_OUTCOME;
	return ERR_REFUSED;
}

static int read_answer(struct neo4j_server *s, unsigned status, const char *table,
		       json_t **ret_rows, struct err *e)
{
	json_t *answer = json_loadb((const char *)s->answer.data, s->answer.len, 0, NULL);
	json_t *error = json_array_get(json_object_get(answer, "errors"), 0);
	json_t *result = json_array_get(json_object_get(answer, "results"), 0);
	int rc = 0;

	if (error)
		rc = err_set(e, code_of(json_field_text(error, "code")), "Neo4j at %s%s%s: %s (%s)",
			     s->place, table ? ", table " : "", table ? table : "",
			     json_field_text(error, "message"), json_field_text(error, "code"));
	else if (status != 200 || !result)
		rc = err_set(e,
			     status == 404  ? ERR_NOT_FOUND
			     : status < 500 ? ERR_PROTOCOL
					    : ERR_UNKNOWN_OUTCOME,
			     "the server at %s is not Neo4j: HTTP status %u", s->place, status);
	else if (ret_rows)
		*ret_rows = json_incref(json_object_get(result, "data"));
	json_decref(answer);
	return rc;
}

int neo4j_ask(struct neo4j_server *s, const char *table, json_t **ret_rows, uint64_t *bytes,
	      struct err *e)
{
	unsigned status = 0;
	uint64_t sent = 0;

	buf_printf(&s->body, "}]}");
	if (!buf_ok(&s->body))
		return err_set(
			e, ERR_LIMIT,
			"a request to Neo4j is larger than %zu MiB; choose a smaller --batch-size",
			BODY_BYTES_MAX >> 20);
	const struct http_client_request request = {.path = s->path, .body = buf_slice(&s->body)};
	int rc = http_ask(s->http, &request, &s->answer, &status, &sent, e);
	if (bytes)
		*bytes += sent;
	return rc < 0 ? rc : read_answer(s, status, table, ret_rows, e);
}

/* --- the connection --- */

static int ask_version(struct neo4j_server *s, struct err *e)
{
	json_t *rows = NULL;
	unsigned major = 0, minor = 0;

	neo4j_begin(s);
	neo4j_cypher(s, "CALL dbms.components() YIELD versions RETURN versions[0]");
	neo4j_parameters(s);
	buf_printf(&s->body, "{}");
	int rc = neo4j_ask(s, NULL, &rows, NULL, e);
	if (rc < 0)
		return rc;
	json_t *row = json_object_get(json_array_get(rows, 0), "row");
	const char *version = json_string_value(json_array_get(row, 0));
	snprintf(s->version, sizeof(s->version), "%s", version ? version : "");
	json_decref(rows);
	sscanf(s->version, "%u.%u", &major, &minor);
	s->has_datetime = major > 3 || (major == 3 && minor >= 4);
	s->names_constraints = major > 4 || (major == 4 && minor >= 4);
	return 0;
}

int neo4j_server_open(struct neo4j_server *s, const struct connect_options *o, struct err *e)
{
	struct address a;
	struct buf text;

	*s = (struct neo4j_server){0};
	buf_init(&s->body, BODY_BYTES_MAX);
	buf_init(&s->answer, BODY_BYTES_MAX);
	int rc = http_open_address(&s->http, &a, o, &form, e);
	if (rc < 0)
		return rc;
	address_place(a.hosts, s->place, sizeof(s->place));
	buf_init(&text, sizeof(s->path));
	url_encode(&text, a.path[0] ? a.path : "neo4j");
	snprintf(s->path, sizeof(s->path), "/db/%s/tx/commit", buf_str(&text));
	buf_done(&text);
	rc = ask_version(s, e);
	/* HTTP 404: try Neo4j 3's path. A missing database gives a different error. */
	if (rc == ERR_NOT_FOUND) {
		snprintf(s->path, sizeof(s->path), "/db/data/transaction/commit");
		rc = ask_version(s, e);
	}
	if (rc < 0)
		neo4j_server_close(s);
	return rc;
}

void neo4j_server_close(struct neo4j_server *s)
{
	if (s->http)
		http_close(s->http);
	s->http = NULL;
	buf_done(&s->body);
	buf_done(&s->answer);
}
