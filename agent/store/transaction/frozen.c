#include "agent/store/transaction/frozen_state.h"

#include "agent/store/run/reader.h"
#include "agent/store/sqlite/vfs.h"
#include "agent/store/transaction/attached.h"
#include "common/clock.h"
#include "common/proto/isolation.h"
#include "common/sql_token.h"

#include <stdlib.h>
#include <string.h>

#define SPARE_MS 10000
#define QUICK_ROWS_BYTES 16384

struct frozen_list {
	struct store *store;
	_Atomic uint32_t open_max, idle_ms, total_ms;
	pthread_mutex_t lock;
	pthread_cond_t returned;
	struct frozen *first;	     /* open snapshots and spare connections */
	uint32_t n, open_n, owned_n; /* the owned ones do not count as open */
};

int frozen_list_new(struct frozen_list **ret, struct store *s, struct err *e)
{
	struct frozen_list *l = calloc(1, sizeof *l);

	if (!l)
		return err_set(e, ERR_NOMEM, "no memory for a store");
	l->store = s;
	pthread_mutex_init(&l->lock, NULL);
	pthread_cond_init(&l->returned, NULL);
	frozen_set_limits(l, &s->o);
	*ret = l;
	return 0;
}

void frozen_set_limits(struct frozen_list *l, const struct store_options *o)
{
	atomic_store_explicit(&l->open_max, o->transactions.open_max, memory_order_relaxed);
	atomic_store_explicit(&l->idle_ms, o->transactions.idle_ms, memory_order_relaxed);
	atomic_store_explicit(&l->total_ms, o->transactions.total_ms, memory_order_relaxed);
}

static void thaw(struct frozen *f)
{
	frozen_drop_rows(f);
	if (f->view)
		reader_view_end(f->view);
	if (f->counted)
		namespace_view_ends(f->counted);
	f->counted = NULL;
}

/* The functions from here to take_open() need the list's lock. */
static void discard(struct frozen_list *l, struct frozen *f)
{
	struct frozen **at = &l->first;

	while (*at != f)
		at = &(*at)->next;
	*at = f->next;
	l->n--;
	frozen_close_overlay(f);
	reader_view_free(f->view);
	free(f->dir);
	free(f);
}

/* Ends a snapshot. If a thread is using it, that thread calls this again to release it. */
static void end(struct frozen_list *l, struct frozen *f)
{
	l->open_n -= f->client && !f->owned;
	l->owned_n -= f->owned;
	f->owned = false;
	f->client = 0;
	if (f->busy)
		return;
	thaw(f);
	if (l->n - l->open_n - l->owned_n > FROZEN_SPARE_MAX || store_vfs_crowded())
		discard(l, f);
}

static struct frozen *find(const struct frozen_list *l, uint64_t client)
{
	struct frozen *f = l->first;

	while (f && (f->client != client || f->owned))
		f = f->next;
	return f;
}

static bool is_expired(const struct frozen_list *l, const struct frozen *f, uint64_t now_ms)
{
	return !f->busy && !f->owned && !f->lasting &&
	       (now_ms > f->used_ms + l->idle_ms || now_ms > f->begun_ms + l->total_ms);
}

static struct frozen *obtain_spare(struct frozen_list *l, uint64_t ns, const char *dir)
{
	struct frozen *f = l->first;

	while (f && (f->client || f->busy || f->ns != ns || strcmp(f->dir, dir) != 0))
		f = f->next;
	if (f)
		return f;
	f = calloc(1, sizeof *f);
	if (!f || !(f->dir = strdup(dir))) {
		free(f);
		return NULL;
	}
	f->ns = ns;
	f->next = l->first;
	l->n++;
	return l->first = f;
}

static int take_new(struct frozen_list *l, uint64_t ns, const struct sql_request *q,
		    struct frozen **ret, struct err *e)
{
	struct frozen *f = find(l, q->client);
	char dir[STORE_PATH_MAX];

