#include "agent/http/feed.h"

#include "agent/request/base/visibility.h"
#include "agent/request/report/status.h"
#include "common/clock.h"
#include "common/proto/user_shard.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#define BLOCK_BYTES 65536
#define QUIET_MS 15000 /* then a comment is sent, to show both ends that the connection lives */
#define RIGHTS_MS 500  /* for how long a looked-up right is trusted */
#define FEEDS_MAX 256

struct http_feed {
	struct http_feed *next, *previous;
	struct http_server *server;
	struct http_conn *conn;
	struct MHD_Connection *connection;
	struct change_walk *walk;
	struct change_scope scope;
	char table[256];
	char name[SQL_NAMESPACE_MAX]; /* of the namespace looked up last */
	struct login user;
	struct visibility visibility;
	uint64_t allowed_ms; /* when the user's rights were last looked up, */
	bool allowed;	     /* and the result */
	struct buf seen;     /* what the user may see of the current entry */
	uint64_t next_seq;
	uint64_t skip_seq, skip_n; /* skip_n changes of entry skip_seq were sent before */
	uint64_t incarnation;	   /* of the position; 0: not known */
	uint64_t sent_ms;
	bool waits; /* guarded by the server's lock */
	bool ended;
	struct buf out;
	size_t sent;
};

static const char *namespace_name(void *ctx, uint64_t id)
{
	struct http_feed *f = ctx;

	return local_namespace_name(f->server->service, id, f->name) ? f->name : NULL;
}

/* Appends the id of the position after an entry. */
static void put_id_after(struct http_feed *f, uint64_t seq)
{
	buf_printf(&f->out, "id: 0%" PRIu64, seq);
	if (f->incarnation)
		buf_printf(&f->out, ".%" PRIu64, f->incarnation);
	buf_printf(&f->out, "\n");
}

static int put_line(void *ctx, const struct change_line *l, struct err *e)
{
	struct http_feed *f = ctx;

	if (l->entry->index == f->skip_seq && l->n <= f->skip_n)
		return 0;
	/* Only agents with this feature understand event ids of the form "index.n". */
	bool within = !l->final && local_feature_on(f->server->service, FEATURE_ANNOUNCED);
	if (within)
		buf_printf(&f->out, "id: %" PRIu64 ".%" PRIu64 "\n", l->entry->index, l->n);
	else
		put_id_after(f, l->entry->index - !l->final);
	buf_printf(&f->out, "data: ");
	change_json_line(&f->out, l);
	buf_printf(&f->out, "\n");
	if (within && f->incarnation)
		buf_printf(&f->out, "id: %" PRIu64 ".%" PRIu64 ".%" PRIu64 "\n\n", l->entry->index,
			   l->n, f->incarnation);
	return buf_ok(&f->out) ? 0 : err_set(e, ERR_NOMEM, "no memory for a feed");
}

static int put_entry(void *ctx, const struct log_entry *entry, struct err *e)
{
	struct http_feed *f = ctx;
	struct log_entry seen = *entry;
	int rc = visibility_entry(&f->visibility, f->scope.group, &seen, &f->seen, e);

	return rc ? rc : change_walk_entry(f->walk, &seen, put_line, f, e);
}

static void put_error(struct http_feed *f, const struct err *e)
{
	buf_clear(&f->out);
	buf_printf(&f->out, "event: error\ndata: %s\n\n", e->text);
	f->ended = true;
}

/* A namespace that was dropped has no more changes, and nobody has rights in it. */
static bool is_allowed(struct http_feed *f)
{
	char name[SQL_NAMESPACE_MAX];
	uint64_t now_ms = clock_mono_ms();
	enum link_role role;

	if (now_ms - f->allowed_ms >= RIGHTS_MS) {
		f->allowed_ms = now_ms;
		f->allowed =
			visibility_role(&f->visibility, &role) &&
			(!local_namespace_name(f->server->service, f->scope.namespace_id, name) ||
			 visibility_namespace(&f->visibility, slice_str(name)));
	}
	return f->allowed;
}

