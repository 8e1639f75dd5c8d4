#include "agent/store/online/compact.h"

#include "agent/store/base/disk_budget.h"
#include "agent/store/namespace/state.h"
#include "agent/store/rows/digest.h"
#include "agent/store/snapshot/snapshot.h"
#include "agent/store/sqlite/classify.h"
#include "agent/store/sqlite/layer.h"
#include "agent/store/sqlite/own_sql.h"
#include "agent/store/sqlite/release.h"
#include "agent/store/sqlite/vfs.h"
#include "common/clock.h"
#include "common/log.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define SPACE_WAITS 20
#define SYNC_BYTES (2u << 20) /* syncing more at once would delay the log's syncs */
#define CACHE_KIB (32u << 10)
#define OFFER_AFTER_US 50000 /* offer the copy after a catch-up round shorter than this */
#define OFFER_US 100000
#define STOP_OPS 1000
#define COPIED_PERCENT 90

#define HAS_COUNTERS "SELECT count(*) FROM sqlite_schema WHERE name = 'sqlite_sequence'"

struct copy {
	struct worker *w;
	char dir[STORE_PATH_MAX], path[STORE_PATH_MAX + 16];
	bool adds_checksums;
	struct connection connection;
	struct applier applier;
	struct dedup dedup;
	sqlite3_stmt *remember, *forget;
	uint64_t read;	    /* the log has been read up to here */
	uint64_t applied;   /* the newest entry that has changed the copy */
	bool lost_counters; /* VACUUM has left out sqlite_sequence */
	/* Set by the store's thread when it has taken the offer: */
	atomic_bool finished;
	int code;
	struct err err;
};

static void remove_copy(const struct copy *c)
{
	const struct disk *disk = c->w->ns->store->disk;
	struct err ignored;

	disk->unlink(disk->ctx, c->path, &ignored);
}

/* Checks that VACUUM INTO preserves rowids, which SQLite's manual does not promise. */
static int check_rowids_stay(const struct copy *c, struct err *e)
{
	struct connection_options o = {.path = ":memory:",
				       .vfs = c->w->ns->store->vfs,
				       .attached_max = 1,
				       .statements_max = 8};
	struct connection probe;
	int64_t rowid = 0;
	int code = connection_open(&probe, &o, e);

	if (!code)
		code = own_sql_run(
			&probe, e,
			"PRAGMA synchronous=OFF; CREATE TABLE t(a); INSERT INTO t(rowid) "
			"VALUES(7); VACUUM INTO %Q; ATTACH %Q AS copy",
			c->path, c->path);
	if (!code)
		code = connection_int(&probe, "SELECT rowid FROM copy.t", 0, &rowid, e);
	connection_close(&probe);
	remove_copy(c);
	if (!code && rowid != 7)
		code = err_set(e, ERR_UNSUPPORTED, "SQLite %s changes rowids when it copies a file",
			       sqlite3_libversion());
	return code;
}

static int skip_hidden(void *ctx, int action, const char *a, const char *b, const char *db,
		       const char *within)
{
	(void)ctx, (void)b, (void)db, (void)within;
	return action == SQLITE_INSERT && slice_begins(slice_str(a), TREE_PREFIX) ? SQLITE_IGNORE
										  : SQLITE_OK;
}

static int watch_copying(void *copy)
{
	return worker_is_over(((struct copy *)copy)->w);
}

static int vacuum_into(struct copy *c, struct connection *file, struct err *e)
{
	char uri[3 * sizeof c->path + 32], *at = stpcpy(uri, "file:");

	if (!c->adds_checksums && !layer_checksums(connection_file(file)))
		return own_sql_run(file, e, "VACUUM INTO %Q", c->path);
	connection_want_checksums(file);
	for (const char *p = c->path; *p; p++)
		at += sprintf(at, "%%%02x", (unsigned char)*p);
	return own_sql_run(file, e, "VACUUM INTO '%s?" LAYER_URI_CHECKSUMS "=1'", uri);
}

