#include "console/testing/load/drivers/postgresql/postgresql_link.h"

#include "common/clock.h"
#include "console/testing/load/drivers/postgresql/libpq.h"
#include "console/testing/load/drivers/postgresql/postgresql_address.h"

#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static const struct {
	const char *state; /* a SQLSTATE or a prefix of one */
	int code;
} codes[] = {
	{"40001", ERR_CONFLICT}, /* serialization failure */
	{"40P01", ERR_CONFLICT}, /* deadlock */
	{"23505", ERR_EXISTS},	  {"42P07", ERR_EXISTS}, {"42P04", ERR_EXISTS},
	{"42710", ERR_EXISTS},	  /* row type of a table that is created concurrently */
	{"42P01", ERR_NOT_FOUND}, /* table */
	{"3D000", ERR_NOT_FOUND}, /* database */
	{"53100", ERR_DISK_FULL}, {"53", ERR_BUSY},	 {"55P03", ERR_BUSY}, /* lock timeout */
	{"55006", ERR_BUSY}, /* template database in use */
	{"57014", ERR_BUSY}, /* statement timeout */
	{"57P", ERR_CLOSED}, /* the server is shutting down */
	{"08", ERR_CLOSED},	  {"28", ERR_AUTH},	 {"42501", ERR_AUTH},
	{"22", ERR_INVALID},	  {"54", ERR_LIMIT},
};

static int code_of(const char *state)
{
	for (size_t i = 0; i < sizeof codes / sizeof codes[0]; i++) {
		if (strncmp(state, codes[i].state, strlen(codes[i].state)) == 0)
			return codes[i].code;
	}
	return ERR_REFUSED;
}

/* Turns a message of libpq into a single line, without the final newline. */
static void trim(char *text)
{
	size_t n = strlen(text);

	while (n && text[n - 1] == '\n')
		text[--n] = 0;
	for (char *c = text; *c; c++) {
		if (*c == '\n' || *c == '\t')
			*c = ' ';
	}
}

static int lose(struct pg_link *l, int code, const char *why, struct err *e)
{
	struct err lost = {0};

	err_set(&lost, code, "%s", why);
	trim(lost.text);
	pg_disconnect(l);
	if (e)
		*e = lost;
	return code;
}

static int lose_connection(struct pg_link *l, struct err *e)
{
	return lose(l, ERR_CLOSED, libpq.connection_error(l->connection), e);
}

/* "COPY users, line 17, column name: …" */
static uint64_t line_of(const char *context)
{
	const char *line = context ? strstr(context, ", line ") : NULL;

	return line ? strtoull(line + 7, NULL, 10) : 0;
}

static int server_error(struct pg_link *l, void *result, struct err *e)
{
	const char *state = libpq.result_field(result, LIBPQ_SQLSTATE);
	const char *message = libpq.result_field(result, LIBPQ_MESSAGE);
	const char *detail = libpq.result_field(result, LIBPQ_DETAIL);
	struct err said = {0};

	if (!state) { /* libpq's own: the connection is lost */
		int rc = lose(l, ERR_CLOSED, libpq.result_error(result), e);
		libpq.clear(result);
		return rc;
	}
	snprintf(l->sqlstate, sizeof l->sqlstate, "%s", state);
	l->failed_line = line_of(libpq.result_field(result, LIBPQ_CONTEXT));
	err_set(&said, code_of(state), "%s%s%s (%s)", message ? message : "", detail ? ": " : "",
		detail ? detail : "", state);
	trim(said.text);
	if (e)
		*e = said;
	libpq.clear(result);
	if (said.code == ERR_CLOSED)
		pg_disconnect(l);
	return said.code;
}

static int wait_for(struct pg_link *l, short events, uint64_t end_ms, struct err *e)
{
	struct pollfd p = {libpq.socket(l->connection), events, 0};
	uint64_t now_ms = clock_mono_ms();
	int n;

	do {
		int left_ms = now_ms < end_ms ? (int)(end_ms - now_ms) : 0;
		n = poll(&p, 1, left_ms);
		now_ms = clock_mono_ms();
	} while (n < 0 && errno == EINTR);
	if (n == 0)
		return lose(l, ERR_TIMEOUT, "the server did not respond in time", e);
	/* Also while sending: the server may have something to say. */
	if (p.revents & ~POLLOUT && !libpq.consume(l->connection))
		return lose_connection(l, e);
	return 0;
}

static int flush(struct pg_link *l, uint64_t end_ms, struct err *e)
{
	int left;

	while ((left = libpq.flush(l->connection)) > 0) {
		int rc = wait_for(l, POLLIN | POLLOUT, end_ms, e);
		if (rc)
			return rc;
	}
	return left < 0 ? lose_connection(l, e) : 0;
}

