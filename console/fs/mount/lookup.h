/* Looking up names, and what is remembered of each thread that does so.
 *
 * A lookup asks the cluster. Its answer includes the file's map, and is kept for the open that may
 * follow from the same thread, so that the two cost one round trip and cannot disagree.
 *
 * Two kinds of thread are answered without asking, since they would otherwise pay a round trip for
 * each of thousands of files:
 *   - One that has listed a directory, or calls stat on one of its names after the other, gets each
 *     entry once from what was fetched ahead for it, for up to MOUNT_FRESH_US. An open still asks.
 *   - One that has just created a file in a directory whose names are all known (dirs.h) is told
 *     that a name is missing. "Just" is as long as that request took, and at most
 *     LOOKUP_RUN_MAX_US: another host needs two requests to look a name up and create it. A new
 *     process therefore always sees the current state.
 *
 * Bounds: LOOKUP_THREADS threads and LOOKUP_AHEAD entries; what is displaced is asked for.
 *
 * Threads: any. `thread` is a request's process id, or 0 if the kernel cannot name it.
 */
#ifndef DROVER_CONSOLE_FS_MOUNT_LOOKUP_H
#define DROVER_CONSOLE_FS_MOUNT_LOOKUP_H

#include "console/fs/mount/inode.h"

#define LOOKUP_THREADS 1024
#define LOOKUP_AHEAD 16384
#define LOOKUP_RUN_MAX_US 10000

enum lookup_source { LOOKUP_NONE, LOOKUP_ASKED, LOOKUP_AHEAD_OF_TIME, LOOKUP_KNOWN };

/* A thread's last lookup. */
struct mount_lookup {
	enum lookup_source source;
	uint64_t asked_us, parent;
	char name[FS_NAME_MAX + 1];
	struct fs_attr attr; /* ino 0: the name was missing */
	struct blob *data;   /* a file's whole map or a symbolic link's target; or NULL */
};

struct lookups *lookup_new(void);
void lookup_operations(struct fuse_lowlevel_ops *ops);

/* Copies the thread's last lookup, if it is recent. With `take` it is used up, and the caller must
 * unref its data; otherwise that is NULL. */
void lookup_last(struct mount *m, pid_t thread, bool take, struct mount_lookup *ret_lookup);
/* The thread has listed these entries (the data of FS_LIST). */
void lookup_listed(struct mount *m, pid_t thread, uint64_t parent, struct slice entries,
		   uint64_t asked_us);
/* The thread has created a file in a directory, as a request that began at asked_us has shown. */
void lookup_created(struct mount *m, pid_t thread, uint64_t parent, uint64_t asked_us);
/* The thread changes a name or attributes, so its recent lookups no longer count as a series of
 * stat calls, for which entries would be fetched ahead. */
void lookup_changed(struct mount *m, pid_t thread);
/* The thread has taken a lock or got ESTALE: nothing that was fetched before may be used. */
void lookup_forget(struct mount *m, pid_t thread);

#endif
