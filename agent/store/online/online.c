#include "agent/store/online/online.h"

#include "agent/store/namespace/state.h"
#include "agent/store/online/worker.h"
#include "common/clock.h"
#include "common/log.h"
#include "common/thread.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

#define XXH_INLINE_ALL
#include <xxhash.h>

/* The caller holds the lock. */
static void end_change(struct online *o)
{
	struct change *c = o->change;

	o->change = NULL;
	if (c && c->taken)
		atomic_store(&c->lease_ms, 0);
	else if (c)
		change_free(c);
}

/* The caller holds the lock. */
static int start_worker(struct namespace *ns, struct err *e)
{
	struct online *o = &ns->online;

	if (o->works || atomic_load(&o->closing) || !ns->store->node.flush)
		return o->works ? 0 : err_set(e, ERR_BUSY, "the namespace is being closed");
	if (o->joinable)
		pthread_join(o->worker, NULL);
	int rc = thread_start(&o->worker, "schema", worker_thread, ns);
	o->joinable = o->works = rc == 0;
	if (rc)
		return err_sys(e, ERR_NOMEM, rc, "cannot start a thread for the schema change");
	return 0;
}

void online_stop(struct namespace *ns)
{
	struct online *o = &ns->online;

	pthread_mutex_lock(&o->lock);
	atomic_store(&o->closing, true);
	end_change(o);
	bool joinable = o->joinable;
	o->joinable = false;
	pthread_mutex_unlock(&o->lock);
	if (joinable)
		pthread_join(o->worker, NULL);
	atomic_store(&o->closing, false);
}

int online_open(struct namespace *ns, struct err *e)
{
	int64_t any = 0;
	int code = connection_int(&ns->connection,
				  "SELECT 1 FROM sqlite_schema WHERE name GLOB '" TREE_PREFIX "*'",
				  0, &any, e);

	if (any)
		online_tidy(ns);
	return code;
}

void online_tidy(struct namespace *ns)
{
	struct err ignored; /* the next schema change tries again */

	pthread_mutex_lock(&ns->online.lock);
	ns->online.is_untidy = true;
	start_worker(ns, &ignored);
	pthread_mutex_unlock(&ns->online.lock);
}

/* The caller holds the lock. */
static int begin_change(struct namespace *ns, struct slice script, struct err *e)
{
	struct change *c = calloc(1, sizeof *c);
	int code = 0;

	if (!c || !(c->encoded = blob_new(script.p, (uint32_t)script.n)))
		code = err_set(e, ERR_NOMEM, "no memory for the schema change");
	else if (!script_decode(&c->script, blob_slice(c->encoded)))
		code = err_set(e, ERR_INVALID, "the schema change is malformed");
	else
		code = start_worker(ns, e);
	if (code) {
		if (c)
			change_free(c);
		return code;
	}
	end_change(&ns->online);
	c->progress.state = ONLINE_READING;
	c->begun_ms = clock_mono_ms();
	ns->online.change = c;
	return 0;
}

void store_online_ask(struct store *s, uint64_t id, struct slice script, enum online_verb verb,
		      uint64_t request, struct online_progress *ret_progress)
{
	struct namespace *ns = state_find(s, id);

	*ret_progress = (struct online_progress){.state = ONLINE_ABSENT};
	if (!ns)
		return;
	struct online *o = &ns->online;
	pthread_mutex_lock(&o->lock);
	if (atomic_load(&o->closing)) /* the worker would end without taking the change */
		verb = ONLINE_CONTINUE;
	if (o->change && clock_mono_ms() >= atomic_load(&o->change->lease_ms))
		end_change(o);
	bool has = o->change && slice_eq(blob_slice(o->change->encoded), script);
	if (has && verb == ONLINE_CANCEL) {
		end_change(o);
		has = false;
	} else if (!has && verb == ONLINE_START && o->change) {
		ret_progress->state = ONLINE_OCCUPIED;
	} else if (!has && (verb == ONLINE_START || verb == ONLINE_REPLACE)) {
		has = begin_change(ns, script, &ret_progress->err) == 0;
		ret_progress->state = ONLINE_FAILED;
	}
	if (has) {
		struct change *c = o->change;
		uint64_t now_ms = clock_mono_ms();
		atomic_store(&c->lease_ms, now_ms + ONLINE_LEASE_MS);
		c->request = request;
		*ret_progress = c->progress;
		ret_progress->age_ms = now_ms - c->begun_ms;
		ret_progress->ready_for_ms = c->ready_ms ? now_ms - c->ready_ms : 0;
	}
	pthread_mutex_unlock(&o->lock);
}

