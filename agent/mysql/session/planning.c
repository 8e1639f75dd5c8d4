#include "agent/mysql/session/planning.h"

#include "agent/mysql/session/access.h"
#include "agent/mysql/session/answer.h"
#include "agent/mysql/session/plans.h"
#include "agent/mysql/session/prepared.h"
#include "agent/mysql/session/session.h"
#include "common/allowance.h"
#include "common/clock.h"

#include <string.h>
#include <strings.h>

#define HANGUP_CHECK_US 500000
#define NAMES_BYTES_MAX (1u << 20)

/* A session's state while it has moved. */
struct planning {
	struct catalog *catalogs; /* copies */
	struct variables globals, *shared_globals;
	/* Database names, each ended by a NUL, and the position of the last one requested. */
	struct buf names;
	size_t names_at, names_i;
	bool has_names;
};

struct planning_limits {
	struct allowance allowance; /* must be first */
	struct mysql_session *s;
	const struct plan_cache *cache;
	uint64_t began_us, checked_us; /* 0: the clock has not been read yet */
};

/* --- shared state, for a detached thread --- */

const struct catalog *planning_keep(struct mysql_session *s, const struct catalog *c)
{
	struct planning *p = s->planning;

	if (!p || !c)
		return c;
	struct catalog *copy = catalog_copy((struct catalog *)c);
	if (copy) {
		copy->next_copy = p->catalogs;
		p->catalogs = copy;
	}
	return copy;
}

static void free_catalogs(struct planning *p)
{
	for (struct catalog *c = p->catalogs; c; c = p->catalogs) {
		p->catalogs = c->next_copy;
		catalog_free(c);
	}
}

void planning_detach(struct mysql_session *s)
{
	struct planning *p = s->planning;

	if (!p)
		return;
	variables_init(&p->globals);
	p->shared_globals = s->variables.global;
	struct err ignored;
	if (p->shared_globals && variables_copy(&p->globals, p->shared_globals, &ignored) == 0)
		s->variables.global = &p->globals;
	else
		s->variables.global = NULL;
	buf_init(&p->names, NAMES_BYTES_MAX);
	p->has_names = false;
	s->state = SESSION_MOVES; /* others see that it is busy */
	shared_unlock(s->loop);
}

void planning_attach(struct mysql_session *s)
{
	struct planning *p = s->planning;

	if (!p)
		return;
	shared_lock(s->loop);
	s->state = SESSION_IDLE;
	s->variables.global = p->shared_globals;
	variables_done(&p->globals);
	buf_done(&p->names);
}

static const struct catalog *copied_catalog(void *session, const char *database)
{
	struct mysql_session *s = session;
	struct planning *p = s->planning;

	for (const struct catalog *c = p->catalogs; c; c = c->next_copy)
		if (strcasecmp(c->database, database) == 0) {
			s->run.d.schema = c->index;
			return c;
		}
	shared_lock(s->loop);
	const struct catalog *c = planning_keep(s, catalogs_for_plan(s, database));
	shared_unlock(s->loop);
	return c;
}

static const char *copied_database(void *session, size_t i)
{
	struct mysql_session *s = session;
	struct planning *p = s->planning;
	const char *name;

	if (!p->has_names) {
		shared_lock(s->loop);
		for (size_t k = 0; (name = access_database(s, k)); k++)
			buf_append(&p->names, name, strlen(name) + 1);
		shared_unlock(s->loop);
	}
	if (!p->has_names || i < p->names_i)
		p->names_at = p->names_i = 0;
	p->has_names = true;
	for (; p->names_i < i && p->names_at < p->names.len; p->names_i++)
		p->names_at += strlen((const char *)p->names.data + p->names_at) + 1;
	return p->names_at < p->names.len ? (const char *)p->names.data + p->names_at : NULL;
}

/* --- planning --- */

static bool is_slow(struct allowance *a)
{
	struct planning_limits *l = (struct planning_limits *)a;
	uint64_t now_us = clock_mono_us();

	if (!l->began_us)
		l->began_us = now_us;
	return now_us - l->began_us >
	       (plan_cache_tries_again(l->cache) ? PLANNING_REPEATED_US : PLANNING_INLINE_US);
}

static bool is_unwanted(struct allowance *a)
{
	struct planning_limits *l = (struct planning_limits *)a;
	struct mysql_session *s = l->s;
	uint64_t now_us = clock_mono_us();

	if (now_us - l->checked_us > HANGUP_CHECK_US) {
		l->checked_us = now_us;
		shared_lock(s->loop);
		s->client->hung_up(s, true);
		shared_unlock(s->loop);
	}
	return s->lost || atomic_load(&s->stop) ||
	       now_us - l->began_us > (uint64_t)s->shared->conf->statement_ms * 1000;
}

