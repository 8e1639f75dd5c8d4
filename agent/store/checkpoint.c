#include "agent/store/namespace/state.h"
#include "agent/store/sqlite/vfs.h"
#include "agent/store/store.h"
#include "agent/store/transaction/frozen.h"
#include "common/mark.h"

#include <stdlib.h>

#define FRAME_BYTES (4096 + 24)
#define RESET_WAIT_MS 500 /* maximum delay of the writer's next transaction */
#define LATE_WAIT_MS 20	  /* the same, if a snapshot has begun meanwhile */
#define CALM_MS 200	  /* maximum delay of transactions that want a snapshot */
/* passes over the WAL before the writer is held, to move what it wrote during the last pass */
#define PASSES_MAX 12
#define PASS_BYTES (1u << 20)
#define SYNC_BYTES (2u << 20) /* syncing more at once would delay the log's syncs */

/* The state at the beginning of a round: all entries up to `safe` were committed in SQLite then. */
struct checkpoint_round {
	uint64_t safe;
	struct namespace **changed;
	struct commits {
		uint64_t flushes, committed, durable;
	} * commits;
	size_t n;
};

static int round_begin(struct store *s, bool truncates, struct checkpoint_round *ret_round,
		       struct err *e)
{
	struct checkpoint_round r = {0};

	pthread_mutex_lock(&s->lock);
	r.changed = calloc(s->namespaces_n + 1, sizeof *r.changed);
	r.commits = calloc(s->namespaces_n + 1, sizeof *r.commits);
	r.safe = s->applied;
	for (size_t i = 0; i < s->namespaces_n && r.changed && r.commits; i++) {
		struct namespace *ns = s->namespaces[i];
		if (ns->dirty_from <= r.safe)
			r.safe = ns->dirty_from - 1;
		if (ns->log_kept < r.safe)
			r.safe = ns->log_kept;
		if (ns->log_kept_for_repair < r.safe)
			r.safe = ns->log_kept_for_repair;
		/* Nothing syncs its last commits any more, so a restart may need their entries. */
		if (ns->copy.stopped && !ns->dropped && ns->flushes > ns->synced)
			r.safe = 0;
		bool is_long = truncates && ns->has_file && !ns->wal_is_empty;
		if (!ns->dropped && !ns->copy.stopped && (ns->flushes > ns->synced || is_long)) {
			r.changed[r.n] = ns;
			r.commits[r.n++] =
				(struct commits){ns->flushes, ns->committed, ns->durable};
		}
	}
	pthread_mutex_unlock(&s->lock);
	if (!r.changed || !r.commits) {
		free(r.changed);
		free(r.commits);
		return err_set(e, ERR_NOMEM, "no memory for a checkpoint");
	}
	*ret_round = r;
	return 0;
}

/* Makes the writer wait before its next transaction. false: a snapshot holds the namespace, and
 * would make the writer wait for too long. */
static bool close_gate(struct namespace *ns)
{
	struct store *s = ns->store;

	pthread_mutex_lock(&s->lock);
	bool free = ns->pins == 0 && ns->views == 0;
	ns->gate = free;
	pthread_mutex_unlock(&s->lock);
	return free;
}

static void open_gate(struct namespace *ns)
{
	struct store *s = ns->store;

	pthread_mutex_lock(&s->lock);
	ns->gate_awaited = false;
	ns->gate = false;
	pthread_cond_broadcast(&s->gate);
	pthread_mutex_unlock(&s->lock);
}

/* Syncs the WAL itself, for when readers prevent a checkpoint from moving all of it. */
static int sync_wal(struct connection *c, struct err *e)
{
	sqlite3_file *file = NULL;

	sqlite3_file_control(c->db, "main", SQLITE_FCNTL_JOURNAL_POINTER, &file);
	if (!file || !file->pMethods)
		return 0; /* there is no WAL: nothing is outside the file */
	if (file->pMethods->xSync(file, SQLITE_SYNC_NORMAL) != SQLITE_OK)
		return err_set(e, ERR_IO, "cannot sync the WAL of %s",
			       sqlite3_db_filename(c->db, "main"));
	return 0;
}

static int checkpoint_failed(struct connection *c, struct err *e)
{
	connection_error(c, e);
	return err_wrap(e, "checkpoint of %s", sqlite3_db_filename(c->db, "main"));
}

/* SQLite syncs the file only when a checkpoint has moved everything. While the writer is active,
 * only the last checkpoint does so, with the writer held, so the file is synced here before. */
static int sync_moved(struct connection *c, struct err *e)
{
	sqlite3_file *file = NULL;

	sqlite3_file_control(c->db, "main", SQLITE_FCNTL_FILE_POINTER, &file);
	if (file && file->pMethods && file->pMethods->xSync(file, SQLITE_SYNC_NORMAL) != SQLITE_OK)
		return err_set(e, ERR_IO, "cannot sync %s", sqlite3_db_filename(c->db, "main"));
	return 0;
}

/* Moves a long WAL into the file in several passes, until little is left. What the writer adds
 * during a pass would otherwise have to be moved while the writer is held. */