	if (f && f->number > q->transaction)
		return err_set(e, ERR_CONFLICT, "this client has begun a newer transaction");
	if (f)
		end(l, f);
	if (l->open_n >= l->open_max)
		return err_set(e, ERR_LIMIT,
			       "%u transactions are open on this node, the limit (the setting "
			       "transactions.open)",
			       l->open_n);
	if (l->open_n >= FROZEN_CROWDED_MAX && store_vfs_crowded())
		return err_set(
			e, ERR_LIMIT,
			"%u transactions are open on this node, and the open file limit allows "
			"no more; end idle ones, or raise it (ulimit -n, LimitNOFILE=)",
			l->open_n);
	if (store_dir(l->store, dir, sizeof dir, e) || !(f = obtain_spare(l, ns, dir)))
		return err_set(e, ERR_NOMEM, "no memory for a transaction's snapshot");
	l->open_n++;
	f->client = q->client;
	f->number = q->transaction;
	f->begun_ms = clock_mono_ms();
	*ret = f;
	return 0;
}

static int take_open(struct frozen_list *l, uint64_t ns, const struct sql_request *q,
		     struct frozen **ret, struct err *e)
{
	struct frozen *f = find(l, q->client);

	if (!f || f->number != q->transaction || f->ns != ns || is_expired(l, f, clock_mono_ms()))
		return err_set(
			e, ERR_CONFLICT,
			"the transaction has lost its snapshot: it was idle for %u ms or open "
			"for %u ms, or its database was replaced; start it again",
			l->idle_ms, l->total_ms);
	if (f->busy)
		return err_set(e, ERR_REFUSED, "its last statement is still running");
	*ret = f;
	return 0;
}

static void release(struct frozen_list *l, struct frozen *f, bool lost)
{
	pthread_mutex_lock(&l->lock);
	f->busy = false;
	f->used_ms = clock_mono_ms();
	if (lost || !f->client)
		end(l, f);
	pthread_cond_signal(&l->returned);
	pthread_mutex_unlock(&l->lock);
}

void frozen_list_free(struct frozen_list *l)
{
	if (!l)
		return;
	pthread_mutex_lock(&l->lock);
	while (l->first) {
		if (l->first->busy) {
			pthread_cond_wait(&l->returned, &l->lock);
			continue;
		}
		thaw(l->first);
		discard(l, l->first);
	}
	pthread_mutex_unlock(&l->lock);
	pthread_cond_destroy(&l->returned);
	pthread_mutex_destroy(&l->lock);
	free(l);
}

void frozen_expire(struct frozen_list *l)
{
	uint64_t now_ms = clock_mono_ms();

	pthread_mutex_lock(&l->lock);
	for (struct frozen *f = l->first, *next; f; f = next) {
		next = f->next;
		if (f->client && is_expired(l, f, now_ms))
			end(l, f);
		else if (!f->client && !f->busy && now_ms > f->used_ms + SPARE_MS)
			discard(l, f);
	}
	pthread_mutex_unlock(&l->lock);
}

uint32_t frozen_count(struct frozen_list *l)
{
	uint32_t n = 0;

	pthread_mutex_lock(&l->lock);
	uint64_t now_ms = clock_mono_ms();
	for (const struct frozen *f = l->first; f; f = f->next)
		n += f->client && !f->owned && !is_expired(l, f, now_ms);
	pthread_mutex_unlock(&l->lock);
	return n;
}

bool store_frozen_exists(struct store *s, const struct sql_request *q)
{
	pthread_mutex_lock(&s->frozen->lock);
	const struct frozen *f = find(s->frozen, q->client);
	bool exists = f && f->number == q->transaction;
	pthread_mutex_unlock(&s->frozen->lock);
	return exists;
}

void store_frozen_keep(struct store *s, uint64_t client, uint64_t number, bool ageless)
{
	pthread_mutex_lock(&s->frozen->lock);
	uint64_t now_ms = clock_mono_ms();
	struct frozen *f = find(s->frozen, client);
	if (f && f->number == number && !is_expired(s->frozen, f, now_ms)) {
		if (ageless && f->used_ms > f->begun_ms)
			f->begun_ms += now_ms - f->used_ms;
		f->used_ms = now_ms;
	}
	pthread_mutex_unlock(&s->frozen->lock);
}

void store_frozen_end(struct store *s, uint64_t client, uint64_t number)
{
	pthread_mutex_lock(&s->frozen->lock);
	struct frozen *f = find(s->frozen, client);
	if (f && f->number <= number)
		end(s->frozen, f);
	pthread_mutex_unlock(&s->frozen->lock);
}

