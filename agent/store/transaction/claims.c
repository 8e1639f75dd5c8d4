#include "agent/store/transaction/claims.h"

#include "agent/store/functions/functions.h"
#include "agent/store/namespace/state.h"
#include "agent/store/schema/held.h"
#include "agent/store/sqlite/meter.h"
#include "agent/store/transaction/duplicates.h"
#include "agent/store/transaction/guards.h"
#include "agent/store/transaction/parents.h"
#include "agent/store/transaction/partial.h"
#include "agent/store/transaction/probe.h"
#include "agent/store/transaction/regenerate.h"

/* In SQLite instructions, a few milliseconds. Other writers and COMMIT run a guard again. */
#define GUARD_STEPS_MAX 100000
#define OFFLOAD_FINDERS_MS 50

struct claim {
	struct run *run;
	struct statement *st;
	const struct footprint *footprint;
	struct rd params;
	struct write_set *set;
	enum isolation level;
	bool locking;	   /* its reads lock rows (SQL_LOCK, or SQL_LOCK_NESTED in a write) */
	bool protects;	   /* it locks what it reads, and the absence of other rows */
	bool missed;	   /* uncommitted rows might match one of its finders */
	bool guarded;	   /* it is offloaded, and has guards for all of its finders */
	bool finds_causes; /* it locks the rows that make it fail or skip a row */
	struct duplicates duplicates;
	uint64_t targets_n; /* the rows that lock_targets() found; UINT64_MAX: not known */
	/* Of the finder that is running. */
	bool takes, exclusive;
	uint64_t found_n, found_sum;
	struct lock_request blocked;
	const struct finder *finder;
	struct schema_table *parents[FINDER_TABLES_MAX]; /* its tables that foreign keys refer to */
	struct err *failure;				 /* of a callback; its code is `failed` */
	int failed;
};

static bool is_blocked(const struct claim *k, const struct lock_request *q)
{
	const struct run *run = k->run;
	struct asker who = {run->transaction ? &run->transaction->owner : NULL, run->r->waiter};

	return waits_blocked(&run->ns->transactions.locks, who, q);
}

/* Whether a locking clause applies to the finder's rows. */
static bool is_asked(const struct claim *k, enum finder_role role)
{
	return k->locking && (role == FINDER_SOURCE || k->run->r->sql->flags & SQL_LOCK_NESTED);
}

static bool is_exclusive(const struct claim *k, enum finder_role role)
{
	return role == FINDER_TARGET || (is_asked(k, role) && !(k->run->r->sql->flags & SQL_SHARE));
}

static bool protects_own_tables(const struct claim *k, const struct finder *f)
{
	return f->role == FINDER_TARGET ? k->level == ISOLATION_SERIALIZABLE : k->protects;
}

static bool protects(const struct claim *k, const struct finder *f)
{
	return protects_own_tables(k, f) || (f->has_unlocked_subquery && k->protects);
}

struct children {
	const struct claim *claim;
	bool pending; /* another transaction is adding one */
};

static void look_for_children(void *ctx, uint64_t table, uint64_t name)
{
	struct children *c = ctx;

	c->pending |= is_blocked(
		c->claim, &(struct lock_request){name, table, LOCK_EXCLUSIVE, LOCK_KEY, false});
}

/* Whether another transaction is adding a row that refers to this one. After an error the result is
 * false, so the row is not skipped and lock_parents() reports the error. */
static bool is_getting_children(const struct claim *k, uint64_t table, int64_t rowid)
{
	struct children children = {.claim = k};
	struct parent_row row = {.rowid = rowid};
	struct err ignored;

	if (parents_table(&k->run->ns->schema, table, &row.table, &ignored) == 0 && row.table &&
	    row.table->rowid)
		parents_each_lock(k->run->c, &row, look_for_children, &children, &ignored);
	return children.pending;
}

