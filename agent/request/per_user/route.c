#include "agent/request/per_user/route.h"

#include "agent/request/base/service.h"
#include "agent/request/per_user/define.h"
#include "agent/request/per_user/reconcile.h"
#include "agent/request/per_user/tables.h"
#include "agent/sql/names.h"
#include "agent/sql/own_names.h"
#include "agent/sql/shard_route.h"
#include "agent/sql/private.h"
#include "common/proto/legacy.h"
#include "common/proto/user_shard.h"

#include <stdlib.h>
#include <string.h>

#define TRIES_MAX (4 * PER_USER_TABLES_MAX) /* creations and repetitions for one request */
#define WAITS 1				    /* advance() will be called again */
#define STANDS 2			    /* the request's error is final */

/* One attempt to resolve job->asked. */
struct route {
	struct job *job;
	char user[LINK_NAME_MAX]; /* without a host */
	bool repeats;		  /* job->sql has failed for a missing table */
	bool stale;		  /* it is a stale query, which must not wait for the cluster */
	bool current;		  /* up-to-date directories are required */
	bool created, reconciled;

	struct namespace_list_row addressed;
	char parent_name[SQL_NAMESPACE_MAX], home_name[SQL_NAMESPACE_MAX];
	unsigned shards_n;
	/* Of the namespace with the definitions, of that in which the request runs, and of a shard
	 * that is searched for an index or trigger. */
	struct user_directory *parent, *home, *searched, **awaited;

	char tables[PER_USER_TABLES_MAX][NAMES_TABLE_BYTES];
	unsigned tables_n;
	bool too_many;
	struct slice defined[PER_USER_TABLES_MAX]; /* the first definitions that it names */
	unsigned defined_n;
	bool stores;			 /* the request stores a table's name in the schema */
	char misused[NAMES_TABLE_BYTES]; /* a per-user table whose name would be stored */
	struct shard_route shard_route;
	unsigned searches_n;
	struct user_lookup creation;
};

static void advance(struct route *r);

static struct job *route_free(struct route *r)
{
	struct job *job = r->job;

	directory_release(r->parent);
	directory_release(r->home);
	directory_release(r->searched);
	lookup_done(&r->creation);
	free(r);
	return job;
}

static void refuse(struct route *r, const struct err *e)
{
	service_hooks.fail_finally(route_free(r), e);
}

/* Does one of the request's texts pass the test? */
static bool has_text(const struct sql_request *q, bool (*test)(struct slice sql))
{
	struct sql_cursor cursor;
	struct sql_statement s;

	sql_cursor_init(&cursor, q);
	for (const uint8_t *last = NULL; sql_cursor_next(&cursor, &s) == 1; last = s.text.p)
		if (s.text.p != last && test(s.text))
			return true;
	return false;
}

static bool is_query(const struct sql_request *q)
{
	return !(q->flags & SQL_LOCK) && (q->mode == SQL_READ || !has_text(q, names_may_write));
}

/* Has the MySQL planner resolved its names, and found no per-user table? */
static bool is_planned(const struct job *job)
{
	return job->local && job->local->authorized && !job->local->own_tables &&
	       job->asked.flags & SQL_SCHEMA;
}

/* --- directories --- */

static void directory_arrived(void *ctx, struct user_directory *take_directory,
			      const struct err *why)
{
	struct route *r = ctx;

	if ((*r->awaited = take_directory)) {
		advance(r);
		return;
	}
	/* "No such table" could be wrong, and an application might go on to create the table. */
	struct err e = *why;
	if (e.code != ERR_NOT_FOUND)
		err_wrap(&e, "per-user tables cannot be looked up");
	refuse(r, &e);
}

static int obtain(struct route *r, struct user_directory **d, const char *namespace, bool current)
{
	if (*d || (!current && (*d = directory_cached(r->job->service, namespace))))
		return 0;
	r->awaited = d;
	directory_read(r->job->service, namespace, current, r->job->deadline_ms, directory_arrived,
		       r);
	return WAITS;
}

static void forget(struct user_directory **d)
{
	directory_release(*d);
	*d = NULL;
}