static int copy_snapshot(struct copy *c, struct err *e)
{
	struct connection *file = &c->w->file;

	worker_report(c->w, ONLINE_READING, 0);
	state_pin(c->w->ns);
	sqlite3_set_authorizer(file->db, skip_hidden, NULL);
	sqlite3_progress_handler(file->db, STOP_OPS, watch_copying, c);
	int code = vacuum_into(c, file, e);
	sqlite3_progress_handler(file->db, 0, NULL, NULL);
	sqlite3_set_authorizer(file->db, classify_authorize, file);
	state_unpin(c->w->ns);
	return code;
}

/* VACUUM copies sqlite_sequence only if a table has AUTOINCREMENT. It is part of the replicated
 * state all the same: digests cover it, and later entries may write to it. */
static int keep_counter_table(struct copy *c, struct err *e)
{
	int64_t in_file = 0, in_copy = 0;

	if (connection_int(&c->w->file, HAS_COUNTERS, 0, &in_file, e) ||
	    connection_int(&c->connection, HAS_COUNTERS, 0, &in_copy, e))
		return e->code;
	c->lost_counters = in_file && !in_copy;
	return c->lost_counters
		       ? connection_exec(&c->connection,
					 "CREATE TABLE drover_counter(id INTEGER PRIMARY KEY "
					 "AUTOINCREMENT); DROP TABLE drover_counter",
					 e)
		       : 0;
}

static int copy_counters(struct copy *c, struct err *e)
{
	sqlite3_stmt *rows = NULL, *insert = NULL;
	struct connection *from = &c->w->file, *to = &c->connection;
	int code = connection_exec(to, "BEGIN; DELETE FROM sqlite_sequence", e);

	if (!code)
		code = connection_prepare(from, "SELECT name, seq FROM sqlite_sequence", &rows, e);
	if (!code)
		code = connection_prepare(to, "INSERT INTO sqlite_sequence VALUES(?, ?)", &insert,
					  e);
	while (!code && (code = own_sql_step(from, rows, e)) == 1)
		code = tree_pass(rows, to, insert, e);
	sqlite3_finalize(rows);
	sqlite3_finalize(insert);
	return code ? code : connection_exec(to, "COMMIT", e);
}

static int open_copy(struct copy *c, struct err *e)
{
	const struct store *s = c->w->ns->store;
	struct connection_options o = {.path = c->path,
				       .vfs = s->vfs,
				       .existing = true,
				       .cache_kib = CACHE_KIB,
				       .statements_max = 8};
	struct connection *to = &c->connection;
	int64_t applied = 0;

	if (connection_open(to, &o, e) || applier_init(&c->applier, to, 0, e) ||
	    applier_set_rules(to, false, e) ||
	    connection_exec(to, "PRAGMA journal_mode=OFF; PRAGMA secure_delete=OFF", e) ||
	    keep_counter_table(c, e) ||
	    connection_int(to, "SELECT applied FROM drover_meta", 0, &applied, e) ||
	    connection_prepare(to, DEDUP_REMEMBER, &c->remember, e) ||
	    connection_prepare(to, DEDUP_FORGET, &c->forget, e))
		return e->code;
	if (c->adds_checksums && !layer_checksums(connection_file(to)))
		return err_set(e, ERR_UNSUPPORTED, "its pages reserve space for another purpose");
	c->applied = (uint64_t)applied;
	return dedup_load(&c->dedup, to, e);
}

static void close_copy(struct copy *c)
{
	sqlite3_finalize(c->remember);
	sqlite3_finalize(c->forget);
	c->remember = c->forget = NULL;
	applier_done(&c->applier);
	connection_close(&c->connection);
}

static int apply_entry(void *copy, uint64_t index, uint64_t term, struct slice payload,
		       struct err *e)
{
	struct copy *c = copy;
	struct record_head head;
	struct applied done;

