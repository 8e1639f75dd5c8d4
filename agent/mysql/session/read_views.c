#include "agent/mysql/session/read_views.h"

#include "agent/mysql/session/access.h"
#include "agent/mysql/session/answer.h"
#include "agent/mysql/session/session.h"
#include "agent/mysql/session/transaction.h"
#include "common/clock.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#define REFRESH_MS 1000

static void drop_first(struct mysql_session *s)
{
	struct read_view *p = s->read_views.first;

	s->read_views.first = p->next;
	if (p->local)
		local_snapshot_end(s->shared->service, p->group, p->client, s->transaction_number);
	catalog_free(p->catalog);
	free(p);
}

void read_views_done(struct mysql_session *s)
{
	while (s->read_views.first)
		drop_first(s);
	s->read_views.on = s->read_views.consistent = false;
	s->read_views.written = (struct written_set){0};
}

bool read_views_active(const struct mysql_session *s)
{
	return s->read_views.on && s->in_transaction;
}

struct read_view *read_views_find(const struct mysql_session *s, const char *database)
{
	struct read_view *p = s->read_views.first;

	while (p && strcasecmp(p->database, database) != 0)
		p = p->next;
	return p;
}

uint32_t read_views_holder(const struct mysql_session *s)
{
	const struct read_view *p = read_views_find(s, s->run.database);

	return p && s->run.flags & SQL_SNAPSHOT && s->run.step != SQL_STEP_FIRST ? p->holder : 0;
}

/* The client ids are the same in each transaction of a session, so that a leader remembers few, and
 * ends a snapshot that was left behind. NULL: no memory. */
static struct read_view *add(struct mysql_session *s, const char *database)
{
	struct read_view **end = &s->read_views.first, *p = calloc(1, sizeof *p);
	uint64_t client = s->identity.client;

	if (!p)
		return NULL;
	for (; *end; end = &(*end)->next)
		client += 2; /* it stays odd, so never 0 */
	snprintf(p->database, sizeof p->database, "%s", database);
	p->client = client;
	return *end = p;
}

static void ask(struct mysql_session *s, const struct read_view *p, enum sql_step step,
		const char *sql, void (*then)(struct mysql_session *s, const struct sql_answer *a))
{
	prerequisite_send(s,
			  &(struct prerequisite_request){
				  .database = p->database,
				  .sql = slice_str(sql),
				  .flags = s->open && s->level != ISOLATION_NATIVE ? SQL_LOCK : 0,
				  .step = step,
				  .client = p->client,
				  .then = then});
}

/* Any query makes a transaction take its snapshot. A replica must first learn the leader's commit
 * index, and after an early answer the leader must have caught up; then() has to call this again.
 */
static void take(struct mysql_session *s, struct read_view *p,
		 void (*then)(struct mysql_session *s, const struct sql_answer *a))
{
	if (s->open && s->answered_early) {
		prerequisite_send(
			s, &(struct prerequisite_request){.database = s->transaction_database,
							  .sql = slice_str("SELECT 1"),
							  .step = SQL_STEP_NEXT,
							  .then = then});
		return;
	}
	if (p->state == READ_VIEW_WANTED && s->variables.defaults.replica &&
	    s->level != ISOLATION_NATIVE) {
		p->state = READ_VIEW_CONFIRMING;
		prerequisite_send(s, &(struct prerequisite_request){.database = p->database,
								    .sql = slice_str("SELECT 1"),
								    .linearizable = true,
								    .then = then});
		return;
	}
	p->state = READ_VIEW_OPEN;
	ask(s, p, SQL_STEP_FIRST, "SELECT 1", then);
}

static void lose(struct read_view *p, const struct sql_answer *a)
{
	p->state = READ_VIEW_LOST;
	slice_copy(a->message, p->why, sizeof p->why);
}

int read_views_stepped(struct mysql_session *s, const struct sql_answer *a)
{
	struct read_view *p = read_views_find(s, s->run.database);
	int status = a->status;

	if (!p)
		return status;
	p->used_ms = clock_mono_ms();
	if (s->run.step == SQL_STEP_FIRST) {
		p->group = a->group;
		p->index = a->index;
		p->local = s->level != ISOLATION_NATIVE && !s->run.node;
		p->holder = s->run.node;
	}
	if (status)
		p->records = 0;
	if (transaction_lost_contact(status))
		status = ERR_CONFLICT;
	if (p->state == READ_VIEW_WANTED) /* a client's query tried to open the snapshot */
		p->state = nonlocking_reads_has_run(s, a) ? READ_VIEW_OPEN : READ_VIEW_WANTED;
	else if (status == ERR_CONFLICT || (status && s->run.step == SQL_STEP_FIRST))
		lose(p, a);
	return status;
}

