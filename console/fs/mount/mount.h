/* What all parts of a mount share, and the rule that keeps its caches coherent.
 *
 * On one mount, everything behaves as on a local disk. Between mounts, nothing that is cached is
 * trusted when it matters:
 *
 *   1. Names. The kernel caches names of directories only. Every other lookup asks the cluster, and
 *      the open that follows uses its answer, which gives close-to-open consistency (lookup.h).
 *   2. Changes commute. A save sends the bytes that were written, never bytes that were only read,
 *      and an append names no position: the cluster chooses it (save.h). Other changes are sent
 *      before the call returns, unless the file is still being created (create.c).
 *   3. Attributes never go back. The kernel ignores a reply that one of its own changes has
 *      overtaken, but believes everything else, and it cuts reads at the size that it believes. So
 *      an answer is dated by when it was requested, and is not used if this mount may have changed
 *      or reported the inode since (ask_learn, inode_learn).
 *   4. The kernel keeps pages only while the contents are those that it cached (pages.h).
 *   5. Taking a lock revalidates, and releasing it flushes. When the session that held it ends, the
 *      cluster refuses the session's writes, and the descriptors give EIO (locks.h).
 *
 * Requests of the kernel arrive on the mount's own threads (session.h), which answer at once what
 * this mount knows, and otherwise send a request to the cluster. Its answer comes on a thread of
 * the network, which answers the kernel. The mount's threads wait only for a session and for saves,
 * neither of which needs the kernel.
 *
 * Locks, in the order in which they may be taken: an inode's, that of the table of inodes; those of
 * budget, directories, lookups and pages are last and held for a moment only. No request is
 * answered or resumed while a lock that handlers need is held, except an inode's.
 */
#ifndef DROVER_CONSOLE_FS_MOUNT_MOUNT_H
#define DROVER_CONSOLE_FS_MOUNT_MOUNT_H

#define FUSE_USE_VERSION 314

#include "console/fs/content.h"
#include "console/fs/mount/budget.h"

#include <fuse_lowlevel.h>
#include <pthread.h>
#include <stdatomic.h>

#define MOUNT_TIMEOUT_MS 30000 /* then a program gets EIO */
#define MOUNT_FRESH_US 1000000 /* how long attributes and names of directories are cached */
#define MOUNT_INODE_SLOTS 8192
#define MOUNT_DATES 65536

struct inode;
struct dirs;
struct mount_locks;
struct lookups;
struct pages;

struct mount {
	struct volume *volume;
	struct fs_content *content;
	struct fuse_session *fuse;
	struct budget budget;
	struct dirs *dirs;
	struct mount_locks *locks;
	struct lookups *lookups;
	struct pages *pages;
	/* The cluster has feature level 3. Until then, appends go where this mount sees the end. */
	atomic_bool upgraded;
	/* A save has failed for lack of space. Many programs ignore the result of close, so writes
	 * are synchronous until one succeeds. */
	atomic_bool lacks_space;

	/* Timestamps, hashed by inode number (which may collide). changed_us: when this mount last
	 * completed a change of the inode. used_us: when it last did that or reported the inode to
	 * the kernel; it also has the timestamps of names (dirs.h). */
	_Atomic uint64_t changed_us[MOUNT_DATES], used_us[MOUNT_DATES];

	pthread_mutex_t table_lock;
	struct inode *slots[MOUNT_INODE_SLOTS];
	struct inode *unsaved; /* those with changes that the cluster does not have */
	uint32_t opened;       /* number of open file handles */
	bool pressed;	       /* memory is low: store buffered writes on the nodes now */
	bool hurry;	       /* the mount is ending: save all changes without delay */
	bool ticking;
	pthread_cond_t tick;
};

/* A line for the one who runs the mount: syslog, or stderr in the foreground. */
void mount_tell(const char *fmt, ...) __attribute__((format(printf, 1, 2)));

#endif
