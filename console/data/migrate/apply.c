#include "console/data/migrate/apply.h"

#include "common/clock.h"
#include "console/data/migrate/apply_rows.h"
#include "console/data/migrate/apply_schema.h"

#include <search.h>
#include <stdlib.h>

#define STEP_MS 100
#define GATHER_MS 20 /* a transaction waits this long for others to share its commit */
#define BATCH_CHANGES 5000
#define BATCH_BYTES (4u << 20)
#define STORE_MS 10000 /* for a position that has moved without a change */

/* A database's place in the stream. */
struct apply_position {
	struct source_position position;
	uint64_t parts;		/* changes read so far of the transaction after `position` */
	uint64_t applied_parts; /* its changes that were applied before the stream was opened */
	bool overrun;		/* changes beyond `until` were dropped, and must be read again */
	void *relations;	/* for tsearch() */
};

struct log_applier {
	const struct migration *m;
	const struct positions *until;
	struct changes *changes;
	struct row_queue queue;
	struct apply_status status;
	/* Whether the open source transaction changes a migrated database, and whether part of it
	 * is already committed in the target. */
	bool concerned, split;
	size_t database; /* that its latest change belongs to */
	struct destination targets[MIGRATION_DATABASES_MAX];
	struct apply_position readings[MIGRATION_DATABASES_MAX];
};

/* Whether the database may have only part of a source transaction. Databases that share a binary
 * log share transactions, so this includes a database that is behind another. */
static bool may_lack_part(const struct log_applier *a, size_t database)
{
	const struct applied_position *own = &a->targets[database].applied;

	for (size_t i = 0; !migration_exports(a->m) && i < a->m->databases_n; i++) {
		if (position_compare(own->position, a->targets[i].applied.position) < 0)
			return true;
	}
	return own->parts || own->fingerprint;
}

static bool is_held(const struct log_applier *a, size_t database)
{
	return a->until &&
	       position_compare(a->readings[database].position, a->until->of[database]) >= 0;
}

static bool all_are_held(const struct log_applier *a)
{
	for (size_t i = 0; i < a->m->databases_n; i++) {
		if (!is_held(a, i))
			return false;
	}
	return true;
}

static int stop_at(const struct log_applier *a, size_t database, struct err *e)
{
	if (remote_may_retry(e))
		return e->code;
	e->code = ERR_REFUSED;
	return err_wrap(e, "cannot apply the transaction after %s",
			bookmark_position_text(a->readings[database].position).text);
}

/* --- relations --- */

static int compare_names(const void *a, const void *b)
{
	return strcmp(((const struct relation *)a)->name, ((const struct relation *)b)->name);
}

static void free_relation(void *relation)
{
	relation_free(relation);
}

static void forget_relations(struct apply_position *r)
{
	tdestroy(r->relations, free_relation);
	r->relations = NULL;
}

static int require_transactions(struct destination *d, const char *table, struct err *e)
{
	uint64_t lacks;

	if (remote_count(&d->remote, &lacks, e,
			 "SELECT COUNT(*) FROM information_schema.tables "
			 "JOIN information_schema.engines USING (engine) "
			 "WHERE table_schema = %Q AND table_name = %Q AND transactions <> 'YES'",
			 d->name, table))
		return e->code;
	if (!lacks)
		return 0;
	return err_set(e, ERR_REFUSED,
		       "the engine of %s.%s on %s has no transactions, so a row could be written "
		       "twice; run ALTER TABLE ... ENGINE = InnoDB on both sides",
		       d->name, table, d->m->target->name);
}

static int describe(void *ctx, size_t database, const char *table,
		    const struct relation **ret_relation, struct err *e)
{
	struct log_applier *a = ctx;
	struct destination *d = &a->targets[database];
	struct apply_position *r = &a->readings[database];
	struct relation key, *t;

	slice_copy(slice_str(table), key.name, sizeof key.name);
	struct relation *const *known = tfind(&key, &r->relations, compare_names);
	bool needed =
		!is_held(a, database) && (r->parts >= r->applied_parts || migration_exports(a->m));

	if (known || !needed) {
		*ret_relation = needed ? *known : NULL;
		return 0;
	}
	if ((migration_exports(a->m) && require_transactions(d, table, e)) ||
	    relation_read(&d->remote, d->name, table, &t, e))
		return migration_exports(a->m) ? e->code : stop_at(a, database, e);
	if (!tsearch(t, &r->relations, compare_names)) {
		relation_free(t);
		return err_set(e, ERR_NOMEM, "no memory for a table");
	}
	*ret_relation = t;
	return 0;
}