/* Starts over with current directories. */
static void refresh(struct route *r)
{
	forget(&r->parent);
	forget(&r->home);
	r->shard_route.request = NULL;
	r->current = true;
	advance(r);
}

/* --- which tables, and where --- */

static void note_table(void *ctx, const char *name)
{
	struct route *r = ctx;

	for (unsigned i = 0; i < r->tables_n; i++)
		if (strcasecmp(r->tables[i], name) == 0)
			return;
	if (!directory_has(r->parent, name, ""))
		return;
	if (r->tables_n == PER_USER_TABLES_MAX)
		r->too_many = true;
	else
		strcpy(r->tables[r->tables_n++], name);
}

static bool note_definition(void *ctx, struct slice table)
{
	struct route *r = ctx;

	if (table.p[table.n - 1] == '@')
		r->defined[r->defined_n++] = slice_of(table.p, table.n - 1);
	return r->defined_n == PER_USER_TABLES_MAX;
}

static void note_stored(void *ctx, const char *name)
{
	struct route *r = ctx;
	bool per_user = directory_has(r->parent, name, "");

	if (r->job->asked.flags & OWN_NAMES_RESTORING)
		return;
	for (unsigned i = 0; i < r->defined_n; i++)
		per_user |= slice_is(r->defined[i], name);
	r->stores = true;
	if (per_user)
		strcpy(r->misused, name);
}

static int find_tables(struct route *r, struct err *e)
{
	struct sql_cursor cursor;
	struct sql_statement s;

	r->tables_n = r->defined_n = 0;
	r->misused[0] = 0;
	sql_cursor_init(&cursor, &r->job->asked);
	for (const uint8_t *last = NULL; sql_cursor_next(&cursor, &s) == 1; last = s.text.p) {
		if (s.text.p != last && r->defined_n < PER_USER_TABLES_MAX)
			private_named(s.text, note_definition, r);
		if (s.text.p != last && (r->parent->tables_n || r->defined_n))
			own_names_tables(s.text, note_table, note_stored, r);
	}
	return r->too_many ? err_set(e, ERR_LIMIT,
				     "a request can use at most %d per-user tables; split it",
				     PER_USER_TABLES_MAX)
			   : 0;
}

static int reject_misuse(const char *table, int code, struct err *e)
{
	return err_set(e, code,
		       "'%s' is a per-user table, which views, the bodies of triggers and foreign "
		       "keys cannot use; name it in the statement itself",
		       table);
}

static bool is_drop(const struct route *r)
{
	char name[NAMES_TABLE_BYTES];

	return r->tables_n && r->job->asked.statements_n == 1 &&
	       names_dropped(sql_first_statement(&r->job->asked).text, name, sizeof name);
}

/* Must the directories be current, because an outdated one would do harm and not just fail the
 * request? Never for a transaction's later steps: they must not wait for a commit that they may be
 * blocking, and they run on the leader anyway. */
static bool needs_current(const struct route *r)
{
	const struct sql_request *q = &r->job->asked;

	if (r->stale || q->step > SQL_STEP_FIRST)
		return false;
	if (r->tables_n || r->stores)
		return r->stores || r->shards_n || is_drop(r) || has_text(q, own_names_may_occur);
	/* PRAGMA index_info only reads, so it must not always need the leader. */
	if (has_text(q, own_names_stand_alone) && !has_text(q, own_names_may_occur))
		return r->parent->tables_n && q->level != SQL_STALE;
	return r->shards_n ? shard_route_matters(q) : has_text(q, own_names_stand_alone);
}

/* Looks for the indexes and triggers that the request names: in the caller's shard, and for an
 * admin who has none of that name, in all. */
static int search_shards(struct route *r)
{
	struct shard_route *p = &r->shard_route;
	char name[SQL_NAMESPACE_MAX];

	for (; p->names_objects && r->searches_n <= r->shards_n; r->searches_n++) {
		unsigned shard = r->searches_n ? r->searches_n : p->own_shard;
		if ((p->shard && r->searches_n <= 1) ||
		    (r->searches_n && job_role(r->job) != LINK_ROLE_ADMIN))
			break;
		user_shard_name(r->parent_name, shard, name);
		if (obtain(r, &r->searched, name, r->current))
			return WAITS;
		shard_route_add_objects(p, shard, &r->searched->objects, r->searches_n > 0);
		forget(&r->searched);
	}
	return 0;
}

