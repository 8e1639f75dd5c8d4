#include "agent/store/store.h"

#include "agent/store/base/disk_budget.h"
#include "agent/store/execute.h"
#include "agent/store/namespace/state.h"
#include "agent/store/online/compact.h"
#include "agent/store/online/request.h"
#include "agent/store/rows/large_write.h"
#include "agent/store/run/reader.h"
#include "agent/store/sqlite/reseal.h"
#include "agent/store/transaction/audit.h"
#include "agent/store/transaction/frozen.h"
#include "agent/store/transaction/ranges.h"
#include "agent/store/transaction/transact.h"
#include "common/array.h"
#include "common/clock.h"
#include "common/invariant.h"
#include "common/mark.h"
#include "common/proto/record.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define PAGE_BYTES 4096
#define SPARED_ROWS 1000

static void set_default(uint32_t *option, uint32_t value)
{
	if (!*option)
		*option = value;
}

static int copy_options(struct store *s, const struct store_options *o, struct err *e)
{
	s->o = *o;
	s->node = o->node;
	s->compact_bytes = o->compact_bytes;
	s->disk = o->disk ? o->disk : disk_real();
	s->dir = strdup(o->dir);
	s->vfs = o->vfs ? strdup(o->vfs) : NULL;
	s->first_schema = o->first_schema ? strdup(o->first_schema) : NULL;
	if (!s->dir || (o->vfs && !s->vfs) || (o->first_schema && !s->first_schema))
		return err_set(e, ERR_NOMEM, "no memory for a store");
	if (strlen(s->dir) > STORE_PATH_MAX - 64)
		return err_set(e, ERR_LIMIT, "the directory name is too long");
	if (!s->o.sessions_max)
		s->o.sessions_max = 10000;
	if (!s->o.rows_max)
		s->o.rows_max = UINT32_MAX;
	if (!s->o.entry_bytes_max)
		s->o.entry_bytes_max = SQL_ANSWER_BYTES_MAX;
	set_default(&s->o.transactions.open_max, 1000);
	set_default(&s->o.transactions.idle_ms, 60000);
	set_default(&s->o.transactions.total_ms, 600000);
	set_default(&s->o.transactions.rows_max, 1000000);
	if (!s->o.transactions.bytes_max)
		s->o.transactions.bytes_max = 256u << 20;
	return 0;
}

/* It is small, so a file of an earlier release gets checksums at once, if there is space. */
static int reseal_group_meta(struct store *s, struct err *e)
{
	char path[STORE_PATH_MAX];

	snprintf(path, sizeof path, "%s/group.db", s->dir);
	if (s->o.checksums)
		return 0;
	int code = reseal_with_space(path, s->disk, s->vfs, e);
	return code == ERR_DISK_FULL ? reseal_file(path, s->disk, s->vfs, e) : code;
}

int store_open(struct store **ret_store, const struct store_options *o, struct err *e)
{
	struct store *s = calloc(1, sizeof *s);
	struct err local = {0};
	int code;

	e = e ? e : &local;
	if (!s)
		return err_set(e, ERR_NOMEM, "no memory for a store");
	code = copy_options(s, o, e);
	if (!code)
		code = reseal_group_meta(s, e);
	if (!code)
		code = group_meta_open(&s->meta, s->dir, s->vfs, o->group, &s->durable, e);
	if (code) {
		free(s->dir);
		free(s->vfs);
		free(s->first_schema);
		free(s);
		return code;
	}
	state_init_locks(s);
	s->applied = s->durable;
	code = reader_new_for(&s->reader, &s->o, e);
	if (!code)
		code = frozen_list_new(&s->frozen, s, e);
	if (!code)
		code = state_scan(s, e);
	if (!code && s->first_schema) {
		struct namespace *ns;
		code = state_obtain(s, o->first_schema_ns, &ns, e);
		if (!code)
			code = state_open(s, ns, e);
	}
	if (code) {
		store_free(s);
		return code;
	}
	*ret_store = s;
	return 0;
}

void store_free(struct store *s)
{
	if (!s)
		return;
	assert(!s->snapshots);
	for (size_t i = 0; i < s->namespaces_n; i++)
		transact_end_all(s->namespaces[i], "its namespace was closed");
	frozen_list_free(s->frozen);
	for (size_t i = 0; i < s->namespaces_n; i++) {
		namespace_done(s->namespaces[i]);
		free(s->namespaces[i]);
	}
	large_write_free(s->large);
	transact_forget(s);
	reader_free(s->reader);
	journal_clear(&s->journal, 0);
	group_meta_close(&s->meta);
	state_done_locks(s);
	free(s->namespaces);
	free(s->speculative);
	free(s->dir);
	free(s->vfs);
	free(s->first_schema);
	free(s);
}