static int catch_up(struct connection *c, int frames, struct err *e)
{
	int code = sync_moved(c, e);

	for (int pass = 0; pass < PASSES_MAX && !code; pass++) {
		int before = frames, moved = 0;
		int rc = sqlite3_wal_checkpoint_v2(c->db, "main", SQLITE_CHECKPOINT_PASSIVE,
						   &frames, &moved);
		if (rc != SQLITE_OK && rc != SQLITE_BUSY)
			return checkpoint_failed(c, e);
		code = sync_moved(c, e);
		if ((int64_t)(frames - before) * FRAME_BYTES < PASS_BYTES)
			break;
	}
	return code;
}

static void set_calm(struct namespace *ns, bool calm)
{
	pthread_mutex_lock(&ns->store->lock);
	ns->calm = calm;
	pthread_mutex_unlock(&ns->store->lock);
}

static bool has_snapshots(const struct namespace *ns)
{
	pthread_mutex_lock(&ns->store->lock);
	bool any = ns->views > 0;
	pthread_mutex_unlock(&ns->store->lock);
	return any;
}

/* Through the VFS, which has the simulator's clock. */
static void sleep_one_ms(const struct namespace *ns)
{
	sqlite3_vfs *vfs = sqlite3_vfs_find(ns->store->vfs);

	vfs->xSleep(vfs, 1000);
}

/* Open transactions that read a snapshot prevent the WAL from restarting, and they can end only
 * while the writer works. So before the writer is held, new snapshots wait until the last of them
 * has written or ended. false: one takes too long. */
static bool calm_down(struct namespace *ns)
{
	set_calm(ns, true);
	for (int waited_ms = 0; has_snapshots(ns); waited_ms++) {
		if (waited_ms == CALM_MS)
			return false;
		sleep_one_ms(ns);
	}
	return true;
}

/* SQLite's busy handler. A snapshot that was admitted just before the gate closed may begin after
 * it. If its transaction needs the writer, waiting for it only stalls all clients. */
static int on_busy(void *ctx, int waited_ms)
{
	struct namespace *ns = ctx;

	if (waited_ms >= (has_snapshots(ns) ? LATE_WAIT_MS : RESET_WAIT_MS))
		return false;
	sleep_one_ms(ns);
	return true;
}

/* The WAL has grown long: holds the writer between two transactions, empties the WAL and restarts
 * it. If readers stay too long that is not an error; it is tried again when the WAL has grown
 * more. */
static int reset_wal(struct namespace *ns, struct connection *c, int *frames, int mode,
		     struct err *e)
{
	int left = 0, moved = 0, code = catch_up(c, *frames, e);
	bool calm = !code && calm_down(ns);

	ns->reset_frames = *frames + *frames / 4;
	if (!calm || !close_gate(ns)) {
		set_calm(ns, false);
		return code;
	}
	MARK(checkpoint_starts_the_wal_over);
	sqlite3_busy_handler(c->db, on_busy, ns);
	int rc = sqlite3_wal_checkpoint_v2(c->db, "main", mode, &left, &moved);
	code = rc == SQLITE_OK || rc == SQLITE_BUSY ? 0 : checkpoint_failed(c, e);
	if (rc == SQLITE_OK)
		ns->reset_frames = 0;
	if (rc == SQLITE_OK && mode == SQLITE_CHECKPOINT_TRUNCATE)
		*frames = 0;
	open_gate(ns);
	set_calm(ns, false);
	return code;
}

static sqlite3_int64 file_bytes(struct connection *c, int which)
{
	sqlite3_file *file = NULL;
	sqlite3_int64 size = 0;

	sqlite3_file_control(c->db, "main", which, &file);
	if (file && file->pMethods)
		file->pMethods->xFileSize(file, &size);
	return size;
}

static void note_sizes(struct namespace *ns, struct connection *c, int frames)
{
	sqlite3_int64 size = file_bytes(c, SQLITE_FCNTL_FILE_POINTER);
	bool wal_is_empty = file_bytes(c, SQLITE_FCNTL_JOURNAL_POINTER) == 0;

	pthread_mutex_lock(&ns->store->lock);
	if (!ns->dropped) {
		ns->data_bytes = (uint64_t)size;
		ns->wal_is_empty = wal_is_empty;
		if (frames >= 0)
			ns->wal_bytes = (uint64_t)frames * FRAME_BYTES;
	}
	pthread_mutex_unlock(&ns->store->lock);
}

/* For a file that this process has not written to. 0 if that cannot be read. */
static uint64_t entry_in_file(struct connection *c)
{
	int64_t applied = 0;
	struct err ignored;

	connection_int(c, "SELECT applied FROM drover_meta", 0, &applied, &ignored);
	return (uint64_t)applied;
}