/* my_unlocked(), for SKIP LOCKED. */
static bool is_unlocked(void *ctx, const char *name, int64_t rowid)
{
	const struct claim *k = ctx;
	struct value key = value_int(rowid);
	struct lock_request q = {.name = relations_hash_value(&key, table_hash(name)),
				 .mode = is_exclusive(k, FINDER_SOURCE) ? LOCK_EXCLUSIVE
									: LOCK_SHARED};

	return !is_blocked(k, &q) &&
	       !(q.mode == LOCK_EXCLUSIVE && is_getting_children(k, table_hash(name), rowid));
}

static void lock_key(void *ctx, uint64_t table, uint64_t name)
{
	write_set_add(ctx, WRITE_SET_LOCKS_KEY, table, name);
}

/* Locks the keys by which foreign keys can refer to the finder's current rows of this table. */
static void lock_parents(struct claim *k, uint64_t table)
{
	const struct finder_keys *keys = &k->finder->keys;
	struct parent_row row = {.finder = k->finder->stmt,
				 .column = sqlite3_column_count(k->finder->stmt)};

	for (uint32_t i = keys->n; i-- > 0 && !k->failed;) {
		row.column -= keys->columns[i];
		row.table = k->parents[i];
		if (row.table && keys->tables[i] == table)
			k->failed =
				parents_each_lock(k->run->c, &row, lock_key, k->set, k->failure);
	}
}

static bool on_row(void *ctx, uint64_t table, uint64_t row)
{
	struct claim *k = ctx;
	struct lock_request q = {row, table, k->exclusive ? LOCK_EXCLUSIVE : LOCK_SHARED, LOCK_ROW,
				 false};

	if (is_blocked(k, &q)) {
		k->blocked = q;
		return false;
	}
	if (k->takes)
		write_set_add(k->set, k->exclusive ? WRITE_SET_LOCKS_ROW : WRITE_SET_SHARES_ROW,
			      table, row);
	lock_parents(k, table);
	k->found_n++;
	k->found_sum += row;
	/* A join can have far more rows than its tables. Beyond the limit, those are locked whole.
	 */
	bool is_enough = k->found_n > WRITE_SET_MAX && k->takes && protects(k, k->finder);
	return !k->set->overflowed && !k->failed && !is_enough;
}

/* `takes`: the rows are to be locked. Otherwise the statement only waits for them. */
static int find(struct claim *k, const struct finder *f, bool takes, struct err *e)
{
	struct run *run = k->run;

	k->takes = takes;
	k->exclusive = is_exclusive(k, f->role);
	k->found_n = k->found_sum = 0;
	k->finder = f;
	k->failure = e;
	k->failed = 0;
	for (uint32_t i = 0; i < f->keys.n; i++) {
		k->parents[i] = NULL;
		if (takes && k->exclusive && f->role != FINDER_TARGET &&
		    parents_table(&run->ns->schema, f->keys.tables[i], &k->parents[i], e))
			return e->code;
	}
	sqlite3_stmt_status(f->stmt, SQLITE_STMTSTATUS_VM_STEP, true);
	int code = footprint_find(run->c, f->stmt, &f->keys, k->params, on_row, k, e);
	if (!code)
		code = k->failed;
	if (!code && k->blocked.mode)
		code = claims_refuse(run->ns, run->transaction, run->r, &k->blocked, e);
	return code;
}

static void add_tables(struct claim *k, enum write_set_kind kind, const uint64_t *tables,
		       uint32_t n)
{
	for (uint32_t i = 0; i < n; i++)
		write_set_table(k->set, kind, tables[i]);
}

static void add_all_tables(struct claim *k, enum write_set_kind kind)
{
	add_tables(k, kind, k->footprint->tables.tables, k->footprint->tables.n);
}

static enum write_set_kind table_lock(const struct claim *k, enum finder_role role)
{
	return is_exclusive(k, role) ? WRITE_SET_LOCKS_TABLE : WRITE_SET_SHARES_TABLE;
}