/* Decides between a parent and its shards, and sets home_name. */
static int place(struct route *r, struct err *e)
{
	const struct sql_request *q = &r->job->asked;
	struct shard_route *p = &r->shard_route;
	unsigned addressed = user_shard_number(r->addressed.name);

	if (!p->request) {
		shard_route_init(p, q, r->user, r->shards_n);
		p->parent = r->parent->names;
		p->shard = addressed;
		for (unsigned i = 0; i < r->tables_n; i++)
			shard_route_add_own(p, r->tables[i]);
		shard_route_add_tables(p);
		r->searches_n = 0;
	}
	if (search_shards(r))
		return WAITS;
	if (!p->shard)
		return shard_route_check_parent(p, e);
	user_shard_name(r->parent_name, p->shard, r->home_name);
	int rc = shard_route_check_shard(p, e);
	if (rc || addressed || q->step == SQL_STEP_NONE)
		return rc;
	return err_because(
		e, ERR_SQL, REASON_USER_SHARD, r->home_name,
		"a transaction cannot span user shards: '%s' belongs to a per-user table; %s",
		p->cause,
		r->job->local ? "use MySQL's syntax for it, or commit first"
			      : "use it in the first statement of a transaction, with drover 0.4.0 "
				"or later");
}

/* The MySQL server and admins choose a shard themselves. */
static bool needs_placing(const struct route *r)
{
	const struct job *job = r->job;

	if (user_shard_number(r->addressed.name))
		return job->asked.flags & SQL_REDIRECTED && r->shards_n;
	return r->shards_n && !(job->local && job->local->defines_shards) && !is_drop(r) &&
	       (r->tables_n || shard_route_matters(&job->asked));
}

/* --- a table's first use --- */

/* May this be a native client that has reached a replica in its search for the leader? If the
 * replica is offline, the client must get ERR_NOT_LEADER, so that it keeps searching. */
static bool seeks_leader(const struct job *job)
{
	return job->service->replica && !job->local && !(job->asked.flags & SQL_OFFLINE) &&
	       job->asked.mode != SQL_READ;
}

static void created(void *ctx, int status, struct slice body)
{
	struct route *r = ctx;
	struct sql_answer a = sql_answer_of(status, body);
	struct err e;

	r->created = true;
	r->reconciled = false;
	if (!sql_answer_error(&a, &e) || a.status == ERR_UNKNOWN_OUTCOME ||
	    a.detail.reason == REASON_PRECONDITION || a.detail.reason == LEGACY_FAILURE_REASON) {
		refresh(r);
		return;
	}
	e.detail = (struct err_detail){0};
	if (e.code == ERR_UNSUPPORTED && seeks_leader(r->job))
		e.code = ERR_NOT_LEADER;
	err_wrap(&e, "cannot create a per-user table at its first use (try again outside a "
		     "transaction, at a node that reaches the leader)");
	refuse(r, &e);
}

static void reconciled(void *ctx, const struct reconciled *result)
{
	struct route *r = ctx;

	r->reconciled = true;
	if (result->err.code)
		refuse(r, &result->err);
	else
		refresh(r);
}

/* Creates the user's copy of a per-user table. The copy must be in the user's shard, and must not
 * be made from an outdated copy of the definition. */