/* --- the start and the end --- */

/* Only a failure in the current database fails the statement: the others may never be read. */
static void take_next(struct mysql_session *s, const struct sql_answer *a)
{
	struct read_view *p = s->read_views.first;

	for (struct read_view *q = p; q && a && a->status; q = q->next)
		if (q->state == READ_VIEW_CONFIRMING)
			lose(q, a);
	if (a && a->status && p->state == READ_VIEW_LOST &&
	    strcasecmp(p->database, s->database) == 0) {
		read_views_done(s);
		s->in_transaction = false;
		answer_fail(s, a);
		return;
	}
	while (p && p->state >= READ_VIEW_OPEN)
		p = p->next;
	if (p)
		take(s, p, take_next);
	else
		query_succeed(s, 0, 0);
}

void read_views_begin(struct mysql_session *s)
{
	const char *name;
	unsigned n = 0;
	bool ok = true;

	/* As in MySQL, it has no effect at READ COMMITTED. */
	if (s->level == ISOLATION_READ_COMMITTED) {
		warnings_add(&s->warnings, WARNING_WARNING, 138,
			     slice_str("WITH CONSISTENT SNAPSHOT was ignored, because the "
				       "isolation level is READ COMMITTED"));
		query_succeed(s, 0, 0);
		return;
	}
	if (shared_has_database(s->loop, s->database) && access_privileges(s, s->database)) {
		ok = add(s, s->database) != NULL;
		n++;
	}
	for (size_t i = 0; ok && (name = shared_database(s->loop, i)); i++)
		if (!read_views_find(s, name) && access_privileges(s, name) &&
		    ++n <= READ_VIEWS_AT_START_MAX)
			ok = add(s, name) != NULL;
	if (!ok) {
		s->in_transaction = false;
		query_fail(s, ERR_NOMEM, "no memory for a snapshot");
		return;
	}
	if (n > READ_VIEWS_AT_START_MAX) {
		char text[160];
		snprintf(text, sizeof text,
			 "Snapshots were taken of %d of %u databases; each of the others gets its "
			 "snapshot when it is first read",
			 READ_VIEWS_AT_START_MAX, n);
		warnings_add(&s->warnings, WARNING_WARNING, 138, slice_str(text));
	}
	s->read_views.on = s->read_views.consistent = true;
	take_next(s, NULL);
}

/* A snapshot that could not be ended expires. */
static void released(struct mysql_session *s, const struct sql_answer *a)
{
	(void)a;
	transaction_end(s, s->read_views.end);
}

bool read_views_release(struct mysql_session *s, enum sql_step step)
{
	struct read_views *all = &s->read_views;

	all->on = false;
	all->end = step;
	while (all->first && (all->first->state != READ_VIEW_OPEN || all->first->local))
		drop_first(s);
	if (!all->first)
		return false;
	ask(s, all->first, SQL_STEP_ROLLBACK, "", released);
	drop_first(s);
	return true;
}

/* --- statements --- */

/* A failure has marked its snapshot as lost, which is reported if the statement needs it. */
static void go_on(struct mysql_session *s, const struct sql_answer *a)
{
	(void)a;
	query_run_sql(s);
}

/* After this time, an unused snapshot or transaction gets a request so that it does not expire. */
static uint64_t refresh_ms(const struct mysql_session *s)
{
	uint64_t ms = s->shared->conf->transaction_idle_ms / 4;

	return s->read_views.consistent || ms < REFRESH_MS ? ms : REFRESH_MS;
}

static bool keeps_alive(struct mysql_session *s)
{
	uint64_t after_ms = refresh_ms(s);
	struct read_views *all = &s->read_views;

	/* The time is fixed for a round, so that slow answers cannot prolong it without end. */
	if (!all->round_ms)
		all->round_ms = clock_mono_ms();
	for (struct read_view *p = all->first; p; p = p->next) {
		if (p->state == READ_VIEW_OPEN && p->used_ms + after_ms < all->round_ms) {
			ask(s, p, SQL_STEP_NEXT, "SELECT 1", go_on);
			return true;
		}
	}
	all->round_ms = 0;
	return false;
}

static void marked(struct mysql_session *s, const struct sql_answer *a)
{
	if (a->status) {
		answer_fail(s, a);
		return;
	}
	read_views_find(s, s->run.database)->has_savepoint = true;
	query_run_sql(s);
}