static bool locks_rows(const struct claim *k, const struct finder *f)
{
	return f->role != FINDER_TARGET && (k->protects || is_asked(k, f->role));
}

static bool has_all_finders(const struct footprint *f)
{
	for (uint32_t i = 0; i < f->finders_n; i++)
		if (!f->finders[i].stmt)
			return false;
	return true;
}

/* Locks a finder's tables, and those of the conditions that only its guard would have covered. */
static void escalate(struct claim *k, const struct finder *f)
{
	add_tables(k, table_lock(k, f->role), f->keys.tables, f->keys.n);
	for (uint32_t i = 0; i < k->footprint->finders_n; i++) {
		const struct finder *other = &k->footprint->finders[i];
		if (!other->stmt && other->role == FINDER_CONDITION)
			add_tables(k, WRITE_SET_SHARES_TABLE, other->keys.tables, other->keys.n);
	}
}

static void protect(struct claim *k, const struct finder *f)
{
	struct transaction *t = k->run->transaction;
	bool cheap =
		sqlite3_stmt_status(f->stmt, SQLITE_STMTSTATUS_VM_STEP, false) < GUARD_STEPS_MAX;

	if (!t || (cheap && guards_add(t, k->footprint, f, k->params, k->found_sum)))
		return;
	/* In a native transaction, a query of one table must lock only its rows, not the table. */
	if (k->level != ISOLATION_NATIVE || k->footprint->tables.n > 1)
		escalate(k, f);
}

static bool others_use(const struct claim *k, const struct finder *f)
{
	const struct locks *l = &k->run->ns->transactions.locks;
	const struct transaction *t = k->run->transaction;

	for (const struct lock *held = NULL; (held = locks_next(l, f->keys.tables[0], held));)
		if (!t || held->owner != &t->owner)
			return true;
	return false;
}

static int claim_rows(struct claim *k, const struct finder *f, struct err *e)
{
	bool needed = protects(k, f) || locks_rows(k, f);

	if (!f->stmt) {
		/* No table lock for INSERT IGNORE: its subqueries look for parent rows, whose keys
		 * it locks anyway. */
		if (needed && (f->role != FINDER_CONDITION || is_asked(k, f->role)) &&
		    !k->footprint->ignores)
			escalate(k, f);
		return 0;
	}
	if (!needed && (f->role != FINDER_TARGET || !others_use(k, f)))
		return 0;
	if (f->unfiltered && protects(k, f) && k->level != ISOLATION_NATIVE) {
		escalate(k, f);
		return 0;
	}
	int code = find(k, f, locks_rows(k, f), e);
	if (code == ERR_SQL && needed) /* the finder failed on a row that the statement may skip */
		escalate(k, f);
	if (code)
		return code == ERR_SQL ? 0 : code;
	if (f->point && k->found_n == f->keys.n && has_all_finders(k->footprint))
		return 0;
	k->missed = true;
	if (protects(k, f))
		protect(k, f);
	return 0;
}

static int find_again(struct claim *k, bool takes, struct err *e)
{
	int code = 0;

	for (uint32_t i = 0; i < k->footprint->finders_n && !code; i++) {
		const struct finder *f = &k->footprint->finders[i];
		if (f->stmt && (f->role == FINDER_TARGET || locks_rows(k, f)))
			code = find(k, f, takes, e);
	}
	return code == ERR_SQL ? 0 : code;
}

static int find_uncommitted(void *ctx, struct err *e)
{
	return find_again(ctx, false, e);
}

/* Adds the table locks that the statement's triggers need. Returns whether there are any. */
static bool add_trigger_locks(struct claim *k)
{
	const struct footprint *f = k->footprint;

	add_tables(k, WRITE_SET_LOCKS_TABLE, f->trigger_locks.tables, f->trigger_locks.n);
	add_tables(k, WRITE_SET_SHARES_TABLE, f->trigger_shares.tables, f->trigger_shares.n);
	return f->trigger_locks.n || f->trigger_shares.n;
}

