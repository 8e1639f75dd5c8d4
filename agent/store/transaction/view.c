#include "agent/store/transaction/view.h"

#include "agent/store/namespace/state.h"
#include "agent/store/run/reader.h"
#include "agent/store/transaction/frozen.h"
#include "common/mark.h"

void view_run_here(struct namespace *ns, struct store_request *r, uint32_t ms_max, bool *ret_writes)
{
	reader_execute_on(ns->store->reader, &ns->connection, r, ms_max, ret_writes);
}

int view_recover(struct namespace *ns, struct err *e)
{
	if (!ns->in_transaction || !sqlite3_get_autocommit(ns->connection.db))
		return 0;
	int code = namespace_replay(ns, slice_of(NULL, 0), e);
	if (!code)
		code = schema_load(&ns->schema, e);
	ns->broken |= code != 0;
	return code;
}

/* Call when the namespace has counted it among its views. */
static int open_snapshot(struct transaction *t, struct err *e)
{
	struct namespace *ns = t->ns;
	struct transactions *x = &ns->transactions;
	int code = frozen_own(ns, t->client, t->number, &t->view, e);

	if (code)
		return code;
	if (x->put_off == t)
		x->put_off = NULL;
	t->since = ns->flushed;
	t->dated = true;
	return 0;
}

static int take_snapshot(struct transaction *t, struct err *e)
{
	struct namespace *ns = t->ns;
	int code = 0;

	if (ns->transactions.flushed < t->begun) {
		if (ns->speculative)
			return err_set(e, ERR_BUSY, "entries that it must see are still pending");
		code = namespace_flush(ns, e);
	}
	if (code)
		return code;
	t->awaits_checkpoint = !namespace_view_begins(ns);
	if (t->awaits_checkpoint)
		return err_set(e, ERR_LOCKED, "a checkpoint is waiting for read transactions");
	return open_snapshot(t, e);
}

/* Whether to read on the writer and postpone the snapshot. That pays only if a snapshot would need
 * a flush; otherwise it is cheap, and other threads can read it. */
static bool may_put_off(const struct transaction *t)
{
	const struct transactions *x = &t->ns->transactions;

	return x->open_n == 1 && !t->ns->speculative && x->flushed < t->begun;
}

/* Queries that fail here are repeated on a snapshot, which knows the limits of readers. */
static int read_on_writer(struct transaction *t, struct store_request *r, bool *ret_writes,
			  bool *ret_done, struct err *e)
{
	struct namespace *ns = t->ns;

	ns->transactions.put_off = t;
	t->begun = ns->transactions.version;
	t->since = ns->transactions.history.newest;
	t->dated = true;
	r->status = planned_check(r->sql, ns->defined, &r->err);
	*ret_done = true;
	if (r->status)
		return 0;
	view_run_here(ns, r, VIEW_QUERY_MS, ret_writes);
	*ret_done = r->status == 0;
	return view_recover(ns, e);
}

int view_read(struct transaction *t, struct store_request *r, bool *ret_writes, struct err *e)
{
	bool done = false;
	int code = 0;

	if (!t->view && may_put_off(t))
		code = read_on_writer(t, r, ret_writes, &done, e);
	if (code || done)
		return code;
	if (!t->view)
		code = take_snapshot(t, e);
	return code ? code
		    : frozen_read_owned(t->ns->store->frozen, t->ns->id, r, VIEW_QUERY_MS,
					ret_writes, e);
}

static bool all_belong_to(const struct transaction *t, struct store_request *const *requests,
			  size_t n)
{
	for (size_t i = 0; i < n; i++)
		if (requests[i]->sql->step == SQL_STEP_NONE ||
		    requests[i]->sql->client != t->client)
			return false;
	return n > 0;
}

int view_secure(struct namespace *ns, struct store_request *const *requests, size_t n,
		struct err *e)
{
	struct transaction *t = ns->transactions.put_off;
	struct err why;

	if (!t || all_belong_to(t, requests, n))
		return 0;
	MARK(snapshot_taken_when_another_comes);
	int code = namespace_flush(ns, e);
	if (code)
		return code;
	namespace_view_begins_soon(ns);
	if (open_snapshot(t, &why))
		transact_end(t, false, "no memory or file descriptor to keep its read snapshot");
	return 0;
}

void view_end(struct transaction *t)
{
	struct transactions *x = &t->ns->transactions;

	if (x->put_off == t)
		x->put_off = NULL;
	if (t->view)
		frozen_disown(t->ns->store->frozen, t->view);
	t->view = NULL;
}