bool store_frozen_must_wait(struct store *s, uint64_t id, bool urgent)
{
	struct namespace *ns = state_find(s, id);

	return ns && namespace_view_must_wait(ns, urgent);
}

/* --- steps --- */

static int freeze(struct store *s, struct frozen *f, struct err *e)
{
	char dir[STORE_PATH_MAX];
	int code = f->view ? 0 : reader_view_open(s->reader, f->dir, f->ns, &f->view, e);

	f->index = 0;
	f->counted = state_find(s, f->ns);
	if (f->counted)
		namespace_view_begins_now(f->counted);
	if (!code)
		code = reader_view_locate(f->view, &f->index, &f->frames, e);
	if (code && code != ERR_NOT_FOUND)
		return code;
	uint64_t defined = store_defined(s, f->ns);
	f->defined = defined < f->index ? defined : f->index;
	if (store_dir(s, dir, sizeof dir, e) || strcmp(dir, f->dir) != 0)
		return err_set(e, ERR_CONFLICT,
			       "this node's data has just been replaced; try again");
	return 0;
}

/* An error means that the snapshot is lost. */
static int run_step(struct store *s, struct frozen *f, struct store_request *r, uint32_t ms_max,
		    struct err *e)
{
	struct isolation_context context;
	bool writes;

	if (r->sql->flags & SQL_CONTEXT && isolation_context_get(r->sql, &context)) {
		if (context.records == 0)
			frozen_drop_rows(f);
		r->status = frozen_add_rows(f, s->vfs, context.data, &r->err);
	}
	if (!r->status)
		r->status = planned_check(r->sql, f->defined, &r->err);
	if (r->status || r->sql->statements_n == 0)
		return 0;
	if (!f->view)
		return reader_execute_empty(s->reader, &r, 1, &writes, e);
	if (!f->has_rows)
		return reader_view_execute(f->view, r, ms_max, &writes, e);
	reader_execute_on(s->reader, &f->own, r, ms_max, &writes);
	if (sqlite3_get_autocommit(f->own.db))
		return err_set(e, ERR_CONFLICT,
			       "its snapshot was lost to a disk error or lack of memory");
	return 0;
}

bool store_frozen_read(struct store *s, uint64_t ns, struct store_request *r, uint32_t ms_max,
		       uint64_t *ret_index)
{
	struct frozen_list *l = s->frozen;
	bool first = r->sql->step == SQL_STEP_FIRST;
	struct frozen *f = NULL;
	struct err e;

	*ret_index = 0;
	if (ms_max && r->sql->context.n > QUICK_ROWS_BYTES)
		return false;
	pthread_mutex_lock(&l->lock);
	r->status = (first ? take_new : take_open)(l, ns, r->sql, &f, &r->err);
	if (f) {
		f->busy = true;
		/* A session on another node could vanish without ending it. */
		f->lasting = r->sql->flags & SQL_REPLICATES && !r->sender;
	}
	pthread_mutex_unlock(&l->lock);
	if (!f)
		return true;
	int code = first ? freeze(s, f, &e) : 0;
	if (!code)
		code = run_step(s, f, r, ms_max, &e);
	if (code) {
		r->status = code;
		r->err = e;
		r->results_n = 0;
	}
	*ret_index = f->index;
	release(l, f, code != 0);
	return !ms_max || r->status != ERR_TIMEOUT;
}

static uint64_t read_attached(struct store *s, const struct attached *a, struct frozen *const *all,
			      struct store_request *r)
{
	struct frames *states[SQL_SOURCES_MAX];

	for (unsigned i = 0; i < a->n; i++) {
		if (attached_is_outdated(a, i, all[i]->defined, r))
			return all[i]->defined;
		if (!all[i]->view) {
			r->status = err_because(&r->err, ERR_SQL, REASON_REDEFINED, NULL,
						"a table was redefined after the snapshot");
			return 0;
		}
		states[i] = &all[i]->frames;
	}
	int code = attached_read_frames(s->reader, states, a->n, r, &r->err);
	if (code)
		r->status = code;
	return all[0]->index;
}