int store_held(struct store *s, uint64_t *ret_index, struct err *e)
{
	uint64_t held = store_durable(s);

	for (size_t i = 0; i < s->namespaces_n; i++) {
		struct namespace *ns = s->namespaces[i];
		int code = ns->has_file ? state_open(s, ns, e) : 0;
		if (code && !ns->copy.stopped)
			return code;
		if (ns->applied > held)
			held = ns->applied;
	}
	*ret_index = held;
	return 0;
}

uint64_t store_replay_from(struct store *s)
{
	return store_durable(s) + 1;
}

static void set_applied(struct store *s, uint64_t index)
{
	pthread_mutex_lock(&s->lock);
	if (index > s->applied)
		s->applied = index;
	pthread_mutex_unlock(&s->lock);
}

static void count_pages(struct namespace *ns, uint64_t rows, size_t bytes)
{
	ns->pages += rows + bytes / PAGE_BYTES;
}

void store_set_format(struct store *s, struct store_format format)
{
	const struct disk_budget *b = s->o.budget;

	s->o.format = format;
	s->o.format.old_values &=
		format.optional_items && (!b || !b->measured || b->growth == GROWTH_ALLOWED);
}

void store_set_merges(struct store *s, bool merges, bool format_2)
{
	s->merges = merges;
	s->o.merge_format_2 = format_2;
}

static void change_format(struct store *s, struct namespace *ns)
{
	capture_set_whole(&ns->capture, s->o.format.whole_rows);
	for (struct transaction *t = s->transactions; t; t = t->next)
		t->other_format |= t->ns == ns && (t->offload || transact_bytes(t) > 0);
}

int store_execute(struct store *s, uint64_t id, struct store_request *const *requests, size_t n,
		  uint64_t now_us, struct buf *payload, struct err *e)
{
	struct namespace *ns;
	struct err local = {0};
	size_t start = payload->len;
	int code;

	e = e ? e : &local;
	bool unproposed = s->unproposed != NULL;
	INVARIANT(!s->unfinished);
	for (size_t i = 0; i < n; i++)
		requests[i]->awaits = AWAITS_NOTHING;
	if (group_meta_is_dropped(&s->meta, id))
		return err_set(e, ERR_NOT_FOUND, "namespace %llu was dropped",
			       (unsigned long long)id);
	code = state_obtain(s, id, &ns, e);
	if (!code && ns->broken)
		code = err_set(e, ERR_IO, "namespace %llu must be rewound first",
			       (unsigned long long)id);
	if (!code)
		code = state_open(s, ns, e);
	if (!code && ns->capture.whole != s->o.format.whole_rows)
		change_format(s, ns);
	if (!code) {
		ns->capture.optional_items = s->o.format.optional_items;
		code = execute_batch(ns, requests, n, now_us, payload, e);
	}
	if (code)
		store_note_error(s, id, e);
	if (!code && payload->len > start && ns->defined == NAMESPACE_UNPROPOSED &&
	    (code = journal_prepare(ns, e))) {
		ns->broken = true;
		buf_cut(payload, start);
	}
	if (!code && payload->len > start) {
		assert(!unproposed);
		s->unproposed = ns;
		ns->speculative++;
		count_pages(ns, ns->capture.records, payload->len - start);
		if (!ns->since_us)
			ns->since_us = clock_mono_us();
	}
	if (!code)
		audit_batch(ns, requests, n, payload->len > start);
	return code;
}

static void forget_parts(struct store *s)
{
	large_write_free(s->large);
	s->large = NULL;
}

uint32_t store_parts(struct store *s)
{
	return large_write_count(s->large);
}

void store_parts_begin(struct store *s, uint64_t first)
{
	state_dirty(s, s->unproposed, first);
}

int store_part(struct store *s, uint32_t number, uint64_t first, struct buf *payload, struct err *e)
{
	size_t start = payload->len;
	int code = large_write_put(s->large, number, first, payload, e);

	if (code)
		return code;
	online_note(s->unproposed, slice_of(payload->data + start, payload->len - start));
	return 0;
}

bool store_is_unfinished(struct store *s)
{
	return s->unfinished != NULL;
}

