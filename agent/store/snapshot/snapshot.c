#include "agent/store/snapshot/snapshot.h"

#include "agent/store/namespace/state.h"
#include "agent/store/sqlite/pinned.h"
#include "common/clock.h"

#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum row_state {
	ROW_WAITS,  /* not written since the snapshot began */
	ROW_PINNED, /* its state is held; row->pinned NULL: the file is empty */
	ROW_FAILED, /* its state could not be held */
};

struct snapshot_row {
	struct namespace *ns;
	enum row_state state;
	struct pinned *pinned;
};

struct store_snapshot {
	struct store *store;
	struct store_snapshot *next;
	char *dir; /* the store's directory when the snapshot began */
	uint64_t index;
	uint64_t findings; /* the store's, at the beginning */
	struct snapshot_row *rows;
	size_t n;
	struct err failed; /* why a row is ROW_FAILED */
	_Atomic uint64_t done_bytes, total_bytes;
	/* The caller's, used while the snapshot is written. */
	bool (*stop)(void *ctx);
	void *ctx;
};

static int refuse_damaged(struct err *e)
{
	return err_set(e, ERR_CORRUPT,
		       "a database of this group is damaged on this node; see 'drover status'");
}

/* Lock held: lists what must be copied. ERR_BUSY: some data is not flushed yet. */
static int list_rows(struct store *s, struct store_snapshot *p, struct err *e)
{
	uint64_t total = 0;

	p->index = s->applied;
	p->findings = s->findings;
	if (store_is_damaged(s))
		return refuse_damaged(e);
	for (size_t i = 0; i < s->namespaces_n; i++) {
		struct namespace *ns = s->namespaces[i];
		if (!ns->has_file || ns->dropped)
			continue;
		if (ns->speculative || ns->in_transaction || ns->broken)
			return err_set(e, ERR_BUSY, "namespace %llu is not flushed",
				       (unsigned long long)ns->id);
		if (ns->open && ns->applied > p->index)
			return err_set(e, ERR_BUSY,
				       "the log is still being replayed after startup");
		p->rows[p->n++] = (struct snapshot_row){.ns = ns};
		total += ns->data_bytes;
	}
	atomic_store(&p->total_bytes, total);
	return 0;
}

/* store_flush() spares a long transaction if its namespace has no other changes. A failure leaves
 * the namespace broken. */
static void flush_spared(struct store *s)
{
	struct err ignored;

	for (size_t i = 0; i < s->namespaces_n; i++)
		if (s->namespaces[i]->transactions.live && !s->namespaces[i]->changed)
			namespace_flush(s->namespaces[i], &ignored);
}

int store_snapshot_begin(struct store *s, struct store_snapshot **ret, struct err *e)
{
	struct store_snapshot *p = calloc(1, sizeof *p);
	int code = 0;

	flush_spared(s);
	if (p) {
		p->store = s;
		p->dir = strdup(s->dir);
		p->rows = calloc(s->namespaces_n + 1, sizeof *p->rows);
	}
	if (!p || !p->dir || !p->rows)
		code = err_set(e, ERR_NOMEM, "no memory for a snapshot");
	else if (store_speculative(s))
		code = err_set(e, ERR_BUSY, "batches are waiting for consensus");
	pthread_mutex_lock(&s->pinning);
	if (!code) {
		pthread_mutex_lock(&s->lock);
		code = list_rows(s, p, e);
		pthread_mutex_unlock(&s->lock);
	}
	if (!code) {
		p->next = s->snapshots;
		s->snapshots = p;
	}
	pthread_mutex_unlock(&s->pinning);
	if (!code) {
		*ret = p;
	} else if (p) {
		free(p->dir);
		free(p->rows);
		free(p);
	}
	return code;
}

uint64_t store_snapshot_index(const struct store_snapshot *p)
{
	return p->index;
}

void store_snapshot_progress(struct store_snapshot *p, struct store_snapshot_progress *ret)
{
	ret->done_bytes = atomic_load(&p->done_bytes);
	ret->total_bytes = atomic_load(&p->total_bytes);
	if (ret->total_bytes < ret->done_bytes)
		ret->total_bytes = ret->done_bytes;
}

/* --- holding, under `pinning` --- */

void state_pin(struct namespace *ns)
{
	struct store *s = ns->store;

	pthread_mutex_lock(&s->lock);
	/* A checkpoint that restarts the WAL would wait for this read transaction, and the writer
	 * for the checkpoint. */
	while (ns->gate)
		pthread_cond_wait(&s->gate, &s->lock);
	ns->pins++;
	pthread_mutex_unlock(&s->lock);
}