static int create(struct route *r, const char *table, struct err *e)
{
	struct job *job = r->job;
	unsigned shard = user_shard_number(r->home_name);
	bool typed = features_on(job->service->features, FEATURE_TYPED_REQUESTS);
	struct buf sql;

	if (++job->tries > TRIES_MAX)
		return err_set(e, ERR_BUSY,
			       "the per-user table '%s' is being changed or restored; try again",
			       table);
	if (shard && (!r->shards_n || shard != user_shard_of(slice_str(r->user), r->shards_n)))
		return err_because(
			e, ERR_SQL, REASON_NO_TABLE, table,
			"no such table: %s (the tables of user '%s' are in another user shard)",
			table, r->user);
	if (shard && (!r->reconciled || !directory_has(r->home, table, ""))) {
		reconcile_shards(job->service, r->parent_name, shard, shard, job->deadline_ms,
				 reconciled, r);
		return WAITS;
	}
	buf_init(&sql, SQL_REQUEST_BYTES_MAX);
	per_user_put_create(r->home, table, r->user,
			    typed ? "precondition_failed()" : LEGACY_FAILURE, &sql);
	if (buf_ok(&sql))
		lookup_send(&r->creation,
			    &(struct sql_request){.namespace = slice_str(r->home_name),
						  .mode = SQL_WRITE},
			    buf_slice(&sql), created, r);
	else
		created(r, ERR_NOMEM, slice_str("no memory for a request"));
	buf_done(&sql);
	return WAITS;
}

/* May the empty definition be read in place of the user's table? Not at a replica with a table
 * filter, which may have left out a table that has rows. */
static bool may_read_definition(const struct route *r, const char *table)
{
	const struct service *svc = r->job->service;

	return directory_has(r->home, table, "") &&
	       (!svc->replica || strcmp(svc->conf->replica_tables, "*") == 0);
}

/* Is it the user's table that the request has just missed? */
static bool was_missed(const struct route *r, const char *table)
{
	const char *missed = r->job->request.err.detail.object;
	size_t n = strlen(table);

	return r->repeats && strncasecmp(missed, table, n) == 0 && missed[n] == '@';
}

static int provide_tables(struct route *r, struct err *e)
{
	const struct sql_request *q = &r->job->asked;

	for (unsigned i = 0; i < r->tables_n; i++) {
		const char *table = r->tables[i];
		bool exists = directory_has(r->home, table, r->user);
		bool too_new = was_missed(r, table) &&
			       (r->stale || (q->step == SQL_STEP_NEXT && is_query(q)));
		if ((too_new || (!exists && r->stale)) && may_read_definition(r, table))
			r->job->per_user.empty_tables |= 1u << i;
		else if (!exists)
			return create(r, table, e);
	}
	return 0;
}

/* --- the resolved request --- */

static int put_stored_names(const struct route *r, struct slice sql, struct buf *text,
			    struct err *e)
{
	struct own_names names = {.user = r->user,
				  .admin = job_role(r->job) == LINK_ROLE_ADMIN,
				  .table = "",
				  .stored = r->home->objects};
	bool planned = r->job->local && r->job->local->authorized && !r->shard_route.shard;
	struct buf named;
	int rc = 0;

	buf_clear(text);
	if (planned || r->tables_n)
		buf_append(text, sql.p, sql.n);
	else
		own_names_put(&names, sql, text);
	buf_init(&named, SQL_REQUEST_BYTES_MAX);
	for (unsigned i = 0; i < r->tables_n && rc == 0 && buf_ok(text); i++) {
		names.table = r->tables[i];
		names.owner = r->job->per_user.empty_tables >> i & 1 ? "" : r->user;
		buf_clear(&named);
		own_names_put(&names, buf_slice(text), &named);
		buf_clear(text);
		text->failed = !buf_ok(&named);
		rc = names_own(buf_slice(&named), names.table, names.owner, text, e);
	}
	buf_done(&named);
	return rc;
}

static bool moves(const struct route *r)
{
	return strcmp(r->home_name, r->addressed.name) != 0;
}

static struct sql_request head_of(const struct route *r)
{
	struct sql_request head = r->job->asked;

	head.namespace = slice_str(r->home_name);
	if (r->tables_n && r->current && head.level == SQL_STALE)
		head.level = SQL_SESSION; /* this node may not have the table yet */
	if (r->tables_n && r->current && head.min_index < r->home->index)
		head.min_index = r->home->index;
	if (r->job->per_user.empty_tables)
		head.mode = SQL_READ;
	else if (r->repeats && head.step != SQL_STEP_NONE && !is_query(&head))
		head.mode = SQL_WRITE; /* or it would be compiled for the snapshot again */
	if (is_drop(r))
		head.flags |= SQL_BRIEF;
	if (moves(r)) { /* these refer to the parent's log */
		head.flags &= ~(uint32_t)SQL_SCHEMA;
		head.min_index = 0;
		head.level = head.level == SQL_SESSION ? SQL_LINEARIZABLE : head.level;
	}
	return head;
}