void store_proposed(struct store *s, uint64_t index, uint64_t term)
{
	struct namespace *ns = s->unproposed;

	assert(ns);
	assert(s->speculative_n == 0 || s->speculative[s->speculative_n - 1].index < index);
	assert(index > ns->applied);
	s->unproposed = NULL;
	forget_parts(s);
	/* A few bytes per uncommitted entry; without them the store cannot continue. */
	if (!ARRAY_GROW(s->speculative, s->speculative_n))
		abort();
	s->speculative[s->speculative_n++] = (struct speculative){.ns = ns, .index = index};
	if (ns->defined == NAMESPACE_UNPROPOSED) {
		ns->defined = index;
		s->speculative[s->speculative_n - 1].defines = true;
		journal_add(ns, index);
	}
	ns->applied = ns->transactions.history_index = index;
	ns->term = term;
	dedup_proposed(&ns->dedup, index);
	state_dirty(s, ns, index);
}

void store_committed(struct store *s, uint64_t index)
{
	size_t n = 0;

	for (; n < s->speculative_n && s->speculative[n].index <= index; n++) {
		const struct speculative *p = &s->speculative[n];
		INVARIANT(p->ns->speculative > 0 && p->index <= p->ns->applied);
		p->ns->speculative--;
		p->ns->transactions.history.committed = p->index;
		if (p->defines)
			state_defined(s, p->ns, p->index);
	}
	if (n) {
		memmove(s->speculative, s->speculative + n,
			(s->speculative_n - n) * sizeof *s->speculative);
		s->speculative_n -= n;
	}
	set_applied(s, index);
}

/* Rolls a namespace back to its last commit; the store's applied index steps back with it. */
static void lose(struct store *s, struct namespace *ns)
{
	ranges_rewind(ns);
	namespace_rollback(ns);
	ns->speculative = 0;
	audit_transactions(ns);
	pthread_mutex_lock(&s->lock);
	journal_clear(&s->journal, 0);
	if (ns->dirty_from <= s->applied) {
		MARK(rewind_takes_committed_entries_back);
		s->applied = ns->dirty_from - 1;
	}
	ns->dirty_from = UINT64_MAX;
	pthread_mutex_unlock(&s->lock);
}

int store_rewind(struct store *s, struct err *e)
{
	(void)e;
	for (size_t i = 0; i < s->namespaces_n; i++) {
		struct namespace *ns = s->namespaces[i];
		if (ns->speculative || ns->broken || ns == s->unfinished)
			lose(s, ns);
	}
	s->speculative_n = 0;
	s->unproposed = s->unfinished = NULL;
	forget_parts(s);
	pthread_mutex_lock(&s->lock);
	s->stats.rewinds++;
	pthread_mutex_unlock(&s->lock);
	return 0;
}

/* After entry `index` has changed the schema, or has tried and failed with `code`. */
static int follow_schema(struct namespace *ns, uint64_t index, int code, struct err *e)
{
	struct applier *a = &ns->applier;

	namespace_schema_changed_by(ns, code ? LISTING_ANY : a->schema_changed);
	if (!code && a->defines && !(code = journal_prepare(ns, e)))
		journal_add(ns, index);
	else if (!code) /* reload now, while the kind of change is known */
		code = schema_load(&ns->schema, e);
	return code;
}

/* The first part of a request is applied to a flushed namespace. */
static int follow_parts(struct store *s, struct namespace *ns, const struct record_head *head,
			struct err *e)
{
	if (s->unfinished != (head->part.number ? ns : NULL))
		return err_set(e, ERR_CORRUPT, "some parts of a request are missing");
	int code = head->part.count && !head->part.number ? namespace_flush(ns, e) : 0;
	if (!code)
		s->unfinished = record_continues(head) ? ns : NULL;
	return code;
}

static int apply_to(struct store *s, struct namespace *ns, const struct record_head *head,
		    uint64_t index, uint64_t term, struct slice payload, struct err *e)
{
	struct applied done;
	int code =
		ns->broken ? err_set(e, ERR_IO, "it must be rewound first") : state_open(s, ns, e);

	if (!code && index <= ns->applied)
		MARK(entry_applied_before);
	if (code || index <= ns->applied)
		return code;
	code = namespace_set_mode(ns, MODE_APPLY, e);
	if (!code)
		code = dedup_load(&ns->dedup, &ns->connection, e);
	if (!code)
		code = follow_parts(s, ns, head, e);
	if (code)
		return code;
	INVARIANT(ns->speculative == 0 && ns->transactions.open_n == 0);
	code = online_apply(ns, payload, index, &done, e);
	if (ns->applier.defines) {
		ns->defined = index;
		state_defined(s, ns, index);
	}
	if (ns->applier.schema_changed)
		code = follow_schema(ns, index, code, e);
	if (code) {
		ns->broken = true;
		return code;
	}
	ns->changed = true;
	ns->transactions.version++;
	ns->applied = index;
	ns->term = term;
	ns->hlc_us = done.hlc_us;
	if (done.hlc_us > s->hlc_us)
		s->hlc_us = done.hlc_us;
	ns->rows += done.rows;
	count_pages(ns, done.rows, payload.n);
	if (!ns->since_us)
		ns->since_us = clock_mono_us();
	pthread_mutex_lock(&s->lock);
	s->stats.rows_applied += done.rows;
	pthread_mutex_unlock(&s->lock);
	return 0;
}