/* true: a request goes first. */
static bool promote(struct mysql_session *s, struct read_view *p)
{
	if (s->savepoints && !p->has_savepoint) {
		ask(s, p, SQL_STEP_NEXT, "SAVEPOINT " ISOLATION_START_SAVEPOINT, marked);
		return true;
	}
	p->state = READ_VIEW_PROMOTED;
	s->opened_ms = clock_mono_ms();
	s->open = true;
	s->transaction_client = p->client;
	memcpy(s->transaction_database, p->database, sizeof p->database);
	return false;
}

/* Nothing has been read yet, so the next statement may try again. */
static void taken(struct mysql_session *s, const struct sql_answer *a)
{
	struct read_view *p = read_views_find(s, s->run.database);

	if (p && a->status)
		p->state = READ_VIEW_WANTED;
	if (a->status)
		answer_fail(s, a);
	else
		query_run_sql(s);
}

static bool is_outdated(const struct mysql_session *s, const struct read_view *p)
{
	return catalogs_newest(s, p->database) > p->index;
}

void read_views_note_step(struct mysql_session *s)
{
	const struct plan *d = &s->run.d;

	if (!s->read_views.on || (s->run.step != SQL_STEP_FIRST && s->run.step != SQL_STEP_NEXT))
		return;
	s->read_views.stepped_ms = clock_mono_ms();
	if (d->kind != PLAN_READ && d->kind != PLAN_SET && d->kind != PLAN_SAVEPOINT)
		written_add(&s->read_views.written, d, catalogs_known(s, s->run.database));
}

/* Only the leader has the transaction's rows, and tables that are newer than the snapshot. */
static bool needs_leader(struct mysql_session *s, const struct read_view *p)
{
	struct plan *d = &s->run.d;

	if (s->open && strcasecmp(s->transaction_database, p->database) != 0)
		return d->temporary;
	if (s->open)
		return !p->local || clock_mono_ms() > s->read_views.stepped_ms + refresh_ms(s) ||
		       is_outdated(s, p) ||
		       written_concerns(&s->read_views.written, d, catalogs_known(s, p->database));
	return d->temporary ||
	       (!s->read_views.consistent && d->schema != READ_VIEWS_SCHEMA && is_outdated(s, p));
}

void read_views_use(struct mysql_session *s, const struct read_view *p)
{
	s->run.snapshot_client = p->client;
	s->run.step = p->state == READ_VIEW_WANTED ? SQL_STEP_FIRST : SQL_STEP_NEXT;
	if (s->run.d.schema == READ_VIEWS_SCHEMA)
		s->run.d.schema = 0;
}

static void fail_lost(struct mysql_session *s, const struct read_view *p)
{
	char text[ERR_TEXT_MAX];

	snprintf(text, sizeof text,
		 "the snapshot of database %s is lost; roll back and start again (%s)", p->database,
		 p->why);
	query_fail(s, ERR_CONFLICT, text);
}

bool read_views_route(struct mysql_session *s, bool locks)
{
	struct query_run *run = &s->run;
	const struct plan *d = &run->d;
	bool native = s->level == ISOLATION_NATIVE, nonlocking = nonlocking_reads_include(s, locks);
	bool describes = !d->names_tables && d->schema && s->read_views.consistent;

	run->snapshot_client = 0;
	if (!read_views_active(s) || (!d->names_tables && !describes) ||
	    d->kind == PLAN_SAVEPOINT || d->kind == PLAN_DATABASE || transaction_defines(d) ||
	    transaction_forbids(s))
		return false;
	if (keeps_alive(s))
		return true;
	struct read_view *p = read_views_find(s, run->database);
	if (!native && !nonlocking && !describes && (!p || p->state != READ_VIEW_LOST))
		return false;
	if (!p && !(p = add(s, run->database))) {
		query_fail(s, ERR_NOMEM, "no memory for a snapshot");
		return true;
	}
	if (p->state < READ_VIEW_OPEN) {
		bool by_itself =
			nonlocking && !s->open && !d->temporary && !s->variables.defaults.replica;
		if (by_itself)
			read_views_use(s, p);
		else
			take(s, p, taken);
		return !by_itself;
	}
	if (p->state == READ_VIEW_LOST) {
		fail_lost(s, p);
		return true;
	}
	if (p->state == READ_VIEW_PROMOTED || (nonlocking && needs_leader(s, p)))
		return false;
	if (!nonlocking && ((d->kind != PLAN_READ && d->kind != PLAN_SET) || locks || d->temporary))
		return native && !s->open && promote(s, p);
	read_views_use(s, p);
	return false;
}

