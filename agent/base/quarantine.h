/* Keeps the damaged files that a repair has replaced, and counts the repairs.
 *
 *   DATA/damaged/20270104T230344Z-NAME/      an entry: the files of one repair
 *   DATA/damaged/20270104T230344Z-NAME.txt   its record: what was damaged
 *
 * Nothing reads the files again; they are for a person who investigates. So they never stand in the
 * way of the node: only QUARANTINE_ENTRIES_MAX entries are kept, and fewer if space is short. The
 * oldest go first. Records outlive their entries, up to QUARANTINE_RECORDS_MAX. The directory may
 * be deleted at any time, which resets the count.
 *
 * All I/O goes through `disk`. Threads: any that may wait for the disk.
 */
#ifndef DROVER_AGENT_BASE_QUARANTINE_H
#define DROVER_AGENT_BASE_QUARANTINE_H

#include "agent/base/problems.h"
#include "common/config/conf.h"
#include "common/disk.h"

#define QUARANTINE_ENTRIES_MAX 3
#define QUARANTINE_RECORDS_MAX 100
#define QUARANTINE_PATH_MAX (CONF_PATH_MAX + 96)
#define QUARANTINE_FAILING_REPAIRS 3 /* within QUARANTINE_FAILING_DAYS */
#define QUARANTINE_FAILING_DAYS 30
#define QUARANTINE_INTACT "-intact" /* name suffix of an entry not counted as a repair */

/* Makes an empty entry and its record, durably. `name` is short: "node", "ns-7". `why` says what is
 * damaged. The caller renames the files into ret_dir, syncs the directories that they were in, and
 * calls quarantine_close. */
int quarantine_open(const struct agent_conf *conf, const struct disk *disk, const char *name,
		    const char *why, char ret_dir[QUARANTINE_PATH_MAX], struct err *e);
/* Syncs the entry. Then drops entries, this one last, until there is space to fetch as much as it
 * holds. It opens the entry's files, so no SQLite connection may still use them. */
int quarantine_close(const struct agent_conf *conf, const struct disk *disk, const char *dir,
		     struct err *e);

/* Drops entries if space is short, except those of the last minute, which may be open. Reports or
 * ends PROBLEM_DISK_FAILING. The agent calls it every few seconds. */
void quarantine_check(const struct agent_conf *conf, const struct disk *disk,
		      struct problems *problems);

#endif