	if (index <= c->applied || !record_head_decode(payload, &head) ||
	    head.form != RECORD_FORM_BATCH || head.namespace != c->w->ns->id)
		return 0;
	if (atomic_load(&c->w->ns->online.closing))
		return worker_stopped(e);
	c->applied = index;
	int code = applier_run(&c->applier, payload, index, &c->dedup, &done, e);
	return code ? code
		    : own_sql_run(
			      &c->connection, e,
			      "UPDATE drover_meta SET applied=%llu, term=%llu, hlc=%llu WHERE id=1",
			      (unsigned long long)index, (unsigned long long)term,
			      (unsigned long long)done.hlc_us);
}

/* Applies what has been flushed to the namespace's file, at least up to entry `least`, and syncs.
 */
static int catch_up(struct copy *c, uint64_t least, struct err *e)
{
	struct namespace *ns = c->w->ns;
	const struct store_node *node = &ns->store->node;
	uint64_t to = state_keep_log(ns, c->read);
	int code = connection_exec(&c->connection, "BEGIN", e);

	to = to > least ? to : least;
	if (!code && to > c->read) {
		code = node->read_log(node->ctx, c->read + 1, to, apply_entry, c, e);
		c->read = to;
	}
	if (!code)
		code = dedup_flush(&c->dedup, &c->connection, c->remember, c->forget, e);
	return code ? code : connection_exec(&c->connection, "COMMIT", e);
}

/* The worker waits meanwhile, so its connection may be used. */
static int complete(struct namespace *ns, struct copy *c, struct err *e)
{
	char wanted[33], got[33];

	if (namespace_open(ns, e) || catch_up(c, ns->applied > c->applied ? ns->applied : 0, e))
		return e->code;
	if (c->applied != ns->applied)
		return err_set(e, ERR_STALE, "the copy is at entry %llu instead of %llu",
			       (unsigned long long)c->applied, (unsigned long long)ns->applied);
	if ((c->lost_counters && copy_counters(c, e)) ||
	    digest_definitions(&c->w->file, wanted, e) ||
	    digest_definitions(&c->connection, got, e))
		return e->code;
	if (strcmp(wanted, got) != 0)
		return err_set(
			e, ERR_UNSUPPORTED,
			"SQLite %s has changed the schema while copying the file, so the file "
			"stays as it is; please report this",
			sqlite3_libversion());
	return 0;
}

static int take_offer(struct namespace *ns, struct copy *c, struct err *e)
{
	bool begun = false;

	c->code = complete(ns, c, &c->err);
	close_copy(c);
	if (!c->code)
		c->code = files_replace(ns, c->path, NULL, &begun, &c->err);
	if (!c->code)
		c->code = namespace_open(ns, &c->err);
	int code = begun && c->code ? err_set(e, ERR_IO, "%s", c->err.text) : 0;
	atomic_store(&c->finished, true);
	return code;
}

int compact_finish(struct namespace *ns, struct err *e)
{
	struct store *s = ns->store;

	if (!ns->online.offer || pthread_mutex_trylock(&s->checkpointing) != 0)
		return 0;
	struct copy *c = atomic_exchange(&ns->online.offer, NULL);
	int code = c ? take_offer(ns, c, e) : 0;
	pthread_mutex_unlock(&s->checkpointing);
	return code;
}

/* Returns whether the store's thread has taken it. */
static bool offer(struct copy *c)
{
	struct online *o = &c->w->ns->online;
	const struct store_node *node = &c->w->ns->store->node;
	uint64_t until_us = clock_mono_us() + OFFER_US;

	o->offer = c;
	node->flush(node->ctx);
	while (!atomic_load(&c->finished)) {
		if (clock_mono_us() >= until_us && atomic_exchange(&o->offer, NULL))
			return false;
		usleep(1000);
	}
	return true;
}