/* --- queries of several databases --- */

static bool refuse_attached(struct mysql_session *s, const char *why)
{
	query_refuse(s, 1235, "42000",
		     "This version of drover doesn't yet support 'a query of several databases in "
		     "a transaction %s'; commit first, or query each database separately",
		     why);
	return true;
}

/* Writes are tracked by table only in transactions that have snapshots. */
static bool may_need_own_rows(struct mysql_session *s, const char *database, uint64_t schema)
{
	struct plan *d = &s->run.d;
	uint64_t first = d->schema;

	if (!transaction_is_bound(s) || strcasecmp(s->transaction_database, database) != 0)
		return false;
	d->schema = schema;
	bool may = !s->read_views.on ||
		   written_concerns(&s->read_views.written, d, catalogs_known(s, database));
	d->schema = first;
	return may;
}

static void taken_attached(struct mysql_session *s, const struct sql_answer *a)
{
	for (struct read_view *p = s->read_views.first; p && a->status; p = p->next)
		if (p->state == READ_VIEW_CONFIRMING)
			p->state = READ_VIEW_WANTED;
	if (a->status)
		answer_fail(s, a);
	else
		query_run_sql(s);
}

/* The plan may have used definitions that are newer than a snapshot. */
static void replan(struct mysql_session *s)
{
	struct query_run *run = &s->run;

	if (run->replanned) {
		read_views_refuse_redefined(s);
		return;
	}
	run->replanned = true;
	run->plans_newest = false;
	run->at.p = run->at.end - run->left;
	query_step(s);
}

/* NULL: the statement has failed, or continues when the snapshot has been taken. */
static struct read_view *obtain_open(struct mysql_session *s, const char *database)
{
	struct read_view *p = read_views_find(s, database);

	if (!p && !(p = add(s, database)))
		query_fail(s, ERR_NOMEM, "no memory for a snapshot");
	else if (p->state < READ_VIEW_OPEN)
		take(s, p, taken_attached);
	else if (p->state == READ_VIEW_LOST)
		fail_lost(s, p);
	else
		return p;
	return NULL;
}

bool read_views_route_attached(struct mysql_session *s)
{
	const struct plan *d = &s->run.d;
	struct read_view *first = NULL, *p;
	bool outdated = false;

	s->run.snapshot_client = 0;
	if (!s->in_transaction)
		return false;
	if (s->level == ISOLATION_NATIVE)
		return refuse_attached(s, "that began before the upgrade");
	if (d->temporary && s->read_views.on)
		return refuse_attached(s, "with a temporary table");
	if (keeps_alive(s))
		return true;
	for (unsigned i = 0; i <= d->attached_n; i++) {
		const char *database = i ? d->attached[i - 1].database : d->database;
		uint64_t schema = i ? d->attached[i - 1].schema : d->schema;
		if (may_need_own_rows(s, database, schema))
			return refuse_attached(s, "that may have written to its tables");
		if (!s->read_views.on)
			continue;
		if (!(p = obtain_open(s, database)))
			return true;
		first = first ? first : p;
		if (p->group == first->group && p->local != first->local)
			return refuse_attached(s, "whose snapshots are on different nodes");
		outdated |= schema != READ_VIEWS_SCHEMA && is_outdated(s, p);
	}
	if (outdated)
		replan(s);
	else if (first)
		read_views_use(s, first);
	return outdated;
}

/* --- table definitions --- */

struct read_view *read_views_for_plan(const struct mysql_session *s, const char *database)
{
	if (!read_views_active(s) || s->run.plans_newest || temporaries_any(&s->temporaries))
		return NULL;
	struct read_view *p = read_views_find(s, database);
	if (!p || p->state != READ_VIEW_OPEN)
		return NULL;
	bool always = s->level == ISOLATION_NATIVE || (s->read_views.consistent && !s->open);
	return always || is_outdated(s, p) ? p : NULL;
}

void read_views_take_catalog(struct read_view *p, struct catalog *take_catalog)
{
	catalog_free(p->catalog);
	p->catalog = take_catalog;
	p->catalog->index = READ_VIEWS_SCHEMA;
	/* Cached plans (plans.h) must not match the catalog of another snapshot. */
	randombytes_buf(&p->catalog->namespace, sizeof p->catalog->namespace);
}

void read_views_refuse_redefined(struct mysql_session *s)
{
	query_fail_err(s, &(struct err){.code = ERR_SQL, .detail.reason = REASON_REDEFINED});
}