/* --- reading --- */

static int open_stream(struct log_applier *a, struct err *e)
{
	struct positions from = {0};

	if (a->changes)
		a->changes->kind->close(a->changes);
	a->changes = NULL;
	a->concerned = a->split = false;
	row_queue_roll_back(&a->queue, slice_str(""));
	for (size_t i = 0; i < a->m->databases_n; i++) {
		const struct applied_position *applied = &a->targets[i].applied;
		from.of[i] = applied->position;
		forget_relations(&a->readings[i]);
		a->readings[i] = (struct apply_position){.position = from.of[i],
							 .applied_parts = applied->parts};
	}
	return changes_of(a->m->source)->open(a->m, &from, describe, a, &a->changes, e);
}

static int write_queued(struct log_applier *a, size_t n, struct err *e)
{
	a->split |= a->concerned && n > a->queue.ended_n;
	return row_queue_write(&a->queue, n, a->targets, &a->status.rows, e);
}

static int take_change(struct log_applier *a, const struct source_change *c, struct err *e)
{
	struct destination *d = &a->targets[c->database];
	struct apply_position *r = &a->readings[c->database];

	if (is_held(a, c->database)) {
		r->overrun = true;
		return 0;
	}
	a->concerned = true;
	a->database = c->database;
	if (++r->parts < r->applied_parts)
		return 0;
	/* This is the last change that an earlier run applied. That run has handled the rollbacks
	 * to savepoints up to here, and has committed the remaining changes. */
	if (r->parts == r->applied_parts) {
		a->split = true;
		row_queue_forget_savepoints(&a->queue);
		return c->kind == SOURCE_SCHEMA ? apply_schema_clean_up(d, e) : 0;
	}
	if (c->kind == SOURCE_ROW)
		return row_queue_add(&a->queue, c, r->parts, e) ? stop_at(a, c->database, e) : 0;
	if (write_queued(a, a->queue.n, e))
		return e->code;
	forget_relations(r);
	a->split = true;
	a->status.schema_changes++;
	d->applied.parts = r->parts - 1;
	return apply_schema_change(d, c, e);
}

static int take_commit(struct log_applier *a, struct source_change *c, struct err *e)
{
	uint64_t moved = 0;

	for (size_t i = 0; i < a->m->databases_n; i++) {
		struct apply_position *r = &a->readings[i];
		if (!(c->databases >> i & 1) || position_compare(c->position, r->position) <= 0)
			continue;
		if (is_held(a, i)) {
			r->overrun = true;
			continue;
		}
		*r = (struct apply_position){.position = c->position, .relations = r->relations};
		moved |= UINT64_C(1) << i;
	}
	a->status.transactions += a->concerned;
	if (c->time_us)
		a->status.time_us = c->time_us;
	a->concerned = a->split = false;
	c->databases = moved;
	return row_queue_add(&a->queue, c, 0, e);
}

static int take_rollback(struct log_applier *a, struct slice savepoint, struct err *e)
{
	bool found = row_queue_roll_back(&a->queue, savepoint);

	if (!a->concerned || (savepoint.n ? found : !a->split))
		return 0;
	err_set(e, ERR_REFUSED, "it rolls back %s; copy again with --restart",
		a->split ? "changes that had to be committed before its end"
			 : "to a savepoint that is not in the log");
	return stop_at(a, a->database, e);
}

static int take(struct log_applier *a, struct source_change *c, struct err *e)
{
	switch (c->kind) {
	case SOURCE_ROW:
	case SOURCE_SCHEMA:
		return take_change(a, c, e);
	case SOURCE_SAVEPOINT:
		return row_queue_add(&a->queue, c, 0, e);
	case SOURCE_ROLLBACK_TO:
		return take_rollback(a, c->sql, e);
	case SOURCE_COMMIT:
		return take_commit(a, c, e);
	case SOURCE_ACCOUNTS:
		a->status.account_changes++;
		break;
	case SOURCE_IDLE:
		a->status.idle = !a->concerned;
	}
	return 0;
}