static int hand_over(struct copy *c, struct err *e)
{
	int code = 0;

	worker_report(c->w, ONLINE_CATCHING_UP, COPIED_PERCENT);
	while (!code && !worker_is_over(c->w)) {
		uint64_t began_us = clock_mono_us();
		code = catch_up(c, 0, e);
		if (!code && clock_mono_us() < began_us + OFFER_AFTER_US && offer(c)) {
			if (c->code)
				*e = c->err;
			return c->code;
		}
	}
	return code ? code : worker_stopped(e);
}

/* Adds an eighth to the estimate, because the copy's pages are not quite full. */
int compact_check_space(struct worker *w, uint64_t used_bytes, struct err *e)
{
	const struct disk_budget *b = w->ns->store->o.budget;
	char dir[STORE_PATH_MAX];

	if (store_dir(w->ns->store, dir, sizeof dir, e))
		return e->code;
	uint64_t spare_bytes = b && b->measured ? (uint64_t)b->spare_bytes : WORKER_SPARE_BYTES;
	uint64_t bytes = used_bytes + used_bytes / 8 + spare_bytes;
	unsigned long long need_mib = (bytes >> 20) + 1, free_mib;

	/* Wait a little: the node may be about to free the log and WAL of preceding DELETEs. */
	for (unsigned waits = b && b->scarce ? SPACE_WAITS : 0;; waits--) {
		free_mib = disk_space(w->ns->store->disk, dir) >> 20;
		if (free_mib >= need_mib || waits == 0)
			break;
		usleep(DISK_BUDGET_STEP_MS * 1000);
	}
	if (free_mib >= need_mib)
		return 0;
	return err_set(
		e, ERR_LIMIT,
		"rewriting the database needs %llu MiB of free disk space, and there are "
		"%llu MiB; free %llu MiB or delete more rows, and run VACUUM or OPTIMIZE TABLE",
		need_mib, free_mib, need_mib - free_mib);
}

static int run(struct copy *c, struct err *e)
{
	struct namespace *ns = c->w->ns;

	c->read = state_keep_log(ns, UINT64_MAX);
	if (check_rowids_stay(c, e) || copy_snapshot(c, e) || open_copy(c, e) ||
	    disk_sync_file(ns->store->disk, c->path, e))
		return e->code;

	char path[STORE_PATH_MAX + 8];
	namespace_path(c->dir, ns->id, path, STORE_PATH_MAX);
	int file = release_hold(path), wal = release_hold(strcat(path, "-wal"));
	int code = hand_over(c, e);
	release_held(file);
	release_held(wal);
	return code;
}

int compact_file(struct worker *w, uint64_t used_bytes, bool adds_checksums, struct err *e)
{
	struct namespace *ns = w->ns;
	struct copy *c = calloc(1, sizeof *c);
	uint64_t began_ms = clock_mono_ms();

	if (!c)
		return err_set(e, ERR_NOMEM, "no memory to rewrite the database");
	c->w = w;
	c->adds_checksums = adds_checksums;
	dedup_init(&c->dedup, ns->store->o.sessions_max);
	int code = compact_check_space(w, used_bytes, e);
	if (!code)
		code = store_dir(ns->store, c->dir, sizeof c->dir, e);
	if (!code) {
		namespace_path(c->dir, ns->id, c->path, sizeof c->path);
		strcat(c->path, FILES_COPY_SUFFIX);
		remove_copy(c);
		store_vfs_sync_every(SYNC_BYTES, NULL, NULL);
		code = run(c, e);
		store_vfs_sync_every(0, NULL, NULL);
		close_copy(c);
		remove_copy(c);
	}
	state_release_log(ns);
	if (!code)
		log_info("store", "namespace %llu: rewrote its file to %s, in %llu ms",
			 (unsigned long long)ns->id,
			 adds_checksums ? "add checksums" : "return unused space",
			 (unsigned long long)(clock_mono_ms() - began_ms));
	dedup_done(&c->dedup);
	free(c);
	return code;
}
