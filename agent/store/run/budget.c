#include "agent/store/run/budget.h"

#include "agent/store/base/disk_budget.h"
#include "agent/store/namespace/state.h"
#include "agent/store/rows/large_write.h"
#include "agent/store/sqlite/frames.h"
#include "agent/store/sqlite/pages.h"

#define PAGE_BYTES 4096
#define FRAME_BYTES (PAGE_BYTES + 24)
#define MIB (INT64_C(1) << 20)
#define FAR_BYTES (512 * MIB) /* more than is written between two measurements */
/* A write of this size may use the space of the log's next segment, so that deleting works on a
 * disk that another program has filled. */
#define SMALL_BYTES (2 * MIB)

#define WAY_OUT "DELETE, DROP and TRUNCATE still work, and later writes reuse the space"
#define SMALLER "write or delete in smaller batches, use DROP or TRUNCATE, or free some space"

struct cost {
	int64_t bytes;
	int64_t new_pages;  /* since the last flush */
	int64_t owed_bytes; /* of earlier pages that are only in the WAL */
};

static struct slice payload_of(const struct capture *k)
{
	return slice_of(k->out->data + k->start, k->out->len - k->start);
}

static int64_t dirty_bytes(const struct namespace *ns)
{
	return (int64_t)pages_pinned(ns->connection.db) * FRAME_BYTES;
}

static int64_t log_and_wal_bytes(const struct namespace *ns)
{
	const struct capture *k = &ns->capture;

	return (int64_t)(payload_of(k).n + large_write_bytes(k->large)) + dirty_bytes(ns);
}

/* A schema change or a large write may have moved any number of pages from the cache to the WAL. */
static bool is_far_from_limit(const struct run *run, const struct disk_budget *b)
{
	return b->growth == GROWTH_ALLOWED && !run->defines && !run->ns->capture.large &&
	       b->usable_bytes > FAR_BYTES + 2 * log_and_wal_bytes(run->ns);
}

static int measure(struct namespace *ns, struct cost *ret_cost, struct err *e)
{
	struct connection *c = &ns->connection;
	sqlite3_int64 file_bytes = 0;
	struct frames flushed;
	int64_t pages = 0;

	if (connection_int(c, "PRAGMA page_count", 0, &pages, e) ||
	    frames_locate(&flushed, c->db, e) || frames_measure(&flushed, e))
		return e->code;
	if (flushed.file->pMethods->xFileSize(flushed.file, &file_bytes) != SQLITE_OK)
		return err_set(e, ERR_IO, "cannot read the size of %s",
			       sqlite3_db_filename(c->db, "main"));
	int64_t new_pages = pages > flushed.pages ? pages - flushed.pages : 0;
	*ret_cost = (struct cost){.bytes = log_and_wal_bytes(ns) + new_pages * PAGE_BYTES,
				  .new_pages = new_pages,
				  .owed_bytes = (int64_t)flushed.pages * PAGE_BYTES - file_bytes};
	return 0;
}

static int64_t free_bytes(const struct store *s)
{
	uint64_t bytes = disk_space(s->disk, s->dir);

	return bytes < INT64_MAX ? (int64_t)bytes : INT64_MAX;
}

static int64_t usable_bytes(const struct store *s, const struct cost *cost)
{
	const struct disk_budget *b = s->o.budget;
	int64_t left = free_bytes(s);

	if (b->growth == GROWTH_DENIED_BY_VOTERS && b->voters_bytes < left)
		left = b->voters_bytes;
	/* The node's figure covers all files, but may be out of date. */
	left -= b->stop_bytes +
		(cost->owed_bytes > b->owed_bytes ? cost->owed_bytes : b->owed_bytes);
	return b->growth != GROWTH_ALLOWED && cost->bytes <= SMALL_BYTES ? left
									 : left - b->log_bytes;
}

/* Of a large write, only the last part is looked at. */
static bool mostly_deletes(const struct capture *k)
{
	uint64_t written = 0, deleted = 0;
	struct record_iter it;
	struct record r;

	if (!record_iter_init(&it, payload_of(k)))
		return false;
	while (record_next(&it, &r) == 1) {
		written += r.kind == RECORD_INSERT || r.kind == RECORD_UPDATE;
		deleted += r.kind == RECORD_DELETE;
	}
	return written == 0 || written < deleted;
}

static bool may_grow(const struct run *run, int64_t pages)
{
	return pages == 0 || run->ns->store->o.budget->growth == GROWTH_ALLOWED ||
	       (pages <= BUDGET_SLACK_PAGES &&
		(run->defines || run->files || mostly_deletes(&run->ns->capture)));
}

static int refuse_growth(const struct store *s, struct err *e)
{
	if (s->o.budget->growth == GROWTH_DENIED_BY_VOTERS)
		return err_set(e, ERR_DISK_FULL,
			       "the disks of too many voters are nearly full, and this write would "
			       "enlarge the database; " WAY_OUT);
	return err_set(e, ERR_DISK_FULL,
		       "the disk of node %s is nearly full, and this write would enlarge the "
		       "database; " WAY_OUT,
		       s->o.node_name);
}

