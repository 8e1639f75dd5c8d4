#include "agent/store/online/space.h"

#include "agent/store/namespace/state.h"
#include "agent/store/online/compact.h"
#include "agent/store/snapshot/snapshot.h"
#include "agent/store/sqlite/frames.h"
#include "agent/store/sqlite/own_sql.h"
#include "common/clock.h"

#include <stdlib.h>
#include <unistd.h>

#define PAGE_BYTES 4096
#define WASTE_PERCENT 30
#define REQUESTED_PERCENT 8 /* SQLite does not fill pages completely */
#define DELETED_PER_PAGE 2  /* deleted rows per page before the file is scanned */
#define QUIET_US 2000000    /* without deletions */
#define QUIET_WAIT_MAX_US 20000000
#define STOP_OPS 100
#define WAL_KEEP_BYTES (512 << 20) /* more than it needs between two checkpoints */
#define WAL_STEP_BYTES (4 << 20)

struct usage {
	int64_t file_bytes, used_bytes;
};

static int64_t step_int(struct namespace *ns, enum namespace_sql which)
{
	sqlite3_stmt *stmt = ns->sql[which];
	int64_t value = sqlite3_step(stmt) == SQLITE_ROW ? sqlite3_column_int64(stmt, 0) : 0;

	sqlite3_reset(stmt);
	return value;
}

void space_watch(struct namespace *ns)
{
	struct online *o = &ns->online;
	uint64_t least_bytes = atomic_load(&ns->store->compact_bytes);

	atomic_fetch_add(&o->deleted, ns->capture.deleted + ns->applier.deleted);
	ns->capture.deleted = ns->applier.deleted = 0;
	if (!least_bytes)
		return;
	int64_t unused = step_int(ns, SQL_FREE_PAGES);
	uint64_t deleted = atomic_load(&o->deleted), least_pages = least_bytes / PAGE_BYTES;

	if (unused < o->free_pages)
		o->free_pages = unused;
	/* SQLite compiles PRAGMA page_count each time, so wait for a noticeable change. */
	int64_t waste = unused + (int64_t)deleted;
	if ((uint64_t)llabs(waste - o->waste_seen) < least_pages / 16)
		return;
	o->waste_seen = waste;
	int64_t pages = step_int(ns, SQL_PAGE_COUNT);
	if ((uint64_t)pages * PAGE_BYTES < least_bytes)
		return;
	bool freed = unused >= pages / 4 && unused >= o->free_pages + pages / 10;
	bool thinned = deleted - o->deleted_seen >= (uint64_t)pages * DELETED_PER_PAGE;

	if (freed)
		o->free_pages = unused;
	if (thinned) {
		o->deleted_seen = deleted;
		atomic_store(&o->has_gaps, true);
	}
	if (freed || thinned)
		online_tidy(ns);
}

static int wait_for_quiet(struct worker *w, struct err *e)
{
	const atomic_uint_fast64_t *deleted = &w->ns->online.deleted;
	uint64_t began_us = clock_mono_us(), quiet_us = began_us, seen = atomic_load(deleted);

	while (clock_mono_us() < quiet_us + QUIET_US && quiet_us < began_us + QUIET_WAIT_MAX_US) {
		if (worker_is_over(w))
			return worker_stopped(e);
		usleep(WORKER_IDLE_US);
		if (atomic_load(deleted) != seen)
			quiet_us = clock_mono_us();
		seen = atomic_load(deleted);
	}
	return 0;
}

static int is_over(void *worker)
{
	return worker_is_over(worker);
}