/* Locks the rows that an UPDATE or DELETE matches, also those that it does not get to change. */
static int lock_targets(struct claim *k, struct err *e)
{
	int code = 0;

	for (uint32_t i = 0; i < k->footprint->finders_n && !code; i++) {
		const struct finder *f = &k->footprint->finders[i];
		if (f->stmt && f->role == FINDER_TARGET && !(code = find(k, f, true, e)))
			k->targets_n = k->found_n;
	}
	return code == ERR_SQL ? 0 : code;
}

static int find_causes(struct claim *k, bool failed, struct err *e)
{
	struct run *run = k->run;
	int code = failed && run->step && k->targets_n == UINT64_MAX ? lock_targets(k, e) : 0;

	if (!code)
		code = duplicates_find(&k->duplicates, failed, k->targets_n, e);
	/* Otherwise the locks are checked when the request ends. */
	if (code || !failed || run->step)
		return code;
	return claims_admit(run->ns, NULL, run->r, k->set, e);
}

static int before(struct claim *k, struct err *e)
{
	const struct footprint *f = k->footprint;
	struct run *run = k->run;
	int code = 0;

	for (uint32_t i = 0; i < f->tables.n && k->locking && !code; i++)
		code = held_check_query(&run->ns->schema, f->tables.tables[i], run->r->sql->client,
					e);
	if (!code && add_trigger_locks(k)) /* first, because the trigger may refuse the row */
		code = claims_admit(run->ns, run->transaction, run->r, k->set, e);
	if (f->opaque && (k->locking || k->protects))
		add_all_tables(k, table_lock(k, FINDER_SOURCE));
	for (uint32_t i = 0; i < f->finders_n && !code; i++)
		code = claim_rows(k, &f->finders[i], e);
	if (!code && k->missed) /* an unapplied record of its transaction may match */
		code = partial_after(run, k->st, 0, false, e);
	if (!code && k->missed && !f->skips_locked)
		code = probe_finders(run, f, k->params, find_uncommitted, k, e);
	return code;
}

/* Whether the rows and keys in the write set are all that a successful statement depends on. */
static bool is_exact(const struct claim *k, bool has_rows)
{
	return k->footprint->simple_insert ||
	       (footprint_is_point(k->footprint) && !k->missed && has_rows);
}

/* A write that is offloaded gets guards if its finders are quick, so that only phantoms make it
 * run again, and not every change of its tables. */
static bool guard_offload(struct claim *k)
{
	const struct footprint *f = k->footprint;
	struct run *run = k->run;
	bool guarded = !run->began && !f->query && !f->opaque && !f->ignores && has_all_finders(f);
	struct meter meter; /* excludes the finders from the request's time limit */
	struct err ignored;

	meter_begin(&meter, run->c);
	connection_limit(run->c, OFFLOAD_FINDERS_MS);
	for (uint32_t i = 0; i < f->finders_n && guarded; i++)
		guarded = find(k, &f->finders[i], f->finders[i].role != FINDER_TARGET, &ignored) ==
				  0 &&
			  guards_add(run->transaction, f, &f->finders[i], k->params, k->found_sum);
	guarded &= meter_end(&meter, 0, &ignored) == 0;
	add_all_tables(k, WRITE_SET_GUARDS);
	return guarded;
}

/* A write that is offloaded cannot see the lock table, so in a transaction it locks whole tables.
 */
static void claim_offload(struct claim *k)
{
	k->guarded = guard_offload(k);
	add_trigger_locks(k);
	if (k->run->step && k->protects && k->footprint->opaque)
		add_all_tables(k, WRITE_SET_SHARES_TABLE);
	for (uint32_t i = 0; i < k->footprint->finders_n && k->run->step; i++)
		if (protects_own_tables(k, &k->footprint->finders[i]))
			escalate(k, &k->footprint->finders[i]);
}