static int encode(const struct route *r, struct buf *body, struct err *e)
{
	struct sql_request head = head_of(r);
	struct sql_cursor cursor;
	struct sql_statement s;
	struct sql_writer w;
	struct buf text;
	int rc = 0;

	buf_init(&text, SQL_REQUEST_BYTES_MAX);
	sql_request_begin(&w, body, &head, head.statements_n);
	sql_cursor_init(&cursor, &head);
	for (const uint8_t *last = NULL; rc == 0 && sql_cursor_next(&cursor, &s) == 1;
	     last = s.text.p) {
		if (is_drop(r))
			per_user_put_drop(r->home, r->tables[0], &text);
		else if (s.text.p != last)
			rc = put_stored_names(r, s.text, &text, e);
		body->failed |= !buf_ok(&text);
		sql_request_put(body, &s, buf_slice(&text));
	}
	buf_done(&text);
	return rc;
}

/* Sets job->sql. */
static int rewrite(struct route *r, struct err *e)
{
	struct job *job = r->job;
	struct sql_request q = job->asked;
	bool changes = r->tables_n || moves(r) || has_text(&q, own_names_stand_alone);
	struct buf body;

	buf_init(&body, SQL_REQUEST_BYTES_MAX);
	int rc = changes ? encode(r, &body, e) : 0;
	if (rc == 0 && changes && !(buf_ok(&body) && sql_request_decode(buf_slice(&body), &q)))
		rc = err_set(e, ERR_LIMIT,
			     "with the stored names of its tables, the request is too large");
	if (rc == 0 && r->repeats && !r->created && (job->tries > 1 || !r->tables_n) &&
	    slice_eq(q.namespace, job->sql.namespace) &&
	    slice_eq(q.statements, job->sql.statements))
		rc = STANDS;
	if (rc) {
		buf_done(&body);
		return rc;
	}
	buf_done(&job->per_user.body);
	job->per_user.body = body;
	job->sql = q;
	job->rewritten |= changes;
	job->per_user.parent_group = moves(r) ? r->addressed.group : 0;
	job->per_user.parent_index = r->parent->index;
	return 0;
}

/* A node that cannot bring its list of namespaces up to date forwards requests for unknown names.
 * So it may have read the tables of a namespace that it does not list yet. */
static int report_unlisted(const struct route *r, struct err *e)
{
	if (r->parent->namespace &&
	    namespace_list_dropped(r->job->service->namespace_list, r->parent->namespace))
		return namespace_list_missing(r->job->asked.namespace, e);
	return err_set(e, ERR_BUSY, "this node has not learned of namespace '%s' yet; try again",
		       r->parent_name);
}

/* Returns 0, WAITS, STANDS or an error. After WAITS, `r` may be gone. */
static int resolve(struct route *r, struct err *e)
{
	struct service *svc = r->job->service;
	int rc = obtain(r, &r->parent, r->parent_name, r->current);

	if (rc)
		return rc;
	/* Meanwhile the name may have come to mean another namespace. */
	if (!namespace_list_find(svc->namespace_list, r->job->asked.namespace, &r->addressed))
		return report_unlisted(r, e);
	r->shards_n = local_user_shards(svc, slice_str(r->parent_name));
	strcpy(r->home_name, r->addressed.name);
	if ((rc = find_tables(r, e)))
		return rc;
	if (!r->current && needs_current(r)) {
		refresh(r);
		return WAITS;
	}
	if (r->misused[0])
		return reject_misuse(r->misused, ERR_UNSUPPORTED, e);
	if (needs_placing(r) && (rc = place(r, e)))
		return rc;
	if (!r->home && !user_shard_number(r->home_name))
		atomic_fetch_add(&(r->home = r->parent)->references, 1);
	bool current = r->current && (r->repeats || r->created || r->reconciled ||
				      has_text(&r->job->asked, own_names_may_occur));
	if ((rc = obtain(r, &r->home, r->home_name, current)))
		return rc;
	if (is_drop(r) && r->job->asked.step != SQL_STEP_NONE)
		return err_set(e, ERR_SQL,
			       "a per-user table cannot be dropped in an interactive transaction; "
			       "commit first");
	rc = is_drop(r) ? 0 : provide_tables(r, e);
	return rc ? rc : rewrite(r, e);
}