/* The next answer to what was sent; NULL when there are no more. */
static int next_result(struct pg_link *l, uint64_t end_ms, void **ret_result, struct err *e)
{
	int rc = flush(l, end_ms, e);

	while (!rc && libpq.is_busy(l->connection))
		rc = wait_for(l, POLLIN, end_ms, e);
	if (rc == 0)
		*ret_result = libpq.result(l->connection);
	return rc;
}

int pg_finish(struct pg_link *l, int sent, void **ret_result, struct err *e)
{
	uint64_t end_ms = clock_mono_ms() + l->timeout_ms;
	void *result, *last = NULL;
	struct err failed = {0};
	int rc;

	l->sqlstate[0] = 0;
	l->failed_line = 0;
	if (!sent)
		return lose_connection(l, e);
	while ((rc = next_result(l, end_ms, &result, e)) == 0 && result) {
		int status = libpq.result_status(result);
		if (status < LIBPQ_DONE || status > LIBPQ_COPY_IN) {
			if (server_error(l, result, &failed) == ERR_CLOSED)
				break;
			continue;
		}
		libpq.clear(last);
		last = result;
		if (status == LIBPQ_COPY_IN || status == LIBPQ_COPY_OUT)
			break;
	}
	if (rc == 0 && failed.code) {
		rc = failed.code;
		if (e)
			*e = failed;
	}
	if (rc == 0 && ret_result)
		*ret_result = last;
	else
		libpq.clear(last);
	return rc;
}

int pg_run(struct pg_link *l, const char *statements, void **ret_result, struct err *e)
{
	if (!l->connection)
		return err_set(e, ERR_CLOSED, "connection lost");
	return pg_finish(l, libpq.send(l->connection, statements), ret_result, e);
}

int pg_copy_put(struct pg_link *l, struct slice lines, struct err *e)
{
	uint64_t end_ms = clock_mono_ms() + l->timeout_ms;
	int sent;

	while ((sent = libpq.copy_put(l->connection, (const char *)lines.p, (int)lines.n)) == 0) {
		int rc = flush(l, end_ms, e);
		if (rc)
			return rc;
	}
	return sent < 0 ? lose_connection(l, e) : flush(l, end_ms, e);
}

int pg_copy_end(struct pg_link *l, struct err *e)
{
	uint64_t end_ms = clock_mono_ms() + l->timeout_ms;
	int sent;

	while ((sent = libpq.copy_end(l->connection, NULL)) == 0) {
		int rc = flush(l, end_ms, e);
		if (rc)
			return rc;
	}
	return pg_finish(l, sent > 0, NULL, e);
}

int pg_copy_get(struct pg_link *l, char **ret_line, size_t *ret_n, struct err *e)
{
	uint64_t end_ms = 0;
	int n;

	while ((n = libpq.copy_get(l->connection, ret_line, 1)) == 0) {
		if (!end_ms)
			end_ms = clock_mono_ms() + l->timeout_ms;
		int rc = wait_for(l, POLLIN, end_ms, e);
		if (rc)
			return rc;
	}
	if (n > 0) {
		*ret_n = (size_t)n;
		return 0;
	}
	*ret_line = NULL;
	return n == -1 ? pg_finish(l, 1, NULL, e) : lose_connection(l, e);
}

/* --- connecting --- */

/* libpq would print them. */
static void drop_notice(void *ctx, const char *message)
{
	(void)ctx, (void)message;
}

/* libpq itself would wait for ever, or for whole seconds. */
static int establish(struct pg_link *l, uint32_t timeout_ms)
{
	uint64_t end_ms = clock_mono_ms() + timeout_ms;
	int state = LIBPQ_WRITING;

	while (state == LIBPQ_READING || state == LIBPQ_WRITING) {
		struct pollfd p = {libpq.socket(l->connection),
				   state == LIBPQ_READING ? POLLIN : POLLOUT, 0};
		uint64_t now_ms = clock_mono_ms();
		if (now_ms >= end_ms)
			return ERR_TIMEOUT;
		if (poll(&p, 1, (int)(end_ms - now_ms)) > 0)
			state = libpq.connect_poll(l->connection);
	}
	return state == LIBPQ_CONNECTED ? 0 : ERR_UNREACHABLE;
}

/* libpq's text has a line for each attempt, such as
 *
 *	connection to server at "db1", port 5432 failed: FATAL:  28P01: password authentication …
 *
 * and others with hints and places in the server's source. Returns the reason of the last attempt.
 */
