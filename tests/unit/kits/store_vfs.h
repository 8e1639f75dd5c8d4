/* A VFS in front of the default one that makes disks fail and shows what has been synced.
 *
 * Counts the bytes written to each file since its last sync. Threads: any.
 */
#ifndef DROVER_TESTS_UNIT_KITS_STORE_VFS_H
#define DROVER_TESTS_UNIT_KITS_STORE_VFS_H

#include <stdint.h>

#define STORE_VFS_NAME "store-test"

void store_vfs_register(void); /* resets all settings */
/* From now on, writes to files whose names contain the text fail with this SQLite code, for example
 * SQLITE_FULL; 0: none fail. */
void store_vfs_fail_writes(const char *name_part, int code);
/* The next read from such a file fails once; "": none. */
void store_vfs_fail_read(const char *name_part);
bool store_vfs_read_failed(void); /* has that read failed? */
/* The process kills itself instead of the `at`-th write from now on; 0: never. */
void store_vfs_kill_at_write(unsigned at);
/* Returns the bytes written since the last sync to files whose names contain the text. */
uint64_t store_vfs_unsynced(const char *name_part);

#endif