static void report_failure(struct route *r)
{
	struct err *e = &r->job->request.err;
	const struct err_detail missed = e->detail;

	if (directory_has(r->parent, missed.object, ""))
		reject_misuse(missed.object, ERR_SQL, e);
	r->job->tries = TRIES_MAX;
	job_reply_sql(route_free(r), 0);
}

static void send_on(struct route *r)
{
	const struct namespace_list_row row = r->addressed;
	bool defines = namespace_list_is_sharded(&row) && !moves(r) &&
		       (is_drop(r) || r->shard_route.changes_definition);
	bool creates = r->shard_route.creates_definition;

	if (r->repeats)
		job_restart(r->job);
	if (defines)
		user_shards_define(route_free(r), &row, creates);
	else
		service_hooks.route(route_free(r));
}

static void advance(struct route *r)
{
	struct err e;
	int rc = resolve(r, &e);

	if (rc < 0)
		refuse(r, &e);
	else if (rc == STANDS)
		report_failure(r);
	else if (rc == 0)
		send_on(r);
}

static void begin(struct job *job, bool repeats)
{
	const struct sql_request *q = &job->asked;
	struct route *r = calloc(1, sizeof *r);

	if (!r) {
		job_fail_finally(job, ERR_NOMEM, "no memory for the request");
		return;
	}
	r->job = job;
	r->repeats = repeats;
	r->stale = q->level == SQL_STALE && q->step == SQL_STEP_NONE && is_query(q);
	r->current = repeats && !r->stale && q->step == SQL_STEP_NONE;
	slice_copy(account_name(job_user(job)), r->user, sizeof r->user);
	slice_copy(user_shard_parent(q->namespace), r->parent_name, sizeof r->parent_name);
	lookup_init(&r->creation, job->service, job->deadline_ms);
	advance(r);
}

/* Requests that need no per-user routing. One forwarded by another node was already routed
 * there. */
static bool is_exempt(const struct job *job)
{
	return !job->asked.statements_n || job->asked.attached.n || job_role(job) == LINK_ROLE_NODE;
}

static bool may_matter(const struct job *job, const struct namespace_list_row *row)
{
	if (namespace_list_is_sharded(row))
		return !is_planned(job) || shard_route_matters(&job->asked);
	if (user_shard_number(row->name))
		return !(job->local && job->asked.flags & SQL_SCHEMA && job->local->authorized);
	return !is_planned(job) &&
	       (store_may_have_per_user(executor_store(job->service->executors->of[row->group]),
					row->id) ||
		shard_route_matters(&job->asked));
}

void per_user_route(struct job *job)
{
	struct namespace_list_row row;

	job->asked = job->sql;
	if (!service_find(job, job->sql.namespace, per_user_route, &row))
		return;
	if (!is_exempt(job) && may_matter(job, &row) && job_privileges_within(job) &&
	    per_user_admit(job, &row))
		begin(job, false);
	else
		service_hooks.route_to(job, &row);
}

bool per_user_retry(struct job *job)
{
	const struct store_request *r = &job->request;

	if (r->status != ERR_SQL || r->err.detail.reason != REASON_NO_TABLE || is_exempt(job) ||
	    is_planned(job) || ++job->tries > TRIES_MAX)
		return false;
	begin(job, true);
	return true;
}

bool per_user_admit(const struct job *job, const struct namespace_list_row *row)
{
	const struct local_request *local = job->local;

	return !user_shard_number(row->name) || job->per_user.parent_group ||
	       (job->sql.step != SQL_STEP_NONE && (local || job->sql.flags & SQL_REDIRECTED)) ||
	       job_role(job) == LINK_ROLE_ADMIN || job_role(job) == LINK_ROLE_NODE ||
	       (local && (local->own_tables || local->authorized));
}
