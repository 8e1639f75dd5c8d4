#include "agent/store/transaction/guards.h"

#include "agent/store/transaction/claims.h"

#include <stdlib.h>

#define QUERY_BYTES_MAX 65536
#define WRITER_ITEMS_MAX 1024
#define WRITER_GUARDS_MAX 64

/* Transactions with guards on a table share a lock of this name, so that writers can find them. */
static uint64_t guarded(uint64_t table)
{
	return table + 3;
}

static void guard_done(struct guard *g)
{
	buf_done(&g->query);
	free(g->tables.tables);
}

bool guards_add(struct transaction *t, const struct footprint *of, const struct finder *f,
		struct rd params, uint64_t sum)
{
	struct guard *more = t->guards_n < GUARDS_MAX
				     ? realloc(t->guards, (t->guards_n + 1) * sizeof *more)
				     : NULL;

	if (!more)
		return false;
	t->guards = more;
	struct guard *g = &more[t->guards_n];
	*g = (struct guard){.keys = f->keys,
			    .sum = sum,
			    .stamp = t->ns->transactions.history.newest,
			    .records = t->ns->capture.records,
			    .timed = of->timed};
	buf_init(&g->query, QUERY_BYTES_MAX);
	buf_put_text(&g->query, sqlite3_sql(f->stmt));
	g->text_n = g->query.len;
	if (params.p)
		buf_append(&g->query, params.p, rd_left(&params));
	bool ok = buf_ok(&g->query);
	for (uint32_t i = 0; i < of->tables.n; i++)
		ok &= footprint_list_add(&g->tables, of->tables.tables[i]);
	if (ok)
		t->guards_n++;
	else
		guard_done(g);
	return ok;
}

void guards_cut(struct transaction *t, uint32_t keep)
{
	while (t->guards_n > keep)
		guard_done(&t->guards[--t->guards_n]);
	if (keep == 0) {
		free(t->guards);
		t->guards = NULL;
	}
}

/* One lock stands for all guards of a transaction. */
static struct lock_request predicates_of(const struct transaction *t, uint64_t table,
					 enum lock_mode mode)
{
	struct value number = value_int((int64_t)t->number);

	return (struct lock_request){relations_hash_value(&number, t->client), table, mode,
				     LOCK_PREDICATE, false};
}

int guards_lock(struct transaction *t, uint32_t first, struct err *e)
{
	struct locks *l = &t->ns->transactions.locks;
	int code = 0;

	for (; first < t->guards_n; first++) {
		const struct guard *g = &t->guards[first];
		for (uint32_t k = 0; k < g->keys.n; k++) {
			uint64_t table = g->keys.tables[k];
			const struct lock_request locks[] = {
				predicates_of(t, table, LOCK_EXCLUSIVE),
				{guarded(table), table, LOCK_INTENT_SHARED, LOCK_PREDICATE, false},
				{table, table, LOCK_INTENT_SHARED, LOCK_TABLE, false},
			};
			for (size_t i = 0; i < sizeof locks / sizeof *locks && !code; i++)
				if (locks[i].object != LOCK_TABLE ||
				    locks_available(l, &locks[i], &t->owner))
					code = locks_take_one(l, &locks[i], &t->owner,
							      (struct lock_moment){0}, e);
		}
	}
	return code;
}

static int run_guard(struct connection *c, const struct guard *g, footprint_found *found, void *ctx,
		     struct err *e)
{
	struct slice params = slice_of(g->query.data + g->text_n, g->query.len - g->text_n);
	struct statement_script script;
	struct statement *st = NULL;
	bool before = c->internal;
	int32_t offset;

	statement_script_init(&script, slice_of(g->query.data, g->text_n));
	script.verbatim = true;
	c->internal = false;
	connection_limit(c, 0);
	connection_start_clock(c);
	int code = statement_next(c, &script, &st, &offset, e);
	if (!code)
		code = footprint_find(c, st->stmt, &g->keys, rd_of(params), found, ctx, e);
	c->internal = before;
	statement_release(st);
	statement_script_done(&script);
	return code;
}