void state_unpin(struct namespace *ns)
{
	pthread_mutex_lock(&ns->store->lock);
	ns->pins--;
	pthread_mutex_unlock(&ns->store->lock);
}

static int open_row(struct store_snapshot *p, struct snapshot_row *row, struct err *e)
{
	struct store *s = p->store;
	char path[STORE_PATH_MAX];
	int code;

	namespace_path(p->dir, row->ns->id, path, sizeof path);
	code = pinned_open(&row->pinned, path, s->vfs, e);
	if (code && group_meta_is_dropped(&s->meta, row->ns->id))
		return 0; /* the namespace was dropped while its file was being opened */
	if (!code && row->pinned && pinned_applied(row->pinned) > p->index) {
		code = err_set(e, ERR_BUSY,
			       "namespace %llu contains entry %llu, later than the snapshot's "
			       "%llu: the log is still being replayed after startup",
			       (unsigned long long)row->ns->id,
			       (unsigned long long)pinned_applied(row->pinned),
			       (unsigned long long)p->index);
		pinned_free(row->pinned);
		row->pinned = NULL;
	}
	return code;
}

static void hold_row(struct store_snapshot *p, struct snapshot_row *row)
{
	struct err e = {0};

	if (row->state != ROW_WAITS)
		return;
	state_pin(row->ns);
	if (open_row(p, row, &e)) {
		row->state = ROW_FAILED;
		p->failed = e;
	} else {
		row->state = ROW_PINNED;
	}
	if (!row->pinned)
		state_unpin(row->ns);
}

static void let_go(struct snapshot_row *row)
{
	if (!row->pinned)
		return;
	pinned_free(row->pinned);
	row->pinned = NULL;
	state_unpin(row->ns);
}

static int by_namespace(const void *key, const void *row)
{
	const struct namespace *ns = key;
	const struct snapshot_row *r = row;

	return ns->id < r->ns->id ? -1 : ns->id > r->ns->id;
}

void state_before_write(struct namespace *ns)
{
	struct store *s = ns->store;

	pthread_mutex_lock(&s->pinning);
	for (struct store_snapshot *p = s->snapshots; p; p = p->next) {
		struct snapshot_row *row =
			bsearch(ns, p->rows, p->n, sizeof *p->rows, by_namespace);
		if (row)
			hold_row(p, row);
	}
	pthread_mutex_unlock(&s->pinning);
}

void state_leave_snapshots(struct store *s)
{
	pthread_mutex_lock(&s->pinning);
	for (struct store_snapshot *p = s->snapshots; p; p = p->next) {
		for (size_t i = 0; i < p->n; i++) {
			if (p->rows[i].state != ROW_WAITS)
				continue;
			p->rows[i].state = ROW_FAILED;
			err_set(&p->failed, ERR_CLOSED,
				"the group has since installed a newer snapshot; request one "
				"again");
		}
	}
	pthread_mutex_unlock(&s->pinning);
}

/* --- copying --- */

static bool stopped(void *ctx)
{
	struct store_snapshot *p = ctx;

	return p->stop && p->stop(p->ctx);
}

static void copied(void *ctx, uint64_t bytes)
{
	struct store_snapshot *p = ctx;

	atomic_fetch_add(&p->done_bytes, bytes);
}

/* Whether no entry has changed the namespace. It has a file only because of a failed attempt, and
 * the first schema is created on every node anyway. */
static bool untouched(const struct store *s, const struct snapshot_row *row)
{
	return !row->pinned || (pinned_applied(row->pinned) == 0 &&
				!(s->first_schema && row->ns->id == s->o.first_schema_ns));
}

static int copy_row(struct store_snapshot *p, struct snapshot_row *row, const char *dir,
		    struct manifest *m, struct err *e)
{
	struct store *s = p->store;
	struct manifest_file *f = &m->files[m->files_n];
	char path[STORE_PATH_MAX];
	int code = 0;

