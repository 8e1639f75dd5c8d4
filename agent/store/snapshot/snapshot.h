/* Copies a group's state at one index while writes go on, and installs copies that came from other
 * nodes.
 *
 * store_snapshot_begin() fixes the state: the snapshot contains exactly the entries up to
 * store_snapshot_index(). It neither copies nor opens anything. Each namespace's state is preserved
 * by a read transaction on its file. The copier opens it when it comes to that file, or the store's
 * thread does before it first writes there again. So only namespaces that are written during a copy
 * cost file descriptors (two each, while the copy runs), however many namespaces there are.
 *
 * A file is copied beside its writer as follows. An open read transaction fixes a frame number M of
 * SQLite's WAL (walformat.html).
 *   - If some frames up to M are not in the file yet, the WAL does not restart until the
 *     transaction ends, and no checkpoint moves a frame newer than M into the file. Each page is
 *     then in the WAL, at its newest frame up to M, or, if it has none, unchanged in the file.
 *   - If all of them are in the file already, no checkpoint writes to the file until the
 *     transaction ends, even if the WAL restarts. The file alone is then the state.
 *
 * All reading uses the connection's own file handles, because opening and closing a database file
 * outside SQLite would drop its locks.
 *
 * While a namespace is held like this, its WAL grows, and checkpoints do not stop the writer in
 * order to restart the WAL (store_checkpoint).
 *
 * A copy is synced in pieces. After each piece it pauses for as long as the disk took, so that
 * syncs of the log are not delayed much.
 *
 * Lifetime: a snapshot is freed before its store.
 */
#ifndef DROVER_AGENT_STORE_SNAPSHOT_SNAPSHOT_H
#define DROVER_AGENT_STORE_SNAPSHOT_SNAPSHOT_H

#include "agent/store/base/options.h"
#include "agent/store/base/request.h"
#include "agent/store/snapshot/manifest.h"

struct store_snapshot;

/* Store's thread, right after store_flush(s, 0) with nothing speculative: fixes the state of all
 * namespaces at store_applied(). ERR_BUSY: something is speculative or not flushed; ERR_NOMEM;
 * ERR_CORRUPT: a copy is damaged (damage.h). Several snapshots may be open at once. */
int store_snapshot_begin(struct store *s, struct store_snapshot **ret, struct err *e);
uint64_t store_snapshot_index(const struct store_snapshot *p);

/* Any one thread, once, while the writer goes on: creates the directory `dir` (whose parent exists)
 * and copies all namespaces into it as SQLite files ns-<id>.db. Each is complete without -wal, in
 * WAL journal mode, and synced. The directory is synced too, but not its name in its parent. Fills
 * *ret with group, index, files, dropped ids, time and id; the caller adds term and configuration
 * before manifest_save().
 *
 * Omits namespaces that no entry has changed, and dropped ones (they are among the dropped ids).
 *
 * `stop` is called between pieces of 1 MiB; if it returns true, the call ends with ERR_CLOSED.
 * ERR_EXISTS: the directory exists already. ERR_CLOSED: the store has moved to another directory
 * (store_replace); begin a new snapshot. ERR_DISK_FULL, ERR_IO, ERR_NOMEM; ERR_CORRUPT: the file
 * itself is damaged. On failure the written files are removed as far as possible; a directory
 * without a manifest counts as incomplete anyway. */
int store_snapshot_write(struct store_snapshot *p, const char *dir, struct manifest *ret,
			 bool (*stop)(void *ctx), void *ctx, struct err *e);
struct store_snapshot_progress {
	uint64_t done_bytes, total_bytes; /* total: as far as known; files may still grow */
};
/* Any thread, while it is written. */
void store_snapshot_progress(struct store_snapshot *p, struct store_snapshot_progress *ret);
/* Ends the read transactions. Any thread; NULL is fine. */
void store_snapshot_free(struct store_snapshot *p);

/* Turns a verified snapshot directory (manifest_verify) into a store's directory, in place: adds
 * group.db with durable = m->index and the dropped ids, removes files that are not in the manifest,
 * and makes sure that every file is in WAL mode. May be repeated after a crash. Of `o` only group,
 * disk and vfs are used. Only files of the manifest become namespaces, so a caller that fetched
 * part of a snapshot passes a manifest of that part.
 *
 * ERR_CORRUPT: a file is missing, has another size or is no SQLite file, or the group differs.
 * ERR_EXISTS: the directory is already a store's directory and has newer entries than the snapshot.
 * Nobody else may use the directory during the call. */
int store_snapshot_adopt(const char *dir, const struct store_options *o, const struct manifest *m,
			 struct err *e);

/* Store's thread: moves the store to another, adopted directory, as if it had been opened there.
 * store_applied() and store_durable() become the snapshot's index. Nothing may be speculative
 * (ERR_BUSY); unflushed changes are discarded. The ids of dropped namespaces known here are copied
 * first. Waits for a running checkpoint. On failure the store stays in its old directory.
 *
 * Other threads may call the store before, during and after this. Readers call store_dir() before
 * each use and so switch by themselves; reader_forget_dir() closes their old connections. The
 * caller removes the old directory; SQLite connections that still have its files open can go on
 * reading them. */
int store_replace(struct store *s, const char *dir, struct err *e);

/* For the store itself. */
struct namespace;
/* Call before the first write to this namespace. Snapshots that have not copied it yet
 * secure its state. */
void state_before_write(struct namespace *ns);
/* Keeps the namespace's WAL from restarting while a long read needs the file's current state. */
void state_pin(struct namespace *ns);
void state_unpin(struct namespace *ns);
/* The store is changing directory: fails snapshots that have not secured all their data. */
void state_leave_snapshots(struct store *s);

#endif