/* `status` is the statement's, with its text in *e, and is returned unless something else fails. */
static int after(struct claim *k, int status, bool has_rows, struct err *e)
{
	const struct footprint *f = k->footprint;
	const struct sql_effects *tally = &k->run->ns->capture.tally;
	bool skipped = footprint_may_have_skipped(f, k->run->descriptor.rows_n, k->run->changed);
	bool writes = k->st->kind == STATEMENT_WRITE, refused = writes && (status || skipped);
	struct err own;

	status = partial_after(k->run, k->st, status, is_exact(k, has_rows), e);
	if ((status && status != ERR_SQL) || (!status && is_exact(k, has_rows)))
		return status;
	int code = footprint_tables(&k->run->ns->schema, k->st, &own);
	if (k->guarded && !k->set->removes_parents)
		add_tables(k, WRITE_SET_READS, f->trigger_tables.tables, f->trigger_tables.n);
	else
		add_all_tables(k, WRITE_SET_READS);
	if (k->level == ISOLATION_SERIALIZABLE && k->run->step) {
		add_tables(k, WRITE_SET_SHARES_TABLE, f->trigger_tables.tables,
			   f->trigger_tables.n);
		if (refused)
			add_all_tables(k, WRITE_SET_SHARES_TABLE);
		else if (f->chooses && (tally->changed || tally->same))
			write_set_table(k->set, WRITE_SET_SHARES_TABLE, table_hash(k->st->inserts));
	}
	if (!code && refused)
		code = probe_write(k->run, k->st, &own);
	if (!code && k->finds_causes)
		code = find_causes(k, status != 0, &own);
	k->run->refused = writes && status;
	/* The query depends on the time, so lock the rows that have come to match meanwhile. */
	if (!code && !status && k->locking && !writes && f->timed)
		code = find_again(k, true, &own);
	if (code)
		*e = own;
	return code ? code : status;
}

int claims_run(struct run *run, struct statement *st, struct rd params, run_step *execute,
	       struct err *e)
{
	struct namespace *ns = run->ns;
	bool writes = st->kind == STATEMENT_WRITE,
	     locking = run->r->sql->flags & (writes ? SQL_LOCK_NESTED : SQL_LOCK);

	if (!ns || (!run->step && !ns->store->offload &&
		    (!ns->transactions.locks.n || !(writes || locking))))
		return execute(run, st, e);
	int code = footprint_of(&ns->schema, st, &run->descriptor, e);
	if (!code)
		code = partial_before(run, st, e);
	if (!code && run->regenerate)
		code = regenerate_admit(run, st, e);
	if (code)
		return code;
	struct claim k = {.run = run,
			  .st = st,
			  .footprint = st->footprint,
			  .params = params,
			  .set = ns->capture.write_set,
			  .level = isolation_of(run->r->sql),
			  .locking = locking,
			  .duplicates = {.run = run,
					 .st = st,
					 .params = params,
					 .set = ns->capture.write_set},
			  .targets_n = UINT64_MAX};
	size_t rows_before = k.set->rows_n;
	k.protects = locking ? k.level != ISOLATION_READ_COMMITTED && !k.footprint->skips_locked
			     : writes && k.level >= ISOLATION_REPEATABLE_READ;
	/* A step at SERIALIZABLE locks whole tables instead. */
	k.finds_causes =
		writes && (run->step ? k.level != ISOLATION_SERIALIZABLE : !ns->store->offload);
	functions_ask_locks(locking ? is_unlocked : NULL, &k);
	if (ns->store->offload)
		claim_offload(&k);
	else if (writes || locking)
		code = before(&k, e);
	if (!code && k.finds_causes && (k.footprint->ignores || k.footprint->trigger_skips_row))
		code = lock_targets(&k, e);
	if (!code) {
		code = k.finds_causes ? duplicates_execute(&k.duplicates, execute, e)
				      : execute(run, st, e);
		code = after(&k, code, k.set->rows_n > rows_before, e);
	}
	functions_ask_locks(NULL, NULL);
	return code;
}
