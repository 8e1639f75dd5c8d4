/* A file system, as commands and mounts use it: its metadata.
 *
 * volume_start and volume_ask send operations (common/proto/fs.h) to the cluster, which repeats
 * them safely until they are done or their time is up. Reads always see this volume's own changes.
 * Only reads with VOLUME_NEWEST are certain to see those of other clients.
 *
 * The volume joins the file system as a session when one is first needed, and tells it every
 * FS_SILENCE_MS / 3 that it is alive. If the session ends all the same (this machine slept, or was
 * cut off), operations in its name fail with ESTALE; volume_session then joins anew. If the
 * namespace turns out to hold another file system by then (it was dropped and created again), all
 * further requests fail with ERR_NOT_FOUND.
 *
 * Threads: any. `done` is called on a thread of the network, exactly once for each volume_start
 * that returned 0; it must not block, and may start further requests. What it gets is valid during
 * the call only. volume_start itself never calls a `done`, so its caller may hold a lock that
 * `done` takes.
 */
#ifndef DROVER_CONSOLE_FS_VOLUME_H
#define DROVER_CONSOLE_FS_VOLUME_H

#include "common/client.h"
#include "common/proto/fs.h"

struct volume;

struct volume_options {
	struct client *client;	 /* must outlive the volume */
	const char *name;	 /* of its namespace */
	const char *mount_point; /* for the list of sessions; NULL: "" */
	uint32_t timeout_ms;	 /* of a request, without a quorum too; 0: 10000 */
};

/* Asks for the volume's number and settings. ERR_NOT_FOUND: there is no such namespace, or it is no
 * file system; the text says which. */
int volume_open(struct volume **ret_volume, const struct volume_options *o, struct err *e);
/* Ends the session, if that is possible within `wait_ms`, and waits for pending requests, which
 * fail soon. */
void volume_close(struct volume *v, uint32_t wait_ms);

const char *volume_name(const struct volume *v);
struct client *volume_client(const struct volume *v);
uint64_t volume_number(const struct volume *v); /* in the ids of its chunks */
uint32_t volume_copies(const struct volume *v);

enum volume_flag {
	VOLUME_NEWEST = 1, /* reads see every change that was acknowledged to any client */
};

/* status 0: `replies`, one for each operation, each with its own errno. Otherwise the request as a
 * whole failed, and *why says why; with ERR_UNKNOWN_OUTCOME it may have been done. */
typedef void volume_done(void *ctx, int status, const struct fs_reply *replies, size_t n,
			 const struct err *why);
/* The operations are encoded before this returns. */
int volume_start(struct volume *v, const struct fs_op *ops, size_t n, unsigned flags,
		 volume_done *done, void *ctx, struct err *e);
/* The blocking form. The replies point into *body, which the caller inits and frees. */
int volume_ask(struct volume *v, const struct fs_op *ops, size_t n, unsigned flags,
	       struct buf *body, struct fs_reply *ret_replies, struct err *e);

/* The session's number, after joining if there is none or it has ended. Waits for the cluster then,
 * and also if no heartbeat of the last FS_SILENCE_MS was confirmed. ERR_AUTH: the user may only
 * read. */
int volume_session(struct volume *v, uint64_t *ret_session, struct err *e);
/* The same session, but users who may only read get one too, for shared locks (FS_JOIN_READER). */
int volume_lock_session(struct volume *v, uint64_t *ret_session, struct err *e);
/* The session that it had last, which may have ended; 0: none. Never waits. */
uint64_t volume_last_session(struct volume *v);
/* An unused inode number for FS_MAKE; mostly without asking. */
int volume_inode(struct volume *v, uint64_t *ret_ino, struct err *e);

/* The errno that a program gets when a request as a whole failed: EIO, ENOSPC, EACCES … */
int volume_errno(const struct err *e);

#endif
