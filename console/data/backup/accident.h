/* Handles a restore whose --until names exactly the accident, i.e. a transaction that removed or
 * overwrote data. --until is inclusive, so the restore would repeat that transaction.
 *
 * If that leaves every --table dropped or truncated, there would be nothing to restore, so the
 * restore ends before the accident instead. Otherwise the user may mean it, and gets a warning.
 *
 * Threads: one.
 */
#ifndef DROVER_CONSOLE_DATA_BACKUP_ACCIDENT_H
#define DROVER_CONSOLE_DATA_BACKUP_ACCIDENT_H

#include "console/cli/command.h"
#include "console/data/feed/moment.h"

/* Reports on stderr the tables in which data was removed or overwritten (`losses`,
 * common/proto/loss.h). Returns true if it has moved *until, and the caller must begin again; it
 * does so at most once. */
bool accident_avoid(const struct cli *cli, json_t *losses, struct until *until);

#endif