static bool is_table(const struct change *c, struct slice name)
{
	return slice_is(name, c->script.table);
}

static void note_row(struct change *c, const struct record *rec)
{
	if (!c->script.by_row) {
		c->progress.state = ONLINE_UNFIT;
	} else if (!rowids_add(&c->stale, rec->rowid) ||
		   (rec->kind == RECORD_UPDATE && !rowids_add(&c->stale, rec->new_rowid))) {
		c->progress.state = ONLINE_FAILED;
		err_set(&c->progress.err, ERR_LIMIT,
			"too many rows of %s changed during the schema change; repeat it when "
			"there "
			"are fewer writes",
			c->script.table);
	}
}

/* This misses definitions that change when another table is renamed; online_take() detects
 * those. */
static bool invalidates(const struct change *c, struct slice text)
{
	struct logged_sql s;

	logged_sql_read(text, &s);
	return !c->script.vacuums && s.verb != VERB_CREATE_TRIGGER &&
	       is_table(c, slice_str(s.table));
}

uint64_t store_online_request(const struct sql_request *q)
{
	return XXH3_64bits_withSeed(q->statements.p, q->statements.n, q->client) | 1;
}

void online_note(struct namespace *ns, struct slice payload)
{
	struct online *o = &ns->online;
	struct record_iter it;
	struct record rec;

	if (!o->change || !record_iter_init(&it, payload))
		return;
	pthread_mutex_lock(&o->lock);
	while (o->change && record_next(&it, &rec) == 1) {
		bool row = rec.kind >= RECORD_INSERT && rec.kind <= RECORD_DELETE;
		if (row && is_table(o->change, rec.table->name))
			note_row(o->change, &rec);
		else if (rec.kind == RECORD_TEXT && invalidates(o->change, rec.text))
			end_change(o);
	}
	pthread_mutex_unlock(&o->lock);
}

bool online_script_of(struct namespace *ns, uint64_t request, struct buf *b)
{
	struct online *o = &ns->online;

	pthread_mutex_lock(&o->lock);
	bool has = o->change && o->change->request == request;
	if (has)
		buf_append(b, o->change->encoded->data, o->change->encoded->size_bytes);
	pthread_mutex_unlock(&o->lock);
	return has;
}

bool online_awaits(struct namespace *ns, struct slice payload)
{
	struct online *o = &ns->online;

	if (!o->change)
		return false;
	pthread_mutex_lock(&o->lock);
	bool awaits = o->change && script_matches(&o->change->script, payload);
	pthread_mutex_unlock(&o->lock);
	return awaits;
}

void online_discard(struct namespace *ns, const struct draft *d)
{
	struct online *o = &ns->online;

	pthread_mutex_lock(&o->lock);
	if (o->change && &o->change->draft == d)
		end_change(o);
	pthread_mutex_unlock(&o->lock);
}

/* Whether the table, and the indexes that the draft has copied, are defined as they were. */
static bool is_current(const struct draft *d)
{
	struct table_shape now;
	struct err ignored;
	bool same =
		table_shape_read(&now, d->file, d->source.name, NULL, &ignored) == 0 &&
		strcmp(now.definition, d->source.definition) == 0 &&
		(!d->script->keeps_indexes || sqlite3_stricmp(now.indexes, d->source.indexes) == 0);

	table_shape_done(&now);
	return same;
}

int online_take(struct namespace *ns, uint64_t rows_max, const struct draft **ret_draft,
		struct err *e)
{
	struct online *o = &ns->online;

	*ret_draft = NULL;
	namespace_hold_file(ns);
	pthread_mutex_lock(&o->lock);
	struct change *c = o->change;
	bool ready = c && c->progress.state == ONLINE_READY && !c->script.vacuums &&
		     c->stale.n + c->missing.n <= rows_max;
	pthread_mutex_unlock(&o->lock);
	if (ready && !is_current(&c->draft))
		online_discard(ns, &c->draft);
	else if (ready && change_catch_up(ns, c, UINT64_MAX) == 1)
		*ret_draft = &c->draft;
	return namespace_begin(ns, e);
}

void online_used(struct namespace *ns, const struct draft *d)
{
	log_info("store", "namespace %llu: used the prepared change of table %s",
		 (unsigned long long)ns->id, d->source.name);
	online_discard(ns, d);
}
