/* Describes a backup: the single row of its table drover_backup.
 *
 * Threads: those of the database handle.
 */
#ifndef DROVER_CONSOLE_DATA_BACKUP_STAMP_H
#define DROVER_CONSOLE_DATA_BACKUP_STAMP_H

#include "common/config/conf.h"
#include "common/proto/sql.h"
#include "console/data/backup/db.h"
#include "console/data/feed/moment.h"
#include "common/proto/namespace_options.h"

#include <jansson.h>

struct stamp {
	char cluster_id[CONF_ID_MAX];
	char namespace[SQL_NAMESPACE_MAX];
	uint64_t namespace_id;
	uint32_t group;
	uint64_t seq, term; /* the last entry that the backup contains */
	char made_at[CLOCK_TEXT_BYTES];
	uint64_t incarnation; /* the id that seq refers to; 0: not known */
	struct namespace_options options;
};

/* If the file is not a drover backup, *ret_there is false and *ret_stamp stays as it is. */
int stamp_read(sqlite3 *db, struct stamp *ret_stamp, bool *ret_there, struct err *e);
int stamp_write(sqlite3 *db, const struct stamp *s, struct err *e);
/* The permanent ids (common/proto/object_id.h) are the column object_ids. This copies them there
 * from drover_meta, if the file has that table. */
int stamp_write_ids(sqlite3 *db, struct err *e);
/* *ret_ids stays as it is if the file has none. */
int stamp_read_ids(sqlite3 *db, json_t **ret_ids, struct err *e);

#endif