/* Fills `out` with the next events; it stays empty if there are none. */
static void fill(struct http_feed *f)
{
	uint64_t now_ms = clock_mono_ms();
	struct err e;

	buf_clear(&f->out);
	f->sent = 0;
	f->incarnation = status_incarnation(f->server->service).id;
	if (!is_allowed(f)) {
		err_set(&e, ERR_AUTH, "the user or its privileges have changed; log in again");
		put_error(f, &e);
	}
	while (f->out.len == 0 && !f->ended) {
		uint64_t from = f->next_seq;
		if (local_log(f->server->service, f->scope.group, from, put_entry, f, &f->next_seq,
			      &e))
			put_error(f, &e);
		if (f->next_seq == from)
			break;
	}
	/* An id without data is no event, but the client remembers it. So a client that has
	 * received no changes for long can still resume after the log has been truncated. */
	if (f->out.len == 0 && now_ms - f->sent_ms >= QUIET_MS) {
		buf_printf(&f->out, ": at %" PRIu64 "\n", f->next_seq - 1);
		if (f->next_seq > f->skip_seq)
			put_id_after(f, f->next_seq - 1);
		buf_printf(&f->out, "\n");
	}
	if (f->out.len)
		f->sent_ms = now_ms;
}

static bool is_ended(const struct http_feed *f)
{
	return !f->conn || atomic_load(&f->conn->ended);
}

/* MHD's content reader. Returns 0 after suspending the connection if there is nothing to send
 * yet. */
static ssize_t read_feed(void *ctx, uint64_t at, char *to, size_t max)
{
	struct http_feed *f = ctx;

	(void)at;
	/* Events that were read before the user lost the right to see them are not sent either. */
	if (f->sent < f->out.len && !f->ended && !is_allowed(f))
		return MHD_CONTENT_READER_END_OF_STREAM;
	if (f->sent == f->out.len) {
		if (f->ended || is_ended(f) || atomic_load(&f->server->stopping))
			return MHD_CONTENT_READER_END_OF_STREAM;
		fill(f);
	}
	if (f->out.len == 0) {
		/* `waits` is set with the lock held, so that the keeper resumes only suspended
		 * connections. */
		pthread_mutex_lock(&f->server->lock);
		MHD_suspend_connection(f->connection);
		f->waits = true;
		pthread_mutex_unlock(&f->server->lock);
		return 0;
	}
	size_t n = f->out.len - f->sent < max ? f->out.len - f->sent : max;
	memcpy(to, f->out.data + f->sent, n);
	f->sent += n;
	return (ssize_t)n;
}

void http_feeds_forget(struct http_server *s, const struct http_conn *c)
{
	for (struct http_feed *f = s->feeds; f; f = f->next) {
		if (f->conn == c)
			f->conn = NULL;
	}
}

void http_feeds_look(struct http_server *s)
{
	uint64_t now_ms = clock_mono_ms();
	bool stopping = atomic_load(&s->stopping);

	pthread_mutex_lock(&s->lock);
	for (struct http_feed *f = s->feeds; f; f = f->next) {
		if (!f->waits ||
		    !(stopping || is_ended(f) || now_ms - f->sent_ms >= QUIET_MS ||
		      local_applied(s->service, f->scope.group) >= f->next_seq || !is_allowed(f)))
			continue;
		f->waits = false;
		MHD_resume_connection(f->connection);
	}
	pthread_mutex_unlock(&s->lock);
}

static void free_feed(void *ctx)
{
	struct http_feed *f = ctx;

	pthread_mutex_lock(&f->server->lock);
	if (f->previous)
		f->previous->next = f->next;
	else if (f->server->feeds == f)
		f->server->feeds = f->next;
	if (f->next)
		f->next->previous = f->previous;
	pthread_mutex_unlock(&f->server->lock);
	change_walk_free(f->walk);
	buf_done(&f->out);
	buf_done(&f->seen);
	free(f);
}

static const char *argument(const struct exchange *x, const char *name)
{
	return MHD_lookup_connection_value(x->connection, MHD_GET_ARGUMENT_KIND, name);
}

/* Parses an event id (see feed.h). */
static bool take_point(const char *text, bool is_id, struct http_feed *f)
{
	bool zero = text[0] == '0' && text[1] != 0;
	char *end;

	if (*text < '0' || *text > '9')
		return false;
	f->next_seq = strtoull(text, &end, 10);
	if (zero && *end == '.' && (f->incarnation = incarnation_parse_id(end + 1))) {
		f->next_seq++;
		return true;
	}
	if (*end == '.' && end[1] >= '0' && end[1] <= '9') {
		f->skip_seq = f->next_seq;
		f->skip_n = strtoull(end + 1, &end, 10);
		if (*end == '.')
			return (f->incarnation = incarnation_parse_id(end + 1)) != 0;
	} else if (is_id && (zero || f->next_seq == 0)) {
		f->next_seq++;
	}
	return *end == 0;
}

