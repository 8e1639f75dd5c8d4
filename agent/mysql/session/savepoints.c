/* SAVEPOINT, ROLLBACK TO, RELEASE. In MySQL a savepoint takes the place of an older one of its
 * name; in SQLite both stay. So each gets a name of its own. Those that are set while there are
 * only snapshots have the id 0 (read_views.h). */
#include "agent/mysql/wire/conn.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct savepoint {
	struct savepoint *below;
	uint64_t id, transaction;
	size_t name_n;
	uint8_t name[];
};

/* Frees those above `keep`. */
static void forget(struct mysql_session *s, const struct savepoint *keep)
{
	while (s->savepoints != keep) {
		struct savepoint *top = s->savepoints;
		s->savepoints = top->below;
		free(top);
	}
}

void savepoints_done(struct mysql_session *s)
{
	forget(s, NULL);
}

static struct savepoint **find(struct mysql_session *s, struct slice name)
{
	struct savepoint **at = &s->savepoints;

	while (*at && !my_name_eq(slice_of((*at)->name, (*at)->name_n), name))
		at = &(*at)->below;
	return at;
}

static void ask(struct mysql_conn *c, const char *verb, uint64_t id)
{
	const struct ast *x = c->run.d.tree;
	char sql[64];

	snprintf(sql, sizeof sql, "%s s%" PRIu64, verb, id);
	session_replace(c, sql);
	c->run.d.kind = PLAN_SAVEPOINT;
	c->run.d.tree = x;
	query_run_sql(c);
}

static void succeed_locally(struct mysql_conn *c)
{
	savepoint_done(c);
	query_succeed(c, 0, 0);
}

void savepoint_run(struct mysql_conn *c, const struct ast *x)
{
	struct mysql_session *s = &c->session;
	bool local = read_views_active(c) && !s->open;

	/* An earlier transaction's are gone. */
	if ((!s->open && !local) ||
	    (s->savepoints && s->savepoints->transaction != s->identity.transaction))
		forget(s, NULL);
	if (x->word == W_SAVEPOINT) {
		if (local)
			succeed_locally(c);
		else if (s->in_transaction || !s->variables.autocommit)
			ask(c, "SAVEPOINT", ++s->savepoint_ids);
		else
			query_succeed(c, 0, 0);
		return;
	}
	const struct savepoint *p = *find(s, x->text);
	if (!p)
		query_refuse(c, 1305, "42000", "SAVEPOINT %.*s does not exist",
			     (int)(x->text.n < 256 ? x->text.n : 256), (const char *)x->text.p);
	else if (local || (p->id == 0 && x->word == W_RELEASE))
		succeed_locally(c);
	else
		ask(c, x->word == W_RELEASE ? "RELEASE" : "ROLLBACK TO", p->id);
}

void savepoint_done(struct mysql_conn *c)
{
	struct mysql_session *s = &c->session;
	const struct ast *x = c->run.d.tree;
	struct savepoint **at = find(s, x->text), *old = *at;

	if (x->word == W_SAVEPOINT) {
		struct savepoint *p = malloc(sizeof *p + x->text.n);
		if (old) {
			*at = old->below;
			free(old);
		}
		if (!p)
			return; /* ROLLBACK TO then says that there is none */
		p->below = s->savepoints;
		p->id = s->open ? s->savepoint_ids : 0;
		p->transaction = s->identity.transaction;
		p->name_n = x->text.n;
		memcpy(p->name, x->text.p, x->text.n);
		s->savepoints = p;
	} else if (old) {
		forget(s, x->word == W_RELEASE ? old->below : old);
	}
}