uint64_t store_frozen_read_attached(struct store *s, const struct attached *a,
				    struct store_request *r)
{
	struct frozen_list *l = s->frozen;
	struct frozen *all[SQL_SOURCES_MAX] = {0};
	struct sql_request q = *r->sql;
	unsigned n = 0;

	pthread_mutex_lock(&l->lock);
	for (; n < a->n; n++) {
		q.client = a->sources[n].client;
		if ((r->status = take_open(l, a->ns[n], &q, &all[n], &r->err)))
			break;
		all[n]->busy = true;
	}
	pthread_mutex_unlock(&l->lock);
	uint64_t index = r->status ? 0 : read_attached(s, a, all, r);
	while (n > 0)
		release(l, all[--n], false);
	return index;
}

/* --- native transactions --- */

int frozen_own(struct namespace *ns, uint64_t client, uint64_t number, struct frozen **ret,
	       struct err *e)
{
	struct store *s = ns->store;
	struct frozen_list *l = s->frozen;

	pthread_mutex_lock(&l->lock);
	struct frozen *f = obtain_spare(l, ns->id, s->dir);
	if (f) {
		f->busy = f->owned = true;
		f->client = client;
		f->number = number;
		l->owned_n++;
	}
	pthread_mutex_unlock(&l->lock);
	if (!f) {
		namespace_view_ends(ns);
		return err_set(e, ERR_NOMEM, "no memory for a transaction's snapshot");
	}
	f->counted = ns;
	f->defined = ns->defined_flushed;
	int code = f->view ? 0 : reader_view_open(s->reader, f->dir, f->ns, &f->view, e);
	if (!code && !(code = reader_view_begin(f->view, e)))
		*ret = f;
	release(l, f, code != 0);
	return code;
}

void frozen_disown(struct frozen_list *l, struct frozen *f)
{
	pthread_mutex_lock(&l->lock);
	f->used_ms = clock_mono_ms();
	end(l, f);
	pthread_mutex_unlock(&l->lock);
}

uint64_t frozen_used_ms(struct frozen_list *l, const struct frozen *f)
{
	pthread_mutex_lock(&l->lock);
	uint64_t used_ms = f->used_ms;
	pthread_mutex_unlock(&l->lock);
	return used_ms;
}

static struct frozen *find_owned(struct frozen_list *l, uint64_t ns, const struct sql_request *q,
				 bool takes)
{
	pthread_mutex_lock(&l->lock);
	struct frozen *f = l->first;
	while (f && !(f->client == q->client && f->owned && !f->busy &&
		      f->number == q->transaction && f->ns == ns))
		f = f->next;
	if (f && (f->busy = takes))
		f->used_ms = clock_mono_ms();
	pthread_mutex_unlock(&l->lock);
	return f;
}

int frozen_read_owned(struct frozen_list *l, uint64_t ns, struct store_request *r, uint32_t ms_max,
		      bool *ret_writes, struct err *e)
{
	struct frozen *f = find_owned(l, ns, r->sql, true);

	if (!f)
		return err_set(e, ERR_REFUSED, "its last statement is still running");
	r->status = planned_check(r->sql, f->defined, &r->err);
	int code = r->status ? 0 : reader_view_execute(f->view, r, ms_max, ret_writes, e);
	release(l, f, false);
	return code;
}

bool store_transaction_lends(struct store *s, uint64_t ns, const struct sql_request *q)
{
	/* These need the store's thread, which knows their effect in a transaction that has only
	 * read. */
	static const char *const controls[] = {"SAVEPOINT", "RELEASE", "ROLLBACK", NULL};

	return q->step == SQL_STEP_NEXT && q->mode != SQL_WRITE && q->statements_n &&
	       !(q->flags & SQL_LOCK) && isolation_of(q) == ISOLATION_NATIVE &&
	       !token_is_any(token_peek(sql_first_statement(q).text, 0), controls) &&
	       find_owned(s->frozen, ns, q, false);
}

bool store_transaction_read(struct store *s, uint64_t ns, struct store_request *r, uint32_t ms_max)
{
	bool writes = false;
	struct err e;

	/* If the snapshot itself has failed, the store's thread will find that too. */
	return !frozen_read_owned(s->frozen, ns, r, ms_max, &writes, &e) && !writes &&
	       !(ms_max && r->status == ERR_TIMEOUT);
}