static const char *last_reason(struct pg_link *l, char *text)
{
	char *reason = text, *rest;

	for (char *line = strtok_r(text, "\n", &rest); line; line = strtok_r(NULL, "\n", &rest)) {
		char *failed = strstr(line, " failed: "), *state = strstr(line, ":  ");
		if (failed && strncmp(line, "connection to", 13) == 0) {
			reason = failed + 9;
			l->sqlstate[0] = 0;
		}
		if (state && strspn(state + 3, "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZ") == 5 &&
		    state[8] == ':' && state[9]) {
			snprintf(l->sqlstate, sizeof l->sqlstate, "%.5s", state + 3);
			memmove(state + 2, state + 10, strlen(state + 10) + 1);
		}
	}
	return reason;
}

static int connection_failed(struct pg_link *l, const char *place, int rc, struct err *e)
{
	char text[8 * ERR_TEXT_MAX];

	snprintf(text, sizeof text, "%s", libpq.connection_error(l->connection));
	const char *why = last_reason(l, text);
	if (rc == ERR_TIMEOUT) {
		why = "no response in time";
		l->sqlstate[0] = 0;
	} else if (libpq.needs_password(l->connection)) {
		rc = ERR_AUTH;
	} else if (l->sqlstate[0]) {
		rc = code_of(l->sqlstate) == ERR_CLOSED ? ERR_UNREACHABLE : code_of(l->sqlstate);
	}
	pg_disconnect(l);
	return err_set(e, rc == ERR_TIMEOUT ? ERR_UNREACHABLE : rc, "PostgreSQL at %s: %s", place,
		       why);
}

static int try_connect(struct pg_link *l, struct pg_address *a, const char *database, struct err *e)
{
	int rc;

	l->sqlstate[0] = 0;
	pg_address_begin(a, database);
	/* libpq goes on to the next host by itself, but not after a host that never responds. */
	do {
		pg_disconnect(l);
		l->connection = libpq.connect_start(a->names, a->values, 0);
		if (!l->connection)
			return err_set(e, ERR_NOMEM, "no memory for a connection to PostgreSQL");
		libpq.set_verbosity(l->connection, LIBPQ_VERBOSE);
		libpq.set_notice(l->connection, drop_notice, NULL);
		rc = libpq.socket(l->connection) < 0 ? ERR_UNREACHABLE
						     : establish(l, a->connect_ms);
	} while (rc == ERR_TIMEOUT && pg_address_skip_host(a));
	if (rc == 0 && libpq.set_nonblocking(l->connection, 1))
		rc = ERR_UNREACHABLE;
	if (rc)
		return connection_failed(l, a->place, rc, e);
	/* "15.18 (Debian 15.18-0+deb12u1)" */
	const char *version = libpq.parameter(l->connection, "server_version");
	snprintf(l->version, sizeof l->version, "%.*s", version ? (int)strcspn(version, " ") : 0,
		 version ? version : "");
	return 0;
}

int pg_connect(struct pg_link *l, const struct connect_options *o, const char *database,
	       bool *ret_missing, struct err *e)
{
	struct err failed = {0};
	char settings[300];
	struct pg_address a;

	*l = (struct pg_link){.timeout_ms = o->timeout_ms};
	int rc = pg_address_parse(&a, o, e);
	if (rc)
		return rc;
	snprintf(l->database, sizeof l->database, "%s", database ? database : a.database);
	rc = try_connect(l, &a, l->database, &failed);
	*ret_missing = rc && strcmp(l->sqlstate, "3D000") == 0;
	if (*ret_missing && try_connect(l, &a, "postgres", NULL) == 0)
		pg_disconnect(l); /* its version is known now */
	pg_address_done(&a);
	if (rc && !*ret_missing && e)
		*e = failed;
	if (rc)
		return *ret_missing ? 0 : rc;
	/* The server times out before the client, so that a timeout has a known outcome: not
	 * done. */
	snprintf(settings, sizeof settings,
		 "SET TimeZone = 'UTC'; SET DateStyle = 'ISO'; SET client_encoding = 'UTF8'; "
		 "SET bytea_output = 'hex'; SET extra_float_digits = 3; "
		 "SET statement_timeout = %u",
		 l->timeout_ms - l->timeout_ms / 10);
	rc = pg_run(l, settings, NULL, e);
	if (rc)
		pg_disconnect(l);
	return rc;
}

void pg_disconnect(struct pg_link *l)
{
	if (l->connection)
		libpq.finish(l->connection);
	l->connection = NULL;
}