static bool is_full(const struct row_queue *q)
{
	if (q->ended_n)
		return q->n >= BATCH_CHANGES || q->text.len >= BATCH_BYTES;
	return q->n > APPLY_ATOMIC_ROWS || q->text.len > APPLY_ATOMIC_BYTES;
}

/* An error of the stream goes to *stream_error, since what came before it can still be written. */
static int read_batch(struct log_applier *a, struct err *stream_error, struct err *e)
{
	uint64_t now_ms = clock_mono_ms(), end_ms = now_ms + STEP_MS, wait_end_ms = end_ms;
	struct source_change c = {.kind = SOURCE_COMMIT};

	while (c.kind != SOURCE_IDLE && (now_ms < end_ms || c.kind == SOURCE_SCHEMA) &&
	       !is_full(&a->queue) && !all_are_held(a)) {
		uint32_t wait_ms = (uint32_t)clock_elapsed(now_ms, wait_end_ms) + 1;
		stream_error->code = a->changes->kind->next(a->changes, wait_ms, &c, stream_error);
		if (stream_error->code)
			break;
		if (take(a, &c, e))
			return e->code;
		now_ms = clock_mono_ms();
		if (a->concerned && wait_end_ms > now_ms + GATHER_MS)
			wait_end_ms = now_ms + GATHER_MS;
	}
	return 0;
}

/* Whether to update the bookmark. A new log file requires it: the source may purge the old one. */
static bool needs_storing(const struct log_applier *a, size_t database)
{
	const struct destination *d = &a->targets[database];

	return position_compare(d->stored.position, d->applied.position) != 0 &&
	       (d->stored.parts || d->stored.position.file != d->applied.position.file ||
		is_held(a, database) || clock_mono_ms() - d->stored_ms >= STORE_MS);
}

int apply_step(struct log_applier *a, const struct positions *until,
	       struct apply_status *ret_status, struct err *e)
{
	const struct row_queue *q = &a->queue;
	struct apply_status *s = &a->status;
	struct err stream_error = {0};

	a->until = until;
	s->idle = false;
	for (size_t i = 0; i < a->m->databases_n; i++) {
		if (a->readings[i].overrun && !is_held(a, i) && open_stream(a, e))
			return e->code;
	}
	if (read_batch(a, &stream_error, e) ||
	    write_queued(a, !q->ended_n && is_full(q) ? q->n : q->ended_n, e))
		return e->code;
	s->whole = true;
	for (size_t i = 0; i < a->m->databases_n; i++) {
		if (needs_storing(a, i) && destination_store(&a->targets[i], e))
			return e->code;
		s->applied.of[i] = a->targets[i].stored.position;
		s->whole &= !may_lack_part(a, i);
	}
	if (stream_error.code) {
		*e = stream_error;
		return e->code;
	}
	s->reached = all_are_held(a);
	if (s->reached && !s->whole)
		return err_set(e, ERR_CONFLICT, "a later transaction is already applied in part");
	*ret_status = *s;
	return 0;
}

int apply_open(const struct migration *m, struct log_applier **ret_applier, struct err *e)
{
	struct log_applier *a = calloc(1, sizeof *a);
	int rc = 0;

	if (!a)
		return err_set(e, ERR_NOMEM, "no memory to apply changes");
	a->m = m;
	row_queue_init(&a->queue);
	for (size_t i = 0; i < m->databases_n && rc == 0; i++)
		rc = destination_open(&a->targets[i], m, i, e);
	if (rc || open_stream(a, e)) {
		apply_close(a);
		return e->code;
	}
	*ret_applier = a;
	return 0;
}

void apply_close(struct log_applier *a)
{
	if (!a)
		return;
	if (a->changes)
		a->changes->kind->close(a->changes);
	for (size_t i = 0; i < a->m->databases_n; i++) {
		remote_close(&a->targets[i].remote);
		forget_relations(&a->readings[i]);
	}
	row_queue_done(&a->queue);
	free(a);
}