static int apply_batch(struct store *s, const struct record_head *head, uint64_t index,
		       uint64_t term, struct slice payload, struct err *e)
{
	struct copy_status status;
	struct namespace *ns;

	if (group_meta_is_dropped(&s->meta, head->namespace)) {
		MARK(entry_of_a_dropped_namespace);
		/* The namespace was dropped between two parts of a large write. */
		if (s->unfinished)
			lose(s, s->unfinished);
		s->unfinished = NULL;
		return 0;
	}
	int code = state_obtain(s, head->namespace, &ns, e);
	if (code || ns->copy.stopped)
		return code;
	code = apply_to(s, ns, head, index, term, payload, e);
	if (code)
		return ns->copy.stopped || damage_stop(ns, DAMAGE_MISMATCH, e) ? 0 : code;
	/* The entry that did not match the rows has now been applied, for example because the node
	 * has another version of SQLite. So the copy no longer counts as damaged. */
	if (store_is_damaged(s) && store_copy_status(s, ns->id, &status) &&
	    index >= status.damage.entry)
		store_clear_damage(s, ns->id, DAMAGE_MISMATCH);
	return 0;
}

int store_apply(struct store *s, uint64_t index, uint64_t term, struct slice payload, struct err *e)
{
	struct record_head head;
	struct err local = {0};
	int code = 0;

	e = e ? e : &local;
	assert(store_speculative(s) == 0);
	if (payload.n) {
		if (!record_head_decode(payload, &head))
			return err_set(e, ERR_CORRUPT, "entry %llu: unknown payload format",
				       (unsigned long long)index);
		if (head.form == RECORD_FORM_BATCH)
			code = apply_batch(s, &head, index, term, payload, e);
		if (code)
			return err_wrap(e, "namespace %llu, entry %llu",
					(unsigned long long)head.namespace,
					(unsigned long long)index);
	}
	set_applied(s, index);
	return 0;
}

/* Whether a flush would only make a long transaction apply its records again. */
static bool is_spared(struct namespace *ns)
{
	const struct transaction *t = ns->transactions.live;

	return t && t->rows > SPARED_ROWS && !ns->changed && !ns->broken && !ns->online.offer &&
	       !namespace_wants_flush(ns) && !turn_writer_is_awaited(&ns->online.turn);
}

int store_flush(struct store *s, uint64_t id, struct err *e)
{
	struct err local = {0};
	int code = 0, failed = 0;

	e = e ? e : &local;
	for (size_t i = 0; i < s->namespaces_n && !failed; i++) {
		struct namespace *ns = s->namespaces[i];
		if ((id && ns->id != id) || ns->dropped || ns->copy.stopped)
			continue;
		if (ns->speculative || ns == s->unfinished)
			code = err_set(e, ERR_BUSY, "namespace %llu has uncommitted batches",
				       (unsigned long long)ns->id);
		else if (is_spared(ns))
			ns->since_us = 0;
		else if (!(failed = namespace_flush(ns, e)) && !ns->broken)
			failed = compact_finish(ns, e);
		if (failed && (ns->copy.stopped || damage_stop(ns, DAMAGE_MALFORMED, e)))
			failed = 0;
	}
	return failed ? failed : code;
}

/* No more pages can have changed than are in the cache. */
static bool is_heavy(const struct namespace *ns)
{
	int bytes = 0, most;

	return ns->pages > STORE_HEAVY_PAGES && ns->open &&
	       sqlite3_db_status(ns->connection.db, SQLITE_DBSTATUS_CACHE_USED, &bytes, &most, 0) ==
		       SQLITE_OK &&
	       bytes / PAGE_BYTES > STORE_HEAVY_PAGES;
}

