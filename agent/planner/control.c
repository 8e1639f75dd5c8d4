#include "agent/planner/control.h"

#include "common/mysql/number.h"

static void take_database(struct emit *m, struct slice name)
{
	struct plan *d = m->d;

	if (name.n >= sizeof d->database) {
		emit_fail(m, 1102, "42000", "Incorrect database name '%.64s'",
			  (const char *)name.p);
		return;
	}
	slice_copy(name, d->database, sizeof d->database);
}

void plan_use(struct emit *m, const struct ast *x)
{
	take_database(m, x->text);
}

void plan_begin(struct emit *m, const struct ast *x)
{
	for (const struct ast *o = x->first; o; o = o->next) {
		m->d->read_only |= o->word == W_READ;
		m->d->consistent |= o->word == W_SNAPSHOT;
	}
}

void plan_end(struct emit *m, const struct ast *x)
{
	m->d->kind = x->word == W_COMMIT ? PLAN_COMMIT : PLAN_ROLLBACK;
	m->d->chain = x->flags & AST_F_CHAIN;
	m->d->release = x->flags & AST_F_RELEASE;
}

void plan_kill(struct emit *m, const struct ast *x)
{
	const struct plan_session *s = m->c->session;
	const struct variable *v =
		x->first->kind == AST_VARIABLE ? variables_own(s->variables, x->first->text) : NULL;

	if (x->first->kind == AST_CALL && my_name_eq(x->first->text, slice_str("CONNECTION_ID")))
		m->d->id = s->connection;
	else if (v)
		m->d->id = (uint64_t)number_read_int(buf_slice(&v->text));
	else if (x->first->kind != AST_INTEGER)
		emit_fail(m, 1094, "HY000", "Unknown thread id: %.*s", (int)x->first->n,
			  (const char *)m->sql.p + x->first->at);
	else
		m->d->id = (uint64_t)number_read_int(x->first->text);
	m->d->only_query = x->word == W_QUERY;
}

/* CREATE USER, GRANT and the like are left to drover's own parser. FLUSH has no caches to flush. */
void plan_other(struct emit *m, const struct ast *x)
{
	if (x->word == W_RESET && x->first && x->first->word == W_PERSIST) {
		m->d->kind = PLAN_SESSION;
		m->d->tree = x;
		return;
	}
	if (x->word == W_FLUSH)
		m->d->kind = PLAN_NOTHING;
	else if (x->word == W_CREATE || x->word == W_ALTER || x->word == W_DROP ||
		 x->word == W_GRANT || x->word == W_REVOKE ||
		 (x->word == W_SET && x->first && x->first->word == W_PASSWORD))
		emit_uncovered(m);
	else
		emit_fail(m, 1235, "42000", "This version of drover doesn't yet support '%s'",
			  word_text((enum word)x->word));
}
