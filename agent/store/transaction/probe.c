#include "agent/store/transaction/probe.h"

#include "agent/store/functions/warned.h"
#include "agent/store/transaction/claims.h"
#include "agent/store/transaction/partial.h"

#define OTHERS_MAX 64

struct others {
	struct transaction *list[OTHERS_MAX];
	size_t n;
	uint64_t records, tables;
};

static bool may_match(const struct transaction *t, const struct finder *f, struct rd params)
{
	for (uint32_t i = 0; i < f->equalities_n; i++) {
		struct rd next = params;
		struct value v = value_null();
		for (int k = 0; k < f->equalities[i].param; k++)
			v = value_get(&next);
		if (!sketch_may_have(&t->sketch, f->keys.tables[0], f->equalities[i].column, &v))
			return false;
	}
	return true;
}

/* Adds the transactions that have written the table; with a finder, only if it may find their rows.
 */
static void add_writers(struct others *o, const struct run *run, uint64_t table,
			const struct finder *f, struct rd params)
{
	const struct locks *l = &run->ns->transactions.locks;

	o->tables |= table_bit(table);
	for (const struct lock *k = NULL; (k = locks_next(l, table, k));) {
		struct transaction *t = (struct transaction *)k->owner;
		size_t at = 0;
		while (at < o->n && o->list[at] != t)
			at++;
		if (!k->written || t == run->transaction || k->owner == l->everything || t->parts ||
		    at < o->n || o->n == OTHERS_MAX || o->records + t->rows > PROBE_RECORDS_MAX ||
		    (f && !may_match(t, f, params)))
			continue;
		o->list[o->n++] = t;
		o->records += t->rows;
	}
}

static int with_rows(struct run *run, const struct others *o, probe_look *look, void *ctx,
		     struct err *e)
{
	struct namespace *ns = run->ns;
	struct err undoing;

	if (o->n == 0 || run->r->sql->mode == SQL_READ)
		return 0;
	int64_t last_rowid = sqlite3_last_insert_rowid(run->c->db);
	int code = run_open_savepoint(run, e);
	if (!code)
		code = run_flush_virtual(run, e);
	if (!code)
		code = namespace_run(ns, SQL_PROBE, e);
	if (code)
		return code;
	/* Records that conflict with the request's earlier changes make it wait anyway. */
	for (size_t i = 0; i < o->n && (!code || code == ERR_CONFLICT); i++)
		code = transact_apply(o->list[i], ~partial_with_parents(o->list[i], o->tables),
				      CAPTURE_OFF, e);
	if (!code || code == ERR_CONFLICT)
		code = look(ctx, e);
	int lost = namespace_undo(ns, SQL_PROBE_ROLLBACK_TO, SQL_PROBE_RELEASE, false, &undoing);
	sqlite3_set_last_insert_rowid(run->c->db, last_rowid);
	if (lost && !code)
		*e = undoing;
	return code ? code : lost;
}

int probe_finders(struct run *run, const struct footprint *f, struct rd params, probe_look *look,
		  void *ctx, struct err *e)
{
	struct others o = {.n = 0};

	for (uint32_t i = 0; i < f->finders_n; i++)
		for (uint32_t k = 0; k < f->finders[i].keys.n; k++)
			add_writers(&o, run, f->finders[i].keys.tables[k], &f->finders[i], params);
	return with_rows(run, &o, look, ctx, e);
}

struct retry {
	struct run *run;
	struct statement *st;
};

static int write_again(void *ctx, struct err *e)
{
	const struct retry *r = ctx;
	struct capture *k = &r->run->ns->capture;
	struct write_set *own = k->write_set, set = {0};

	k->write_set = &set;
	warned_mute(true);
	int code = run_step_all(r->run, r->st->stmt, CAPTURE_NAMES, e);
	warned_mute(false);
	k->write_set = own;
	if (!code || code == ERR_SQL)
		code = claims_admit(r->run->ns, r->run->transaction, r->run->r, &set, e);
	write_set_done(&set);
	return code;
}

int probe_write(struct run *run, struct statement *st, struct err *e)
{
	struct others o = {.n = 0};

	for (uint32_t i = 0; i < st->footprint->tables.n; i++)
		add_writers(&o, run, st->footprint->tables.tables[i], NULL, (struct rd){0});
	sqlite3_reset(st->stmt);
	return with_rows(run, &o, write_again, &(struct retry){run, st}, e);
}