static int read_usage(struct worker *w, bool gaps, struct usage *u, struct err *e)
{
	int code = own_sql_int(&w->file, &u->file_bytes, e,
			       "SELECT page_count * %d FROM pragma_page_count", PAGE_BYTES);

	if (!code)
		code = own_sql_int(
			&w->file, &u->used_bytes, e,
			"SELECT max(%lld - freelist_count * %d - (SELECT total(drover_size("
			"name, 0) ->> 1) FROM sqlite_schema WHERE name GLOB '" TREE_PREFIX
			"*'), 0) FROM pragma_freelist_count",
			(long long)u->file_bytes, PAGE_BYTES);
	if (code || !gaps || u->used_bytes < u->file_bytes / 2)
		return code;
	state_pin(w->ns);
	sqlite3_progress_handler(w->file.db, STOP_OPS, is_over, w);
	/* A root page stays, however empty it is. */
	code = own_sql_int(&w->file, &u->used_bytes, e,
			   "SELECT sum(pgsize - iif(path = '/', 0, unused)) FROM dbstat WHERE name "
			   "NOT GLOB '" TREE_PREFIX "*'");
	sqlite3_progress_handler(w->file.db, 0, NULL, NULL);
	state_unpin(w->ns);
	return code;
}

static int measure(struct worker *w, bool gaps, struct usage *u, struct err *e)
{
	int code = worker_begin_turn(w, e); /* makes the writer commit its deletions */

	if (code)
		return code;
	worker_end_turn(w, 0);
	code = connection_exec(&w->file, "BEGIN", e);
	if (!code)
		code = read_usage(w, gaps, u, e);
	connection_exec(&w->file, "ROLLBACK", NULL);
	return code;
}

static bool wastes(const struct usage *u, unsigned percent, uint64_t least_bytes)
{
	int64_t waste = u->file_bytes - u->used_bytes;

	return waste * 100 >= u->file_bytes * percent && waste >= (int64_t)least_bytes;
}

int space_reclaim(struct worker *w, bool requested, struct err *e)
{
	uint64_t least_bytes = atomic_load(&w->ns->store->compact_bytes);
	struct online *o = &w->ns->online;
	struct usage u = {0};

	if (!requested && !least_bytes)
		return 0;
	int code = measure(w, requested, &u, e);
	if (code)
		return code;
	if (requested)
		return wastes(&u, REQUESTED_PERCENT, PAGE_BYTES)
			       ? compact_file(w, (uint64_t)u.used_bytes, false, e)
			       : 0;

	if (!wastes(&u, WASTE_PERCENT, least_bytes) && !atomic_load(&o->has_gaps))
		return 0;
	code = wait_for_quiet(w, e);
	if (!code)
		code = measure(w, atomic_exchange(&o->has_gaps, false), &u, e);
	if (code || !wastes(&u, WASTE_PERCENT, least_bytes))
		return code;
	return compact_file(w, (uint64_t)u.used_bytes, false, e);
}

/* 0: not known. */
static int64_t wal_file_bytes(sqlite3 *db)
{
	sqlite3_file *wal = NULL;
	sqlite3_int64 bytes = 0;

	sqlite3_file_control(db, "main", SQLITE_FCNTL_JOURNAL_POINTER, &wal);
	return wal && wal->pMethods && wal->pMethods->xFileSize(wal, &bytes) == SQLITE_OK ? bytes
											  : 0;
}

bool space_wal_is_long(sqlite3 *db)
{
	return wal_file_bytes(db) > WAL_KEEP_BYTES;
}

/* With the write lock held, nothing after the last committed frame is in use. */
static int cut_wal(struct worker *w, void *unused, uint64_t until_us, struct err *e)
{
	int64_t bytes = wal_file_bytes(w->file.db);
	struct frames f;

	(void)unused;
	if (frames_locate(&f, w->file.db, e))
		return e->code;
	int64_t keep =
		frames_wal_bytes(&f) > WAL_KEEP_BYTES ? frames_wal_bytes(&f) : WAL_KEEP_BYTES;
	while (bytes > keep && clock_mono_us() < until_us) {
		bytes = bytes - WAL_STEP_BYTES > keep ? bytes - WAL_STEP_BYTES : keep;
		if (f.wal->pMethods->xTruncate(f.wal, bytes) != SQLITE_OK) {
			int cause = 0;
			f.wal->pMethods->xFileControl(f.wal, SQLITE_FCNTL_LAST_ERRNO, &cause);
			return err_sys(e, ERR_IO, cause, "cannot truncate the file");
		}
	}
	return bytes <= keep;
}

int space_shorten_wal(struct worker *w, struct err *e)
{
	return space_wal_is_long(w->file.db) ? worker_repeat(w, cut_wal, NULL, e) : 0;
}
