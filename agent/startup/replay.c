#include "agent/startup/replay.h"

#include "agent/backup/repository/offline.h"
#include "agent/startup/descriptors.h"
#include "agent/store/derived/derived.h"
#include "agent/store/functions/zones.h"
#include "agent/store/rows/apply.h"
#include "common/proto/replay_wire.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <unistd.h>

#define CACHE_KIB 65536
#define STATEMENTS_MAX 1024
#define UNKNOWN_ZONE 1298 /* MySQL's error */

struct replay_session {
	FILE *in;
	struct connection connection;
	struct applier applier;
	struct buf request, body;
	struct slice label; /* of the APPLY in progress */
};

static int respond(struct replay_session *s, enum replay_kind kind, struct err *e)
{
	struct buf b;
	int rc = 0;

	buf_init(&b, REPLAY_WIRE_BYTES_MAX);
	replay_wire_put(&b, kind, buf_slice(&s->body), slice_str(""));
	if (!buf_ok(&b) || !buf_ok(&s->body))
		rc = err_set(e, ERR_NOMEM, "no memory for a response");
	else if (send(fileno(s->in), b.data, b.len, MSG_NOSIGNAL) != (ssize_t)b.len)
		rc = err_sys(e, ERR_CLOSED, errno, "cannot respond");
	buf_done(&b);
	buf_clear(&s->body);
	return rc;
}

/* Returns 1 with the next message in s->request, 0 at the end of the input, or an error. */
static int receive(struct replay_session *s, struct err *e)
{
	uint8_t head[REPLAY_WIRE_HEAD_BYTES];

	if (fread(head, sizeof head, 1, s->in) != 1)
		return 0;
	struct rd rd = rd_of(slice_of(head, sizeof head));
	size_t n = rd_u32(&rd);
	buf_clear(&s->request);
	uint8_t *to = buf_reserve(&s->request, n + 1);
	if (!to)
		return err_set(e, ERR_NOMEM, "no memory for a request of %zu bytes", n);
	if (fread(to, 1, n, s->in) != n)
		return err_set(e, ERR_PROTOCOL, "a request is incomplete");
	to[n] = 0; /* SQL and paths come last in their messages */
	s->request.len = n;
	return 1;
}

static int open_file(struct replay_session *s, struct rd *rd, struct err *e)
{
	unsigned version = rd_u8(rd);
	bool writable = rd_u8(rd);
	const struct connection_options o = {
		.path = (const char *)rd->p,
		.bare = true,
		.readonly = !writable,
		.existing = true,
		.cache_kib = CACHE_KIB,
		.statements_max = 8,
		.length_max = REPLAY_WIRE_BYTES_MAX,
	};

	if (!rd_ok(rd) || version != REPLAY_WIRE_VERSION || s->connection.db)
		return err_set(e, ERR_PROTOCOL, "drover and droverd are different versions");
	if (!o.path[0])
		return respond(s, REPLAY_ROW, e);
	int rc = connection_open(&s->connection, &o, e);
	if (!rc)
		rc = applier_init(&s->applier, &s->connection, STATEMENTS_MAX, e);
	if (!rc && writable)
		rc = applier_set_rules(&s->connection, false, e);
	if (!rc && writable)
		rc = connection_exec(&s->connection,
				     "PRAGMA journal_mode=MEMORY; PRAGMA synchronous=OFF;"
				     "PRAGMA temp_store=FILE",
				     e);
	if (!rc && writable)
		rc = derived_rebuild(&s->connection, e);
	s->applier.forces = true;
	return rc ? rc : respond(s, REPLAY_ROW, e);
}

static int apply(struct replay_session *s, struct rd *rd, struct err *e)
{
	struct applied applied;

	s->label = rd_bytes(rd);
	int rc = applier_run(&s->applier, rd_take(rd, rd_left(rd)), 0, NULL, &applied, e);
	if (rc != ERR_CORRUPT || e->detail.number != UNKNOWN_ZONE)
		return rc;
	/* Entries of 0.2.0 name time zones without carrying their rules. */
	const struct err why = *e;
	return err_set(e, ERR_NOT_FOUND,
		       "%.*s needs a time zone that this machine lacks (%.200s); install tzdata "
		       "and try again",
		       (int)s->label.n, (const char *)s->label.p, why.text);
}

static int query(struct replay_session *s, const char *sql, struct err *e)
{
	sqlite3_stmt *stmt = NULL;
	int rc = connection_prepare(&s->connection, sql, &stmt, e);

	if (rc)
		return rc;
	int step = sqlite3_step(stmt);
	for (int i = 0; step == SQLITE_ROW && i < sqlite3_column_count(stmt); i++) {
		struct value v = value_of_column(stmt, i);
		value_put(&s->body, &v);
	}
	if (step != SQLITE_ROW && step != SQLITE_DONE)
		rc = connection_error(&s->connection, e);
	sqlite3_finalize(stmt);
	return rc ? rc : respond(s, REPLAY_ROW, e);
}

static int use_repository(struct replay_session *s, struct rd *rd, struct err *e)
{
	/* A repository request may take hours and opens every namespace of a group. So die with the
	 * parent process, and raise the descriptor limit. */
	prctl(PR_SET_PDEATHSIG, SIGKILL);
	descriptors_raise_limit();
	int rc = offline_serve(rd_take(rd, rd_left(rd)), &s->body, e);
	return rc ? rc : respond(s, REPLAY_ROW, e);
}

static int serve_request(struct replay_session *s, struct err *e)
{
	struct rd rd = rd_of(buf_slice(&s->request));
	unsigned kind = rd_u8(&rd);

	if (kind == REPLAY_OPEN)
		return open_file(s, &rd, e);
	if (kind == REPLAY_BACKUP)
		return use_repository(s, &rd, e);
	if (!s->connection.db)
		return err_set(e, ERR_PROTOCOL, "no file is open");
	switch (kind) {
	case REPLAY_EXECUTE:
		return connection_exec(&s->connection, (const char *)rd.p, e);
	case REPLAY_APPLY:
		return apply(s, &rd, e);
	case REPLAY_QUERY:
		return query(s, (const char *)rd.p, e);
	default:
		return err_set(e, ERR_PROTOCOL, "unknown request %u", kind);
	}
}

int replay_serve(int take_fd)
{
	struct replay_session *s = calloc(1, sizeof *s);
	struct err e = {0};
	int rc;

	if (!s || !(s->in = fdopen(take_fd, "r"))) {
		free(s);
		close(take_fd);
		return 1;
	}
	zones_be_strict();
	buf_init(&s->request, REPLAY_WIRE_BYTES_MAX);
	buf_init(&s->body, REPLAY_WIRE_BYTES_MAX);
	while ((rc = receive(s, &e)) == 1 && (rc = serve_request(s, &e)) == 0)
		s->label = slice_str("");
	if (rc) {
		buf_clear(&s->body);
		wire_svarint(&s->body, rc);
		wire_bytes(&s->body, s->label);
		buf_put_text(&s->body, e.text);
		respond(s, REPLAY_FAILED, NULL);
	}
	applier_done(&s->applier);
	connection_close(&s->connection);
	buf_done(&s->request);
	buf_done(&s->body);
	fclose(s->in);
	free(s);
	return rc ? 1 : 0;
}
