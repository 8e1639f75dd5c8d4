#include "agent/mysql/session/read_views.h"

#include "agent/mysql/wire/conn.h"
#include "common/clock.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

static void drop_first(struct read_views *all)
{
	struct read_view *p = all->first;

	all->first = p->next;
	catalog_free(p->catalog);
	free(p);
}

void read_views_done(struct read_views *all)
{
	while (all->first)
		drop_first(all);
	all->on = false;
}

bool read_views_active(const struct mysql_conn *c)
{
	return c->session.read_views.on && c->session.in_transaction;
}

static struct read_view *find(const struct mysql_conn *c, const char *database)
{
	struct read_view *p = c->session.read_views.first;

	while (p && strcasecmp(p->database, database) != 0)
		p = p->next;
	return p;
}

/* The client ids are the same in each transaction of a session, so that a leader remembers few, and
 * ends a snapshot that was left behind. NULL: no memory. */
static struct read_view *add(struct mysql_conn *c, const char *database)
{
	struct read_view **end = &c->session.read_views.first, *p = calloc(1, sizeof *p);
	uint64_t client = c->session.identity.client;

	if (!p)
		return NULL;
	for (; *end; end = &(*end)->next)
		client += 2; /* it stays odd, so never 0 */
	snprintf(p->database, sizeof p->database, "%s", database);
	p->client = client;
	return *end = p;
}

static void ask(struct mysql_conn *c, const struct read_view *p, enum sql_step step,
		const char *sql, void (*then)(struct mysql_conn *c, const struct sql_answer *a))
{
	detour_ask(c, &(struct detour_request){.database = p->database,
					       .sql = slice_str(sql),
					       .step = step,
					       .client = p->client,
					       .then = then});
}

/* Any query makes a transaction take its snapshot. */
static void take(struct mysql_conn *c, struct read_view *p,
		 void (*then)(struct mysql_conn *c, const struct sql_answer *a))
{
	p->state = READ_VIEW_OPEN;
	ask(c, p, SQL_STEP_FIRST, "SELECT 1", then);
}

int read_views_stepped(struct mysql_conn *c, const struct sql_answer *a)
{
	struct read_view *p = find(c, c->run.database);
	int status = a->status;

	if (!p)
		return status;
	p->used_ms = clock_mono_ms();
	if (status == ERR_NOT_LEADER || status == ERR_UNKNOWN_OUTCOME || status == ERR_CLOSED ||
	    status == ERR_UNREACHABLE)
		status = ERR_CONFLICT;
	if (status == ERR_CONFLICT || (status && c->run.step == SQL_STEP_FIRST)) {
		p->state = READ_VIEW_LOST;
		snprintf(p->why, sizeof p->why, "%.*s", (int)a->message.n,
			 a->message.n ? (const char *)a->message.p : "");
	}
	return status;
}

/* --- the start and the end --- */

/* Only a failure in the current database fails the statement: the others may never be read. */
static void take_next(struct mysql_conn *c, const struct sql_answer *a)
{
	struct read_view *p = c->session.read_views.first;

	if (a && a->status && p->state == READ_VIEW_LOST &&
	    strcasecmp(p->database, c->session.database) == 0) {
		read_views_done(&c->session.read_views);
		c->session.in_transaction = false;
		detour_fail(c, a);
		return;
	}
	while (p && p->state != READ_VIEW_WANTED)
		p = p->next;
	if (p)
		take(c, p, take_next);
	else
		query_succeed(c, 0, 0);
}

static bool may_read(const struct mysql_conn *c, const char *database)
{
	return local_privileges(server_service(c->server), c->account, slice_str(database),
				c->session.role) != 0;
}