/* Finds where to begin: at Last-Event-ID, which browsers send when they reconnect, else at ?from=,
 * else with new changes only. */
static bool take_from(struct exchange *x, struct http_feed *f)
{
	const char *from = argument(x, "from"), *last = exchange_header(x, "Last-Event-ID");

	f->next_seq = local_applied(x->server->service, f->scope.group) + 1;
	if ((!last && !from) || take_point(last ? last : from, last != NULL, f))
		return true;
	exchange_fail(x, 400, "INVALID_REQUEST",
		      last ? "Last-Event-ID is not a valid event id"
			   : "from must be an entry number or an event id");
	return false;
}

/* Checks the incarnation that the position or ?incarnation= names. */
static bool check_incarnation(struct exchange *x, struct http_feed *f)
{
	const char *given = argument(x, "incarnation");
	uint64_t own = status_incarnation(x->server->service).id;
	uint64_t named = given ? incarnation_parse_id(given) : 0;
	char text[ERR_TEXT_MAX];

	if (given && !named) {
		exchange_fail(x, 400, "INVALID_REQUEST",
			      "incarnation must be the 18-digit id that drover status shows");
		return false;
	}
	if (!f->incarnation || (named && named != own))
		f->incarnation = named;
	if (!f->incarnation || f->incarnation == own)
		return true;
	if (!own) {
		exchange_fail(x, 503, "UNAVAILABLE",
			      "the position names an incarnation, but this node does not know its "
			      "own yet; try again or use another node");
		return false;
	}
	snprintf(text, sizeof text,
		 "the position belongs to incarnation %" PRIu64
		 ", but this cluster is incarnation %" PRIu64
		 ": it is another cluster, or was rebuilt or recovered. Copy the data again and "
		 "start a new feed",
		 f->incarnation, own);
	exchange_fail(x, 410, "GONE", text);
	return false;
}

/* An rpc_done. */
static void on_end_read(void *ctx, int status, struct slice body)
{
	struct exchange *x = ctx;
	struct sql_answer a;

	if (status == 0 && sql_answer_decode(body, &a) && a.status == 0)
		x->log_end = a.index;
	exchange_resume(x);
}

/* Pauses the exchange for a linearizable read, whose index covers every entry that a client can
 * have seen. Then http_feed runs again. */
static void read_end(struct exchange *x, struct slice namespace)
{
	struct sql_request head = {
		.namespace = namespace, .mode = SQL_READ, .level = SQL_LINEARIZABLE};

	sql_request_of(&x->body, &head, slice_str("SELECT 1"));
	x->end_read = (struct local_request){.user = x->user.account,
					     .role = x->user.role,
					     .body = buf_slice(&x->body),
					     .stop = &x->conn->ended,
					     .done = on_end_read,
					     .ctx = x};
	x->next_step = http_feed;
	exchange_pause(x);
	local_sql(x->server->service, &x->end_read);
}

/* A position beyond the end of the log comes from another history, and waiting for it would skip
 * changes. But this node may just be behind. false: the exchange is answered or paused. */
static bool check_end(struct exchange *x, const struct http_feed *f, struct slice namespace)
{
	uint64_t end = local_applied(x->server->service, f->scope.group);
	uint64_t seen = f->skip_n ? f->skip_seq : f->next_seq - 1;
	char text[ERR_TEXT_MAX];

	end = x->log_end > end ? x->log_end : end;
	if (f->next_seq == 0 || seen <= end)
		return true;
	if (!x->end_read.done) {
		read_end(x, namespace);
		return false;
	}
	if (!x->log_end && f->incarnation)
		return true;
	snprintf(text, sizeof text,
		 "the position is after entry %" PRIu64 ", but the log ends at %" PRIu64 "%s", seen,
		 end,
		 x->log_end
			 ? ": the cluster was rebuilt or recovered, or is another one. Copy the "
			   "data again and start a new feed"
			 : " on this node, and no leader has confirmed later entries; try again");
	exchange_fail(x, x->log_end ? 410 : 503, x->log_end ? "GONE" : "UNAVAILABLE", text);
	return false;
}

static int nothing(void *ctx, const struct log_entry *entry, struct err *e)
{
	(void)ctx, (void)entry, (void)e;
	return 1;
}