/* --- for writers --- */

struct writer {
	struct run *run;
	const struct write_set *set;
	unsigned guards_n;
	bool phantom;
};

static bool look_for_own(void *ctx, uint64_t table, uint64_t row)
{
	struct writer *w = ctx;

	(void)table;
	for (size_t i = 0; i < w->set->n; i++)
		w->phantom |=
			w->set->items[i].name == row && w->set->items[i].kind <= WRITE_SET_NEW_ROW;
	return !w->phantom;
}

static int pass_guards(struct writer *w, const struct transaction *other, uint64_t table,
		       struct err *e)
{
	struct run *run = w->run;

	for (uint32_t i = other->guards_n; i-- > 0 && !w->phantom;) {
		const struct guard *g = &other->guards[i];
		if (!footprint_lists(&g->tables, table) || ++w->guards_n > WRITER_GUARDS_MAX)
			continue;
		int code = run_guard(run->c, g, look_for_own, w, e);
		if (code && code != ERR_SQL)
			return code;
	}
	struct lock_request wanted = predicates_of(other, table, LOCK_SHARED);
	return w->phantom ? claims_refuse(run->ns, run->transaction, run->r, &wanted, e) : 0;
}

bool guards_concern(const struct run *run)
{
	const struct write_set *set = run->ns->capture.write_set;

	for (size_t i = 0; i < set->n; i++)
		if (set->items[i].kind == WRITE_SET_NEW_ROW &&
		    locks_next(&run->ns->transactions.locks, guarded(set->items[i].table), NULL))
			return true;
	return false;
}

int guards_admit(struct run *run, struct err *e)
{
	const struct locks *l = &run->ns->transactions.locks;
	struct writer w = {.run = run, .set = run->ns->capture.write_set};
	uint64_t table = 0;
	int code = 0;

	if (l->n == 0 || w.set->n > WRITER_ITEMS_MAX)
		return 0;
	for (size_t i = 0; i < w.set->n && !code; i++) {
		if (w.set->items[i].kind > WRITE_SET_NEW_ROW || w.set->items[i].table == table)
			continue;
		table = w.set->items[i].table;
		for (const struct lock *k = NULL; !code && (k = locks_next(l, guarded(table), k));)
			if ((struct transaction *)k->owner != run->transaction)
				code = pass_guards(&w, (struct transaction *)k->owner, table, e);
	}
	return code;
}

/* --- at COMMIT --- */

bool guards_is_due(const struct transaction *t, const struct guard *g)
{
	for (uint32_t i = 0; i < g->tables.n; i++)
		if (history_table_changed(&t->ns->transactions.history, g->tables.tables[i],
					  g->stamp))
			return true;
	return false;
}

struct recount {
	const struct transaction *t;
	uint64_t stamp, sum;
	bool changed; /* another transaction has written one of the rows since */
};

static bool count_row(void *ctx, uint64_t table, uint64_t row)
{
	struct recount *r = ctx;

	r->sum += row;
	r->changed |= history_of_row(&r->t->ns->transactions.history, table, row, r->stamp) !=
		      HISTORY_UNCHANGED;
	return true;
}

/* Rows may enter and leave the result with time, or with a rollback; those are no phantoms. */
int guards_check(struct transaction *t, const struct guard *g, struct err *e)
{
	struct recount r = {.t = t, .stamp = g->stamp};
	bool strict = t->level == ISOLATION_SERIALIZABLE;
	int code = run_guard(&t->ns->connection, g, count_row, &r, e);
	bool phantom = g->undone ? strict || r.changed
				 : r.sum != g->sum && (strict || !g->timed || r.changed);

	if (code == ERR_SQL || code == ERR_TIMEOUT || (!code && phantom))
		return err_set(e, ERR_CONFLICT,
			       "a concurrent commit has added rows to a range that it had locked");
	return code;
}