void read_views_begin(struct mysql_conn *c)
{
	struct mysql_session *s = &c->session;
	const char *name;
	unsigned n = 0;
	bool ok = true;

	read_views_done(&s->read_views);
	s->identity.transaction++;
	if (server_has_database(c->server, s->database) && may_read(c, s->database)) {
		ok = add(c, s->database) != NULL;
		n++;
	}
	for (size_t i = 0; ok && (name = server_database(c->server, i)); i++)
		if (!find(c, name) && may_read(c, name) && ++n <= READ_VIEWS_AT_START_MAX)
			ok = add(c, name) != NULL;
	if (!ok) {
		s->in_transaction = false;
		query_fail(c, ERR_NOMEM, "no memory for a snapshot");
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
	s->read_views.on = true;
	take_next(c, NULL);
}

/* A snapshot that could not be ended expires. */
static void released(struct mysql_conn *c, const struct sql_answer *a)
{
	(void)a;
	transaction_end(c, c->session.read_views.end);
}

bool read_views_release(struct mysql_conn *c, enum sql_step step)
{
	struct read_views *all = &c->session.read_views;

	all->on = false;
	all->end = step;
	while (all->first && all->first->state != READ_VIEW_OPEN)
		drop_first(all);
	if (!all->first)
		return false;
	ask(c, all->first, SQL_STEP_ROLLBACK, "", released);
	drop_first(all);
	return true;
}

/* --- statements --- */

/* A failure has marked its snapshot as lost, which is reported if the statement needs it. */
static void go_on(struct mysql_conn *c, const struct sql_answer *a)
{
	(void)a;
	query_run_sql(c);
}

static bool keeps_alive(struct mysql_conn *c)
{
	uint64_t after_ms = server_conf(c->server)->transaction_idle_ms / 4;
	struct read_views *all = &c->session.read_views;

	/* The time is fixed for a round, so that slow answers cannot prolong it without end. */
	if (!all->round_ms)
		all->round_ms = clock_mono_ms();
	for (struct read_view *p = all->first; p; p = p->next) {
		if (p->state == READ_VIEW_OPEN && p->used_ms + after_ms < all->round_ms) {
			ask(c, p, SQL_STEP_NEXT, "SELECT 1", go_on);
			return true;
		}
	}
	all->round_ms = 0;
	return false;
}

static void marked(struct mysql_conn *c, const struct sql_answer *a)
{
	if (a->status) {
		detour_fail(c, a);
		return;
	}
	find(c, c->run.database)->has_savepoint = true;
	query_run_sql(c);
}

/* true: a request goes first. */
static bool promote(struct mysql_conn *c, struct read_view *p)
{
	struct mysql_session *s = &c->session;

	if (s->savepoints && !p->has_savepoint) {
		ask(c, p, SQL_STEP_NEXT, "SAVEPOINT s0", marked);
		return true;
	}
	p->state = READ_VIEW_PROMOTED;
	s->open = true;
	s->transaction_client = p->client;
	memcpy(s->transaction_database, p->database, sizeof p->database);
	return false;
}

bool read_views_route(struct mysql_conn *c, bool locks)
{
	struct run *run = &c->run;
	struct plan *d = &run->d;
	char text[ERR_TEXT_MAX];

	run->snapshot_client = 0;
	if (!read_views_active(c) || (!d->names_tables && !d->schema) ||
	    d->kind == PLAN_SAVEPOINT || d->kind == PLAN_DATABASE || transaction_defines(d) ||
	    transaction_forbids(c))
		return false;
	if (keeps_alive(c))
		return true;
	struct read_view *p = find(c, run->database);
	if (!p) {
		if ((p = add(c, run->database)))
			take(c, p, go_on);
		else
			query_fail(c, ERR_NOMEM, "no memory for a snapshot");
		return true;
	}
	if (p->state == READ_VIEW_LOST) {
		snprintf(text, sizeof text,
			 "the snapshot of database %s is lost; roll back and start again (%s)",
			 p->database, p->why);
		query_fail(c, ERR_CONFLICT, text);
		return true;
	}
	if (p->state == READ_VIEW_PROMOTED)
		return false;
	if ((d->kind != PLAN_READ && d->kind != PLAN_SET) || locks || d->temporary)
		return !c->session.open && promote(c, p);
	run->snapshot_client = p->client;
	if (d->schema == READ_VIEWS_SCHEMA)
		d->schema = 0;
	return false;
}

/* --- table definitions --- */

struct read_view *read_views_for_plan(const struct mysql_conn *c, const char *database)
{
	if (!read_views_active(c) || c->run.plans_newest ||
	    temporaries_any(&c->session.temporaries))
		return NULL;
	struct read_view *p = find(c, database);
	return p && p->state == READ_VIEW_OPEN ? p : NULL;
}

void read_views_take_catalog(struct read_view *p, struct catalog *take_catalog)
{
	catalog_free(p->catalog);
	p->catalog = take_catalog;
	p->catalog->index = READ_VIEWS_SCHEMA;
	/* Cached plans (plans.h) must not match the catalog of another snapshot. */
	randombytes_buf(&p->catalog->namespace, sizeof p->catalog->namespace);
}