static bool is_long(const struct lexer *at)
{
	struct lexer ahead = *at;
	struct lexeme t;

	if (at->end - at->p <= PLANNING_TEXT_BYTES)
		return false;
	ahead.end = ahead.p + PLANNING_TEXT_BYTES;
	do
		t = lexer_next(&ahead);
	while (lexeme_is_symbol(&t, ";"));
	while (t.kind != LEXEME_END && t.kind != LEXEME_BAD && !lexeme_is_symbol(&t, ";"))
		t = lexer_next(&ahead);
	return t.kind != LEXEME_SYMBOL;
}

static int plan_within(struct planning_limits *l, struct plan_cache *cache,
		       const struct plan_context *c, struct err *e)
{
	struct query_run *run = &l->s->run;
	struct lexer at = run->at;

	l->cache = cache;
	allowance_begin(&l->allowance);
	int rc = plans_next(cache, &run->d, &run->at, c, e);
	allowance_done(&l->allowance);
	if (l->allowance.state == ALLOWANCE_OPEN)
		return rc;
	run->at = at;
	plan_clear(&run->d);
	return l->allowance.state == ALLOWANCE_STOPPED ? ERR_TIMEOUT
						       : allowance_error(&l->allowance, e);
}

static int plan_detached(struct mysql_session *s, const struct plan_context *shared, struct err *e)
{
	struct planning_limits l = {.allowance.should_stop = is_unwanted, .s = s};
	struct plan_session session = *shared->session;
	struct plan_context c = *shared;

	session.status.count(&session.status);
	session.databases = copied_database;
	c.session = &session;
	c.catalog = copied_catalog;
	l.began_us = l.checked_us = clock_mono_us();
	free_catalogs(s->planning); /* they may be outdated */
	planning_detach(s);
	int rc = plan_within(&l, NULL, &c, e);
	planning_attach(s);
	if (l.allowance.state == ALLOWANCE_STOPPED)
		err_set(e, rc,
			"planning the statement took longer than %u ms; split it, or raise "
			"limits.statement_ms",
			s->shared->conf->statement_ms);
	return rc;
}

static void publish_counts(struct shared_loop *l)
{
	atomic_store_explicit(&l->counters.plan_hits, l->plans.hits, memory_order_relaxed);
	atomic_store_explicit(&l->counters.plan_misses, l->plans.misses, memory_order_relaxed);
}

static int plan_anywhere(struct mysql_session *s, struct plan_context *c, struct err *e)
{
	struct planning_limits l = {.allowance.should_stop = is_slow, .s = s};

	if (s->planning)
		return plan_detached(s, c, e);
	if (!is_long(&s->run.at)) {
		int rc = plan_within(&l, &s->loop->plans, c, e);
		publish_counts(s->loop);
		if (l.allowance.state != ALLOWANCE_STOPPED)
			return rc;
	}
	s->state = SESSION_MOVES;
	return PLAN_WAITS;
}

/* A prepared statement keeps its PREPARED_MODES, although @@sql_mode shows the current ones. The
 * key of the plan cache has only those. */
int planning_next(struct mysql_session *s, struct plan_context *c, struct err *e)
{
	const struct mysql_prepared *p = prepared_current(s);
	struct variables *v = &s->variables;
	unsigned differing = p ? (p->modes ^ v->modes) & PREPARED_MODES : 0;

	if (!differing)
		return plan_anywhere(s, c, e);

	struct slice modes_text = v->modes_text;
	bool plan_cache = v->plan_cache;
	struct buf text;

	buf_init(&text, VARIABLE_BYTES_MAX);
	v->modes ^= differing;
	sql_mode_write(v->modes, &text);
	v->modes_text = buf_slice(&text);
	v->plan_cache = false;
	int rc = buf_ok(&text) ? plan_anywhere(s, c, e)
			       : err_set(e, ERR_NOMEM, "no memory for the statement");
	v->modes ^= differing;
	v->modes_text = modes_text;
	v->plan_cache = plan_cache;
	buf_done(&text);
	return rc;
}

void planning_wait(struct mysql_session *s)
{
	if (s->state != SESSION_MOVES)
		catalogs_read(s);
}

bool planning_moves_first(struct mysql_session *s)
{
	if (s->planning || s->procedure || !is_long(&s->run.at))
		return false;
	s->state = SESSION_MOVES;
	return true;
}

bool planning_moves_for(struct mysql_session *s, struct slice text)
{
	if (s->planning || text.n <= PLANNING_TEXT_BYTES)
		return false;
	s->state = SESSION_MOVES;
	return true;
}

void planning_continue(struct mysql_session *s)
{
	struct planning p = {0};

	s->planning = &p;
	s->state = SESSION_IDLE;
	if (!s->lost && !s->run.again)
		answer_begin_again(s);
	if (!s->lost)
		query_go_on(s);
	free_catalogs(&p);
	s->planning = NULL;
}
