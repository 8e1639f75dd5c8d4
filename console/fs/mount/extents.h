/* Where the bytes of a file are: the file's extents, sorted, never overlapping.
 *
 * An extent is a part of a `bunch`: bytes that were written together, or a chunk that holds them.
 * Where there is no extent the file has a hole, or, outside of what is known (inode.h), the cluster
 * has to be asked. Extents are CLEAN (the cluster has them), DIRTY (only this mount) or SAVING (a
 * request that names them is on its way).
 *
 * A bunch is filled by appending, whatever the place in the file, so that random writes make one
 * chunk, too. Once it is sealed its bytes do not change. They stay in memory until they are on the
 * nodes' disks, those of an inline file as long as an extent has them. If a chunk was stored but
 * the metadata never came to refer to it (`named`), it is released on the cluster when the last
 * reference is dropped.
 *
 * Threads: a list belongs to its file's lock. References to bunches may be dropped by any thread.
 */
#ifndef DROVER_CONSOLE_FS_MOUNT_EXTENTS_H
#define DROVER_CONSOLE_FS_MOUNT_EXTENTS_H

#include "common/proto/fs.h"
#include "console/fs/mount/budget.h"

#include <stdatomic.h>

struct inode;
struct mount;

enum bunch_state {
	BUNCH_FILLING,
	BUNCH_STORING, /* sealed, on its way to the nodes */
	BUNCH_STORED,  /* `piece` says where */
	BUNCH_INLINE,  /* in memory, and in the metadata */
	BUNCH_LOST,    /* could not be stored */
};

struct bunch {
	atomic_uint refs;
	struct mount *mount;
	enum bunch_state state; /* guarded by the file's lock, as all that follows */
	struct blob *bytes;	/* NULL: only on the nodes */
	uint32_t used, room;
	uint64_t born; /* inode.changes when the bunch was created */
	struct fs_piece piece;
	bool named;	     /* the metadata refer to it */
	struct inode *owner; /* while it is being stored; one reference */
	uint32_t errors;     /* owner->errors when storing began */
};

/* Empty, to be filled. NULL: no memory. */
struct bunch *bunch_new(struct mount *m, uint32_t room_bytes);
/* A BUNCH_INLINE bunch of at most FS_INLINE_MAX bytes. p NULL: the caller fills them in. */
struct bunch *bunch_here(struct mount *m, const void *p, uint32_t n);
struct bunch *bunch_ref(struct bunch *b);
void bunch_unref(struct bunch *b);
/* Makes room for n more bytes, up to CHUNK_BYTES_MAX. false: it is full, or there is no memory. */
bool bunch_grow(struct bunch *b, uint32_t n);
/* The bytes are no longer needed here. */
void bunch_forget_bytes(struct bunch *b);

enum extent_state { EXTENT_CLEAN, EXTENT_DIRTY, EXTENT_SAVING };

struct extent {
	uint64_t offset, length;
	struct bunch *bunch; /* one reference */
	uint32_t from;	     /* in the bunch */
	enum extent_state state;
};

struct extents {
	struct extent *all;
	size_t n, room;
};

void extents_done(struct extents *x);
/* The index of the first extent that ends after `offset`; x->n if there is none. */
size_t extents_find(const struct extents *x, uint64_t offset);
/* Reserves space for `more` extents, so that the next clear or put cannot fail. false: no
 * memory. */
bool extents_reserve(struct extents *x, size_t more);
/* Removes the byte range [from, to). Needs one reserved extent. */
void extents_clear(struct extents *x, uint64_t from, uint64_t to);
/* Inserts an extent, replacing what it overlaps; adds a reference. Needs two reserved extents. */
void extents_put(struct extents *x, const struct extent *new);
/* The same, but fills only the gaps between existing extents. Needs x->n + 1 reserved extents. */
void extents_put_below(struct extents *x, const struct extent *new);
/* Removes all extents whose state is in the bit mask `states`. */
void extents_drop(struct extents *x, unsigned states);

#endif