/* Finds the namespace or user shard that the request means. false: the exchange is answered. */
static bool take_namespace(struct exchange *x, char ret_name[SQL_NAMESPACE_MAX])
{
	const char *given = argument(x, "namespace_id"), *shard = argument(x, "shard");
	const char *name = given && given[0] ? given : "main";
	unsigned shards_n = local_user_shards(x->server->service, slice_str(name));
	char own[16];
	struct err e;

	snprintf(own, sizeof own, "%u", user_shard_of(slice_str(x->user.account), shards_n));
	if (strlen(name) >= SQL_NAMESPACE_MAX)
		exchange_fail(x, 404, "NOT_FOUND", "no such namespace");
	else if (user_shard_feed(name, shards_n, shard && strcmp(shard, "own") == 0 ? own : shard,
				 "the parameter shard", ret_name, &e))
		exchange_fail(x, 400, "INVALID_REQUEST", e.text);
	return !x->answered;
}

/* Resolves the scope and checks that the log still has all requested entries. */
static bool prepare(struct exchange *x, struct http_feed *f)
{
	const char *table = argument(x, "table");
	char name[SQL_NAMESPACE_MAX];
	struct service *svc = x->server->service;
	uint64_t first, id;
	struct err e;

	if (!take_namespace(x, name))
		return false;
	struct slice namespace = slice_str(name);
	if (!local_namespace(svc, namespace, &id, &f->scope.group)) {
		exchange_fail(x, 404, "NOT_FOUND", "no such namespace");
		return false;
	}
	if (!visibility_namespace(&f->visibility, namespace)) {
		exchange_fail(x, 403, "PERMISSION_DENIED",
			      "the change feed requires the SELECT privilege on this namespace");
		return false;
	}
	if (table && !(users_table_privileges(local_users(svc), x->user.account, namespace,
					      slice_str(table), x->user.role) &
		       PRIVILEGE_SELECT)) {
		exchange_fail(x, 403, "PERMISSION_DENIED",
			      "the change feed requires the SELECT privilege on this table");
		return false;
	}
	f->scope.namespace_id = id;
	if (table) {
		snprintf(f->table, sizeof f->table, "%s", table);
		f->scope.table = f->table;
	}
	if (!take_from(x, f) || !check_incarnation(x, f) || !check_end(x, f, namespace))
		return false;
	if (local_log(svc, f->scope.group, f->next_seq, nothing, NULL, &first, &e) ==
	    ERR_NOT_FOUND) {
		exchange_fail(x, 410, "GONE", e.text);
		return false;
	}
	return true;
}

void http_feed(struct exchange *x)
{
	struct http_server *s = x->server;
	struct http_feed *f = calloc(1, sizeof *f);
	unsigned n = 0;
	struct err e;

	if (!f) {
		exchange_fail(x, 500, "INTERNAL_ERROR", "no memory for a feed");
		return;
	}
	f->server = s;
	f->conn = x->conn;
	f->connection = x->connection;
	f->scope.name = namespace_name;
	f->scope.ctx = f;
	f->user = x->user;
	f->visibility = (struct visibility){.service = s->service,
					    .user = f->user.account,
					    .role = f->user.role,
					    .version = f->user.version};
	buf_init(&f->seen, VISIBILITY_BYTES_MAX);
	/* So that a comment is sent at once: proxies and browsers wait for the first bytes. */
	f->sent_ms = clock_mono_ms() - QUIET_MS;
	/* A row may be as large as an entry, and its JSON six times as large. */
	buf_init(&f->out, 256u << 20);
	if (!prepare(x, f) || change_walk_new(&f->walk, &f->scope, &e)) {
		if (!x->answered && !x->paused)
			exchange_fail(x, 500, "INTERNAL_ERROR", e.text);
		free_feed(f);
		return;
	}
	pthread_mutex_lock(&s->lock);
	for (const struct http_feed *other = s->feeds; other; other = other->next)
		n++;
	if (n < FEEDS_MAX) {
		f->next = s->feeds;
		if (f->next)
			f->next->previous = f;
		s->feeds = f;
	}
	pthread_mutex_unlock(&s->lock);
	if (n == FEEDS_MAX) {
		exchange_fail(x, 429, "TOO_MANY_REQUESTS", "too many feeds are open on this node");
		free_feed(f);
		return;
	}
	/* A feed checks its user's rights itself (is_allowed), and reports why it ends. */
	session_leave(x->conn->session);
	x->response = MHD_create_response_from_callback(MHD_SIZE_UNKNOWN, BLOCK_BYTES, read_feed, f,
							free_feed);
	/* Without this nginx would buffer events until it has some kilobytes. */
	MHD_add_response_header(x->response, "X-Accel-Buffering", "no");
	exchange_answer(x, 200, "text/event-stream");
}
