/* SQLite on any `struct disk`: a VFS whose files are on the disk of the current process.
 *
 * It provides what a unix system gives SQLite within one process: locks of five levels, shared
 * memory for the WAL index with its locks, names that become durable with the first sync of a new
 * journal, and no power cut that damages bytes which are not being written. Locks and shared memory
 * belong to the process and disappear with it.
 *
 * Memory is allocated by malloc during SQLite's calls. A simulator that gives each process its own
 * memory drops it with vfs_process_end().
 *
 * Threads: one.
 */
#ifndef DROVER_TESTS_SIM_VFS_FAULTY_H
#define DROVER_TESTS_SIM_VFS_FAULTY_H

#include "common/disk.h"

#define VFS_FAULTY_NAME "sim"

struct vfs_inode;

struct vfs_process {
	const struct disk *disk;
	const void *(*identity)(const struct disk_file *f); /* like the number of its inode */
	uint64_t (*random)(void *ctx);
	uint64_t (*wall_us)(void *ctx);
	void (*sleep_us)(void *ctx, uint64_t us);
	void *ctx;
	struct vfs_inode *inodes; /* open files */
};

/* Makes this VFS SQLite's default, so that all randomness comes from it too. */
void vfs_faulty_register(void);
/* Selects the process whose files are opened from now on. */
void vfs_faulty_select(struct vfs_process *p);
/* The process has ended: forgets its open files, locks and shared memory without freeing them. */
void vfs_process_end(struct vfs_process *p);

#endif
