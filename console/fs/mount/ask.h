/* One request of the kernel that is answered when the cluster has answered.
 *
 * Threads: any. The answer is sent on a thread of the network.
 */
#ifndef DROVER_CONSOLE_FS_MOUNT_ASK_H
#define DROVER_CONSOLE_FS_MOUNT_ASK_H

#include "console/fs/mount/inode.h"

struct mount_request;

/* Answers the kernel, or continues with ask_start or ask_learn. `error` is an errno for the request
 * as a whole, or that of its first operation; with it `r` may be NULL. */
typedef void ask_answer(struct mount_request *a, int error, const struct fs_reply *r, size_t n);

struct mount_request {
	/* Attributes that the cluster has returned, and when the last request to it was sent. */
	struct learning learning;
	atomic_uint refs;
	fuse_req_t req;
	struct mount *mount;
	struct opener caller; /* `flags` as the kind of request needs them */
	ask_answer *answer;
	void (*then)(struct mount_request *a);
	struct fuse_entry_param entry; /* for the reply */
	/* As the kinds of requests need them. */
	struct inode *inode; /* a reference, or NULL */
	uint64_t ino, to, number;
	struct fs_op op; /* without its slices */
	size_t size;
	char name[FS_NAME_MAX + 1], to_name[FS_NAME_MAX + 1];
};

/* Answers ENOMEM and returns NULL if there is no memory. The caller ends with ask_put. */
struct mount_request *ask_new(fuse_req_t req, ask_answer *answer);
void ask_put(struct mount_request *a);
/* Reads see everything that has been committed. */
void ask_start(struct mount_request *a, const struct fs_op *ops, size_t n);

/* Answers an error about an inode that the kernel has looked up. If it no longer exists, that is
 * ESTALE, after which the kernel resolves the path once more. That lookup asks the cluster. */
void ask_fail(struct mount_request *a, int error);

/* Updates the cached inode `ino` with the attributes that the cluster has returned, and with the
 * reply to FS_MAP if `map` is not NULL, and calls `then` once ask_reply may be called. false: the
 * answer may be older than a change of this mount, and `then` is not called; a->inode is set, so
 * that asking again is safe. */
bool ask_learn(struct mount_request *a, uint64_t ino, const struct fs_attr *attr,
	       const struct fs_reply *map, void (*then)(struct mount_request *a));
/* The same for the answer to a change of a->inode, during which the kernel allows no other. */
void ask_learn_change(struct mount_request *a, const struct fs_attr *attr,
		      void (*then)(struct mount_request *a));
/* Calls `send` with a->entry: the learned inode with the unsaved changes of this mount. */
void ask_reply(struct mount_request *a, void (*send)(struct mount_request *a));
/* Functions for `then`. */
void ask_reply_entry(struct mount_request *a);
void ask_reply_attr(struct mount_request *a);

/* Builds a reply with these attributes, which the kernel may cache for fresh_s seconds. */
struct fuse_entry_param ask_entry_of(const struct fs_attr *attr, double fresh_s);
/* For how many more seconds an answer to a request of that time may be used. */
double ask_fresh_s(uint64_t asked_us);

#endif
