/* The background thread that saves changes after a delay, and stores buffered data on the nodes
 * when memory is low. */
#ifndef DROVER_CONSOLE_FS_MOUNT_TICKER_H
#define DROVER_CONSOLE_FS_MOUNT_TICKER_H

#include "console/fs/mount/inode.h"

#define TICKER_MS 10
#define TICKER_MAKE_MS 10   /* delay until a new file is created on the cluster */
#define TICKER_SAVE_MS 2000 /* delay until unsaved changes are saved */

int ticker_start(struct mount *m, struct err *e);
/* Tells the thread that memory is low, so that it stores buffered data now. */
void ticker_press(struct mount *m);
/* Saves everything, waiting at most wait_ms. false: some changes are still unsaved. */
bool ticker_save_all(struct mount *m, uint32_t wait_ms);

#endif
