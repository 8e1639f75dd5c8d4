/* The thread that saves what has been unsaved for a while, and stores what is in memory when that
 * is short.
 */
#ifndef DROVER_CONSOLE_FS_MOUNT_TICKER_H
#define DROVER_CONSOLE_FS_MOUNT_TICKER_H

#include "console/fs/mount/inode.h"

#define TICKER_MS 10
#define TICKER_MAKE_MS 10   /* a new file is told to the cluster */
#define TICKER_SAVE_MS 2000 /* and its contents */

int ticker_start(struct mount *m, struct err *e);
/* Memory is short. */
void ticker_press(struct mount *m);
/* Saves everything, for at most so long. false: there is something left. */
bool ticker_save_all(struct mount *m, uint32_t wait_ms);

#endif
