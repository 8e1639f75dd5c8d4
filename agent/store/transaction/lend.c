#include "agent/store/transaction/lend.h"

#include "agent/store/namespace/state.h"
#include "agent/store/run/reader.h"
#include "common/clock.h"
#include "common/sql_token.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

struct loan {
	struct loan *next;
	uint64_t ns, client, number;
	struct reader_view *view;
	uint64_t defined; /* as the transaction's */
	atomic_uint_fast64_t used_ms;
	/* Guarded by the store's `lending`. */
	bool read;  /* a thread is reading it now */
	bool ended; /* … and the transaction has continued without it */
};

void lend_begin(struct transaction *t)
{
	struct store *s = t->ns->store;
	struct loan *l = calloc(1, sizeof *l);

	if (!l)
		return;
	l->ns = t->ns->id;
	l->client = t->client;
	l->number = t->number;
	l->view = t->view;
	l->defined = t->defined;
	l->read = true;
	t->loan = l;
	pthread_mutex_lock(&s->lending);
	l->next = s->loans;
	s->loans = l;
	pthread_mutex_unlock(&s->lending);
}

struct reader_view *lend_end(struct transaction *t)
{
	struct store *s = t->ns->store;
	struct loan *l = t->loan, **at = &s->loans;
	struct reader_view *view = t->view;

	if (!l)
		return view;
	pthread_mutex_lock(&s->lending);
	while (*at != l)
		at = &(*at)->next;
	*at = l->next;
	l->ended = true;
	if (l->read)
		view = NULL;
	pthread_mutex_unlock(&s->lending);
	if (view)
		free(l);
	t->loan = NULL;
	return view;
}

bool lend_take(struct transaction *t)
{
	struct store *s = t->ns->store;

	if (!t->loan)
		return true;
	pthread_mutex_lock(&s->lending);
	bool free = !t->loan->read;
	t->loan->read = true;
	pthread_mutex_unlock(&s->lending);
	return free;
}

void lend_return(struct transaction *t)
{
	struct store *s = t->ns->store;

	if (!t->loan)
		return;
	pthread_mutex_lock(&s->lending);
	t->loan->read = false;
	pthread_mutex_unlock(&s->lending);
}

uint64_t lend_used_ms(const struct transaction *t)
{
	uint64_t used_ms = t->loan ? atomic_load(&t->loan->used_ms) : 0;

	return used_ms > t->used_ms ? used_ms : t->used_ms;
}

void lend_wait(struct store *s)
{
	pthread_mutex_lock(&s->lending);
	while (s->lent_n)
		pthread_cond_wait(&s->returned, &s->lending);
	pthread_mutex_unlock(&s->lending);
}

/* `lending` must be held. */
static struct loan *find(struct store *s, uint64_t ns, const struct sql_request *q)
{
	struct loan *l = s->loans;

	while (l && (l->client != q->client || l->number != q->transaction || l->ns != ns))
		l = l->next;
	return l && !l->read ? l : NULL;
}

/* SAVEPOINT, RELEASE and ROLLBACK TO need the store's thread, which knows their effect in a
 * transaction that has only read. */
static bool is_savepoint(const struct sql_request *q)
{
	static const char *const words[] = {"SAVEPOINT", "RELEASE", "ROLLBACK", NULL};

	return token_is_any(token_peek(sql_first_statement(q).text, 0), words);
}

bool store_transaction_lends(struct store *s, uint64_t ns, const struct sql_request *q)
{
	if (q->step != SQL_STEP_NEXT || q->mode == SQL_WRITE || q->statements_n == 0 ||
	    (q->flags & SQL_LOCK) || is_savepoint(q))
		return false;
	pthread_mutex_lock(&s->lending);
	bool lends = find(s, ns, q) != NULL;
	pthread_mutex_unlock(&s->lending);
	return lends;
}

static void give_back(struct store *s, struct loan *l)
{
	atomic_store(&l->used_ms, clock_mono_ms());
	pthread_mutex_lock(&s->lending);
	l->read = false;
	bool ended = l->ended;
	pthread_mutex_unlock(&s->lending);
	if (ended) {
		reader_view_free(l->view);
		free(l);
	}
	pthread_mutex_lock(&s->lending);
	if (--s->lent_n == 0)
		pthread_cond_signal(&s->returned);
	pthread_mutex_unlock(&s->lending);
}

bool store_transaction_read(struct store *s, uint64_t ns, struct store_request *r, uint32_t ms_max)
{
	bool writes = false;
	struct err e;

	pthread_mutex_lock(&s->lending);
	struct loan *l = find(s, ns, r->sql);
	if (l) {
		atomic_store(&l->used_ms, clock_mono_ms());
		l->read = true;
		s->lent_n++;
	}
	pthread_mutex_unlock(&s->lending);
	if (!l)
		return false;
	int code = 0;
	r->status = planned_check(r->sql, l->defined, &r->err);
	if (!r->status)
		code = reader_view_execute(l->view, r, ms_max, &writes, &e);
	give_back(s, l);
	/* If the snapshot itself has failed, the store's thread will find that too. */
	return !code && !writes && !(ms_max && r->status == ERR_TIMEOUT);
}