static int checkpoint_one(struct store *s, struct namespace *ns, struct commits *commits,
			  uint64_t restart_bytes, struct err *e)
{
	struct connection c;
	char path[STORE_PATH_MAX];
	int frames = 0, moved = 0;
	int64_t version;

	namespace_path(s->dir, ns->id, path, sizeof path);
	struct connection_options o = {
		.path = path, .vfs = s->vfs, .statements_max = 8, .existing = true};
	int code = connection_open(&c, &o, e);
	if (code) /* nothing was started; the next round tries again */
		return e->code = code == ERR_IO ? ERR_NOT_FOUND : code;
	sqlite3_busy_timeout(c.db, RESET_WAIT_MS);
	/* PRAGMA synchronous would parse the schema. Checkpoints sync alike in NORMAL and FULL. */
	code = connection_exec(&c, "PRAGMA wal_autocheckpoint=0", e);
	if (!code) /* opens the WAL */
		code = connection_int(&c, "PRAGMA schema_version", 0, &version, e);
	if (!code && !commits->committed && !commits->durable)
		commits->committed = entry_in_file(&c);
	if (!code) {
		int rc = sqlite3_wal_checkpoint_v2(c.db, "main", SQLITE_CHECKPOINT_PASSIVE, &frames,
						   &moved);
		if (rc != SQLITE_OK && rc != SQLITE_BUSY)
			code = checkpoint_failed(&c, e);
	}
	/* Both numbers are -1 if another connection held the checkpoint lock. */
	if (!code && (moved < frames || frames < 0)) {
		MARK(checkpoint_kept_back_by_readers);
		code = sync_wal(&c, e);
	}
	if (!code && restart_bytes == STORE_TRUNCATE_WALS)
		code = reset_wal(ns, &c, &frames, SQLITE_CHECKPOINT_TRUNCATE, e);
	else if ((uint64_t)frames * FRAME_BYTES < restart_bytes)
		ns->reset_frames = 0; /* the WAL has restarted */
	else if (!code && frames >= ns->reset_frames)
		code = reset_wal(ns, &c, &frames, SQLITE_CHECKPOINT_RESTART, e);
	if (!code) {
		note_sizes(ns, &c, frames);
		pthread_mutex_lock(&s->lock);
		if (commits->flushes > ns->synced)
			ns->synced = commits->flushes;
		pthread_mutex_unlock(&s->lock);
	}
	if (code)
		connection_keep_wal(&c);
	connection_close(&c);
	return code;
}

static bool dropped(struct store *s, struct namespace *ns)
{
	pthread_mutex_lock(&s->lock);
	bool is = ns->dropped;
	pthread_mutex_unlock(&s->lock);
	return is;
}

static void note_durable(struct store *s, const struct checkpoint_round *r)
{
	pthread_mutex_lock(&s->lock);
	for (size_t i = 0; i < r->n; i++) {
		struct namespace *ns = r->changed[i];
		uint64_t entry = r->commits[i].committed;
		/* During a repair, `durable` must not pass log_kept_for_repair, because the
		 * replacement file may end at that entry. */
		if (entry > ns->durable && entry <= ns->log_kept_for_repair) {
			ns->durable = entry;
			ns->unsaved = true;
		}
	}
	pthread_mutex_unlock(&s->lock);
}

static int run_round(struct store *s, uint64_t restart_bytes, struct err *e)
{
	struct checkpoint_round r = {0};
	bool advances = false;
	int code = round_begin(s, restart_bytes == STORE_TRUNCATE_WALS, &r, e);

	if (code)
		return code;
	for (size_t i = 0; i < r.n && !code; i++) {
		code = checkpoint_one(s, r.changed[i], &r.commits[i], restart_bytes, e);
		if (code)
			r.commits[i].committed = 0;
		advances |= r.commits[i].committed > r.commits[i].durable;
		/* The namespace may be dropped during the round; there is then nothing to sync. */
		if (code && dropped(s, r.changed[i]))
			code = 0;
		/* The others are still checkpointed, but the log is kept. */
		if (code == ERR_CORRUPT && e->detail.reason == REASON_DAMAGED && s->node.damaged) {
			store_note_error(s, r.changed[i]->id, e);
			r.safe = 0;
			code = 0;
		}
	}
	if (r.safe <= store_durable(s))
		r.safe = 0;
	/* Sync the directory first: a synced file whose name is not synced would be lost in a power
	 * failure, and the log would not be applied to it again. */
	if (!code && (r.safe || advances)) {
		code = s->disk->sync_dir(s->disk->ctx, s->dir, e);
		if (!code) {
			note_durable(s, &r);
			code = damage_save(s, r.safe, e);
		}
		if (!code && r.safe) {
			pthread_mutex_lock(&s->lock);
			s->durable = r.safe;
			pthread_mutex_unlock(&s->lock);
		}
	}
	free(r.changed);
	free(r.commits);
	return code;
}

/* A checkpoint can take seconds, and the next pass would sync all that the WAL gained meanwhile. */
static void write_out(void *store)
{
	store_write_out(store);
}

int store_checkpoint(struct store *s, uint64_t restart_bytes, struct err *e)
{
	struct err local = {0};

	frozen_expire(s->frozen);
	pthread_mutex_lock(&s->checkpointing);
	store_vfs_sync_every(SYNC_BYTES, write_out, s);
	int code = run_round(s, restart_bytes, e ? e : &local);
	store_vfs_sync_every(0, NULL, NULL);
	pthread_mutex_unlock(&s->checkpointing);
	return code;
}
