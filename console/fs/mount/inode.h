/* Regular files that this mount has open or has changed, and what it knows of them.
 *
 * An inode is in the table while anybody has a reference: a handle, a request that is on its way,
 * or its own unsaved changes. Others are not kept: the kernel asks again.
 *
 * `cluster` is the file as the cluster last described it, and `attr` is the same with this mount's
 * unsaved changes. `changes` counts these; `saved` is the count up to which the cluster has them.
 * The unsaved writes are either all appends or all at fixed offsets. Appends lie at the end of the
 * file as far as it is known, and move when that moves.
 *
 * A file that the cluster no longer has is `gone`. Like a removed file on a local disk, it can
 * still be used through its descriptors, as far as its extents are known.
 *
 * Threads: any; everything in struct inode is guarded by its `lock`, but for what is marked.
 */
#ifndef DROVER_CONSOLE_FS_MOUNT_INODE_H
#define DROVER_CONSOLE_FS_MOUNT_INODE_H

#include "console/fs/mount/extents.h"
#include "console/fs/mount/mount.h"

/* Somebody who waits for a save, a map or the kernel's cache. */
struct inode_waiter {
	struct inode_waiter *next;
	uint64_t want; /* the value of `changes` that must be saved */
	int error;     /* set before `done`, which is called without any lock */
	void (*done)(struct inode_waiter *w);
};

/* Attributes from the cluster that arrived during a save, and so may or may not reflect the changes
 * being saved. */
struct learning {
	struct inode_waiter waiting;
	struct fs_attr attr;
	uint64_t asked_us;
};

/* Who opens a file, and how. */
struct opener {
	uint32_t uid, gid;
	pid_t thread;
	int flags;
};

/* A file that this mount creates. */
struct pending_create {
	bool open;	    /* the cluster does not have it yet */
	struct inode *next; /* in the list of deferred creations (dirs.h) */
	uint64_t since_us;
	struct opener opener;
	uint64_t parent;
	char name[FS_NAME_MAX + 1];
};

struct inode {
	struct inode *next;			  /* in its slot; table_lock */
	struct inode *next_unsaved, **unsaved_at; /* table_lock; NULL: not in that list */
	uint32_t refs;				  /* table_lock */
	uint64_t ino;				  /* as the kernel knows it */
	struct mount *mount;

	pthread_mutex_t lock;
	uint64_t id; /* as the cluster knows it; not `ino` if another host created the name first */
	uint32_t handles;
	uint64_t bare_us; /* when it was last known to have no capabilities xattr; 0: unknown */
	bool created;	  /* by this mount, and not closed, synced or locked since */
	bool held;	  /* it has lost a name, and the cluster keeps it for this session */
	bool gone;
	struct fs_attr cluster, attr;
	uint64_t asked_us;   /* `cluster` was true at that time or later; 0: it may be wrong */
	uint64_t learned_us; /* when it arrived; 0: never */

	/* locks.c */
	struct owner *owners;
	uint64_t lock_session; /* the session that holds the owners' locks; 0: no locks */
	uint32_t locks_lost;   /* how often locks were lost because their session ended */
	uint32_t releasing;    /* locks of closed descriptors that the cluster may still have */

	/* pages.c */
	bool may_be_mapped;	/* it has been opened for reading and writing */
	uint32_t dropping;	/* the kernel may have old pages until this is 0 */
	uint32_t bypassing;	/* direct writes that wait for pages to be dropped */
	uint64_t uncached_from; /* the kernel caches no pages from this offset on */
	/* Another host has extended the file, and a page from here on may end in zeros instead of
	 * those bytes. UINT64_MAX: none does. `extended` counts such changes. */
	uint64_t padded_from, extended;
	uint64_t reads_begun, reads_ended;

	struct extents extents;
	uint64_t known_from, known_to; /* the range whose extents are known without asking */
	bool mapping;		       /* an FS_MAP from mapping_from on is in flight */
	uint64_t mapping_from, mapping_us;
	struct inode_waiter *readings; /* reads that wait for that map */

	/* Unsaved changes. `wanted` is the value of `changes` up to which a save has been
	 * requested, and `going` the value that the save in flight covers. */
	uint64_t changes, saved, wanted, going;
	uint64_t since_ms; /* time of the first unsaved change */
	uint64_t session;  /* the session under which the changes will be saved */
	struct pending_create making;
	struct bunch *filling;
	bool appending;
	bool truncates;	    /* the save truncates the file before it writes */
	bool unprivileged;  /* the writes clear setuid and setgid */
	uint32_t set;	    /* the fs_fields of `attr` that were set */
	bool busy;	    /* a request is on its way */
	uint32_t scattered; /* extents added, counted for WRITE_SCATTERED_MAX */
	struct inode_waiter *waiting;
	struct inode_waiter *learning; /* of struct learning */
	int error;		       /* the last save error; `errors` counts them */
	uint32_t errors;
};

/* Adds a reference. NULL: there is none; with `make` only for lack of memory. */
struct inode *inode_get(struct mount *m, uint64_t ino, bool make);
struct inode *inode_ref(struct inode *i);
void inode_put(struct inode *i);
/* Iterates over a hash slot: pass NULL first; returns NULL at the end. Releases take_inode, and
 * returns the next inode with a reference. */
struct inode *inode_next(struct mount *m, size_t slot, struct inode *take_inode);

/* Set and test the time at which this mount last changed the inode (mount.changed_us), and last
 * changed it or reported it to the kernel (mount.used_us). inode_date_change sets both. */
void inode_date_change(struct mount *m, uint64_t ino);
void inode_date_use(struct mount *m, uint64_t ino);
bool inode_changed_since(struct mount *m, uint64_t ino, uint64_t asked_us);
bool inode_used_since(struct mount *m, uint64_t ino, uint64_t asked_us);

/* With its lock held: */
bool inode_is_saved(const struct inode *i);
bool inode_has_appends(const struct inode *i); /* unsaved ones */
/* For how many more seconds its attributes may be used without asking. */
double inode_fresh_s(const struct inode *i);
/* Notes a change; the ticker saves it if nobody else wants it sooner. */
void inode_changed(struct inode *i, uint64_t session);

enum learned {
	LEARNED,     /* `attr` is at least as new as the answer */
	LEARN_LATER, /* when the save that is on its way has ended */
	LEARN_NEVER, /* the answer may be older than a change of this mount: ask again */
};
/* Takes the cluster's answer to a request that began at asked_us. */
enum learned inode_learn(struct inode *i, const struct fs_attr *attr, uint64_t asked_us);
/* Takes an answer that is known to be the newest. `own`: the extents are still right, since only
 * this mount has changed the contents. */
void inode_adopt(struct inode *i, const struct fs_attr *attr, uint64_t asked_us, bool own);
/* Computes `attr`, and the place of unsaved appends, from `cluster`. */
void inode_project(struct inode *i);
/* This mount has changed the attributes on the cluster: `cluster` must be asked for again. */
void inode_doubt(struct inode *i);
void inode_forget_map(struct inode *i);
/* The cluster has answered ENOENT. */
void inode_is_gone(struct inode *i);

int64_t inode_now_ns(void);

/* Adds `w` to a list of those whose wait is over. */
void inode_ready(struct inode_waiter *w, int error, struct inode_waiter **ready);
/* Calls `done` for each waiter in the list. No lock may be held. */
void inode_tell(struct inode_waiter *ready);

#endif