void store_pending(struct store *s, struct store_pending *ret_pending)
{
	struct store_pending p = {0};

	for (size_t i = 0; i < s->namespaces_n; i++) {
		const struct namespace *ns = s->namespaces[i];
		p.rows += ns->rows;
		p.heavy |= is_heavy(ns);
		p.urgent |= namespace_wants_flush(ns);
		if (ns->since_us && (!p.since_us || ns->since_us < p.since_us))
			p.since_us = ns->since_us;
	}
	*ret_pending = p;
}

#define SELECT_COLUMNS_MAX 64

static int select_rows(struct connection *c, sqlite3_stmt *stmt,
		       int (*row)(void *ctx, const struct value *values, unsigned n), void *ctx,
		       struct err *e)
{
	struct value values[SELECT_COLUMNS_MAX];
	int n = sqlite3_column_count(stmt), rc;

	if (n > SELECT_COLUMNS_MAX || !sqlite3_stmt_readonly(stmt))
		return err_set(e, ERR_INVALID, "not a query of at most %d columns",
			       SELECT_COLUMNS_MAX);
	while ((rc = sqlite3_step(stmt)) == SQLITE_ROW) {
		for (int i = 0; i < n; i++)
			values[i] = value_of_column(stmt, i);
		int code = row(ctx, values, (unsigned)n);
		if (code)
			return err_set(e, code, "a row was not accepted");
	}
	return rc == SQLITE_DONE ? 0 : connection_error(c, e);
}

int store_select(struct store *s, uint64_t id, const char *sql,
		 int (*row)(void *ctx, const struct value *values, unsigned n), void *ctx,
		 struct err *e)
{
	struct namespace *ns = state_find(s, id);
	sqlite3_stmt *stmt = NULL;
	struct err local = {0};
	int code;

	e = e ? e : &local;
	if (!ns)
		return err_set(e, ERR_NOT_FOUND, "namespace %llu is not on this node",
			       (unsigned long long)id);
	code = state_open(s, ns, e);
	if (!code)
		code = transact_park(ns, e);
	if (!code)
		code = connection_prepare(&ns->connection, sql, &stmt, e);
	if (code)
		return code;
	connection_start_clock(&ns->connection);
	code = select_rows(&ns->connection, stmt, row, ctx, e);
	sqlite3_finalize(stmt);
	return code;
}

void store_set_read_limits(struct store *s, const struct store_options *o)
{
	reader_set_limits(s->reader, o->statement_ms_max, o->rows_max);
	frozen_set_limits(s->frozen, o);
}

void store_set_limits(struct store *s, const struct store_options *o)
{
	store_set_read_limits(s, o);
	s->o.statement_ms_max = o->statement_ms_max;
	s->o.write_ms_max = o->write_ms_max;
	s->o.write_bytes_max = o->write_bytes_max;
	s->o.busy_ms_max = o->busy_ms_max;
	s->o.online_rows = o->online_rows;
	s->o.checksums = o->checksums;
	atomic_store_explicit(&s->compact_bytes, o->compact_bytes, memory_order_relaxed);
	s->o.rows_max = o->rows_max;
	s->o.transactions.open_max = o->transactions.open_max;
	s->o.transactions.idle_ms = o->transactions.idle_ms;
	s->o.transactions.total_ms = o->transactions.total_ms;
}

bool store_is_dropped(struct store *s, uint64_t id)
{
	return group_meta_is_dropped(&s->meta, id);
}

int store_mark_dropped(struct store *s, uint64_t id, struct err *e)
{
	return group_meta_drop(&s->meta, id, e);
}

int store_drop(struct store *s, uint64_t id, struct err *e)
{
	struct err local = {0};
	size_t kept = 0;
	int code = group_meta_drop(&s->meta, id, e ? e : &local);
	struct namespace *ns = state_find(s, id);

	if (code)
		return code;
	if (ns) {
		for (size_t i = 0; i < s->speculative_n; i++)
			if (s->speculative[i].ns != ns)
				s->speculative[kept++] = s->speculative[i];
		s->speculative_n = kept;
		if (s->unproposed == ns)
			s->unproposed = NULL;
		ranges_forget(ns);
		namespace_rollback(ns);
		namespace_close(ns);
		ns->speculative = 0;
		/* Stays in the list without a file, because other threads may be using it. */
		pthread_mutex_lock(&s->lock);
		ns->dropped = true;
		ns->has_file = false;
		ns->dirty_from = UINT64_MAX;
		ns->wal_bytes = ns->data_bytes = 0;
		damage_forget(ns);
		pthread_mutex_unlock(&s->lock);
		online_stop(ns);
	}
	files_delete(s, id);
	return 0;
}