static int refuse_size(const struct store *s, int64_t bytes, int64_t usable, struct err *e)
{
	bool others = s->o.budget->growth == GROWTH_DENIED_BY_VOTERS;

	return err_set(e, ERR_DISK_FULL,
		       "this write needs %lld MiB of disk space while it runs, and %s%s can spare "
		       "%lld MiB; " SMALLER,
		       (long long)((bytes + MIB - 1) / MIB), others ? "the voters" : "node ",
		       others ? "" : s->o.node_name, (long long)(usable > 0 ? usable / MIB : 0));
}

/* SQLite may have written pages of an undone request to the WAL. Marks the WAL as not empty, so
 * that a checkpoint truncates it. */
static void note_wal_written(struct namespace *ns)
{
	pthread_mutex_lock(&ns->store->lock);
	ns->wal_is_empty = false;
	pthread_mutex_unlock(&ns->store->lock);
}

int budget_admit(struct run *run, struct err *e)
{
	struct namespace *ns = run->ns;
	struct store_request *r = run->r;
	const struct disk_budget *b = ns->store->o.budget;
	struct cost cost = {0};

	if (!b || !b->measured || is_far_from_limit(run, b))
		return 0;
	int code = measure(ns, &cost, e);
	if (code)
		return code;
	int64_t usable = usable_bytes(ns->store, &cost);
	bool grows = !may_grow(run, cost.new_pages);
	if (!grows && cost.bytes <= usable)
		return 0;
	note_wal_written(ns);
	if (b->stopped) {
		r->lacks_space = true;
		return err_set(e, ERR_DISK_FULL, DISK_FULL_TEXT, ns->store->o.node_name,
			       ns->store->dir);
	}
	/* The cost includes that of the other writes since the last flush. */
	if (ns->changed) {
		r->awaits = AWAITS_FLUSH;
		return err_set(e, ERR_BUSY, "deferred until its need of disk space is known");
	}
	/* Each try executes the write again. */
	unsigned waits = cost.bytes < b->scarce_bytes ? BUDGET_WAITS_MAX : 1;
	if (!grows && (b->scarce || usable < b->scarce_bytes) && r->space_waits < waits) {
		r->space_waits++;
		r->awaits = AWAITS_SPACE;
		return err_set(e, ERR_BUSY, "deferred until disk space has been returned");
	}
	r->lacks_space = true;
	return grows ? refuse_growth(ns->store, e) : refuse_size(ns->store, cost.bytes, usable, e);
}

/* Only while space is scarce: the frequent flushes then leave few dirty pages of other requests. */
int budget_admit_step(struct run *run, struct err *e)
{
	const struct store *s = run->ns->store;
	const struct disk_budget *b = s->o.budget;

	if (!b || !b->measured || !run->modifies)
		return 0;
	int64_t bytes = dirty_bytes(run->ns);
	if (bytes <= SMALL_BYTES || bytes <= b->usable_bytes || !b->scarce)
		return 0;
	int64_t usable = free_bytes(s) - b->stop_bytes;
	run->r->lacks_space = bytes > usable;
	return bytes > usable ? refuse_size(s, bytes, usable, e) : 0;
}

bool budget_wants_flush(struct store *s, uint64_t log_bytes)
{
	const struct disk_budget *b = s->o.budget;
	uint64_t rows = 0;

	if (!b || !b->measured || b->usable_bytes > FAR_BYTES || s->unfinished)
		return false;
	for (size_t i = 0; b->scarce && i < s->namespaces_n; i++)
		rows += s->namespaces[i]->rows;
	return log_bytes + rows * PAGE_BYTES >= SMALL_BYTES / 2;
}

bool budget_awaits_checkpoint(struct store *s)
{
	const struct disk_budget *b = s->o.budget;
	struct store_stats stats;

	store_stats(s, &stats);
	int64_t owed = (int64_t)stats.owed_bytes;
	return stats.sqlite_wal_bytes > 0 &&
	       free_bytes(s) < b->stop_bytes + 2 * SMALL_BYTES +
				       (owed > b->owed_bytes ? owed : b->owed_bytes);
}

bool budget_wants_rollback(const struct namespace *ns)
{
	const struct store *s = ns->store;
	const struct disk_budget *b = s->o.budget;

	if (!b || !b->measured || s->offload || s->offline_node || ns->not_retained)
		return false;
	return dirty_bytes(ns) > (b->scarce ? SMALL_BYTES / 4 : b->usable_bytes / 2);
}

void budget_explain(struct namespace *ns, struct store_request *r)
{
	const struct store *s = ns->store;
	const struct disk_budget *b = s->o.budget;

	if (r->lacks_space)
		return;
	/* If the disk is full unnoticed, the next commit fails at the latest. */
	if (!b || !b->measured || (!b->scarce && free_bytes(s) >= b->stop_bytes)) {
		r->status = r->err.code = ERR_SQL;
		return;
	}
	note_wal_written(ns);
	err_wrap(&r->err, "the disk of node %s has no space for this write; " SMALLER,
		 s->o.node_name);
}