	if (stopped(p))
		return err_set(e, ERR_CLOSED, "stopped");
	pthread_mutex_lock(&s->pinning);
	hold_row(p, row);
	if (row->state == ROW_FAILED) {
		if (e)
			*e = p->failed;
		code = p->failed.code;
	}
	pthread_mutex_unlock(&s->pinning);
	if (code || untouched(s, row) || group_meta_is_dropped(&s->meta, row->ns->id))
		return code;
	namespace_path(dir, row->ns->id, path, sizeof path);
	struct pinned_copy c = {
		.disk = s->disk, .path = path, .stop = stopped, .copied = copied, .ctx = p};
	code = pinned_copy(row->pinned, &c, e);
	if (code)
		return code;
	*f = (struct manifest_file){.ns = row->ns->id,
				    .bytes = pinned_bytes(row->pinned),
				    .applied = pinned_applied(row->pinned)};
	memcpy(f->digest, c.digest, sizeof f->digest);
	m->files_n++;
	return 0;
}

static int copy_rows(struct store_snapshot *p, const char *dir, struct manifest *m, struct err *e)
{
	int code = 0;

	for (size_t i = 0; i < p->n && !code; i++) {
		code = copy_row(p, &p->rows[i], dir, m, e);
		if (code && code != ERR_CLOSED && atomic_load(&p->store->findings) == p->findings)
			store_note_error(p->store, p->rows[i].ns->id, e);
		pthread_mutex_lock(&p->store->pinning);
		let_go(&p->rows[i]);
		pthread_mutex_unlock(&p->store->pinning);
	}
	return code;
}

static bool is_in(const uint64_t *ids, size_t n, uint64_t id)
{
	size_t low = 0, high = n;

	while (low < high) {
		size_t middle = (low + high) / 2;
		if (ids[middle] < id)
			low = middle + 1;
		else
			high = middle;
	}
	return low < n && ids[low] == id;
}

/* A namespace that is dropped while it is copied may lose its WAL during the copy. Dropped
 * namespaces never return, so its copy is removed. */
static int leave_dropped_out(struct store_snapshot *p, const char *dir, struct manifest *m,
			     struct err *e)
{
	struct store *s = p->store;
	char path[STORE_PATH_MAX];
	size_t kept = 0;
	int code = group_meta_dropped(&s->meta, &m->dropped, &m->dropped_n, e);

	if (code)
		return code;
	for (size_t i = 0; i < m->files_n; i++) {
		if (!is_in(m->dropped, m->dropped_n, m->files[i].ns)) {
			m->files[kept++] = m->files[i];
			continue;
		}
		namespace_path(dir, m->files[i].ns, path, sizeof path);
		code = s->disk->unlink(s->disk->ctx, path, e);
		if (code)
			return code;
	}
	m->files_n = kept;
	return 0;
}

static int fill(struct store_snapshot *p, const char *dir, struct manifest *m, struct err *e)
{
	uint64_t random;

	m->group = p->store->o.group;
	m->index = p->index;
	m->made_us = clock_wall_us();
	sqlite3_randomness(sizeof random, &random);
	snprintf(m->id, sizeof m->id, "%016llx", (unsigned long long)random);
	m->files = calloc(p->n + 1, sizeof *m->files);
	if (!m->files)
		return err_set(e, ERR_NOMEM, "no memory for a snapshot");
	int code = copy_rows(p, dir, m, e);
	if (!code && atomic_load(&p->store->findings) != p->findings)
		code = refuse_damaged(e);
	return code ? code : leave_dropped_out(p, dir, m, e);
}

int store_snapshot_write(struct store_snapshot *p, const char *dir, struct manifest *ret,
			 bool (*stop)(void *ctx), void *ctx, struct err *e)
{
	const struct disk *d = p->store->disk;
	struct manifest m = {0};
	struct err local = {0};
	int code;

	e = e ? e : &local;
	if (strlen(dir) > STORE_PATH_MAX - 64)
		return err_set(e, ERR_LIMIT, "the directory name is too long");
	p->stop = stop;
	p->ctx = ctx;
	code = d->make_dir(d->ctx, dir, e);
	if (code)
		return code;
	code = fill(p, dir, &m, e);
	if (!code)
		code = d->sync_dir(d->ctx, dir, e);
	if (code) {
		manifest_done(&m);
		disk_remove_dir(d, dir, NULL);
		return code;
	}
	*ret = m;
	return 0;
}

void store_snapshot_free(struct store_snapshot *p)
{
	struct store_snapshot **at;

	if (!p)
		return;
	pthread_mutex_lock(&p->store->pinning);
	for (at = &p->store->snapshots; *at != p; at = &(*at)->next)
		;
	*at = p->next;
	for (size_t i = 0; i < p->n; i++)
		let_go(&p->rows[i]);
	pthread_mutex_unlock(&p->store->pinning);
	free(p->dir);
	free(p->rows);
	free(p);
}
