/* A disk in memory that fails on request, for tests and simulators.
 *
 * It keeps two images: what programs see, and what is durable. Every write is pending, in pieces of
 * a sector, until its file is synced; every change of a name, until its directory is synced. A
 * power cut (faulty_crash) keeps or loses each piece and each change at random, or keeps the first
 * part of a piece; this depends only on the seed. Directories need not be created: a directory
 * exists if a name is in it.
 *
 * Threads: any; one lock protects everything.
 */
#ifndef DROVER_TESTS_UNIT_KITS_DISK_FAULTY_H
#define DROVER_TESTS_UNIT_KITS_DISK_FAULTY_H

#include "common/disk.h"

struct faulty;

enum faulty_op {
	FAULTY_OPEN,
	FAULTY_READ,
	FAULTY_WRITE,
	FAULTY_SYNC,
	FAULTY_TRUNCATE,
	FAULTY_SYNC_DIR,
	FAULTY_RENAME,
	FAULTY_UNLINK,
	FAULTY_MAKE_DIR,
	FAULTY_REMOVE_DIR,
	FAULTY_OPS
};

struct faulty *faulty_new(uint64_t seed);
void faulty_free(struct faulty *d); /* close all open files first */
const struct disk *faulty_disk(struct faulty *d);

/* Limits the total size of all files; 0: no limit (the default). */
void faulty_set_room(struct faulty *d, uint64_t bytes);
uint64_t faulty_used(struct faulty *d); /* current total size of all files */

/* Makes the `after`-th (0: the next) operation of this kind fail once with sys_errno. As on real
 * systems, a failed sync forgets its data: programs still see it, but a later sync does not write
 * it to the disk. A failed write has written a part. */
void faulty_fail(struct faulty *d, enum faulty_op op, unsigned after, int sys_errno);

/* Disarms all failures that have not happened yet. */
void faulty_heal(struct faulty *d);

/* Makes each operation of this kind take this long. */
void faulty_slow(struct faulty *d, enum faulty_op op, unsigned us);

/* Cuts the power during the `after`-th modifying operation from now on. That one and all later
 * operations fail until faulty_crash. */
void faulty_cut_power(struct faulty *d, uint64_t after);
/* Returns the number of modifying operations so far. */
uint64_t faulty_changes(struct faulty *d);

/* Restores the power: each unsynced change is kept or lost. Files that are still open may only be
 * closed. */
void faulty_crash(struct faulty *d);

/* Returns a copy of the whole disk, to return to this state later. */
struct faulty *faulty_copy(struct faulty *d);

/* Access to a file's bytes in order to damage them, in both images. Returns false if there is no
 * such file. */
bool faulty_size(struct faulty *d, const char *path, uint64_t *ret_bytes);
bool faulty_peek(struct faulty *d, const char *path, uint64_t offset, void *to, size_t n);
bool faulty_poke(struct faulty *d, const char *path, uint64_t offset, const void *p, size_t n);
bool faulty_set_size(struct faulty *d, const char *path, uint64_t bytes);
bool faulty_remove(struct faulty *d, const char *path);
/* The same for all open handles of a file, whatever its name is now. */
const void *faulty_identity(const struct disk_file *f);
unsigned faulty_count(struct faulty *d); /* number of files */

#endif
