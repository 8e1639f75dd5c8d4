/* Permanent ids of tables and columns, by which a backup's are recognised after they were renamed.
 *
 * A name is stored only as a key, which is a hash. An object without a stored id has its key as its
 * id. So a namespace from before feature level 5 needs no migration, and a new table's columns need
 * no space. An id is stored when a table is created, a column is added or changed, or
 * either is renamed. The former name of a column gets a new id, for the next column of that name.
 *
 * Ids are comparable only within one lineage, which begins with a namespace's first table event
 * (table_event.h). A namespace that is loaded from a dump or a backup begins a new one.
 *
 * They are rows of drover_meta (agent/store/sqlite/object_ids.h). OBJECT_IDS_QUERY returns all of
 * them as a JSON object. Clients get that from the SQL function OBJECT_IDS_FUNCTION, and a backup
 * has it in its stamp.
 *
 * A table also has a version among these ids: the number of times that it was altered or rewritten.
 * The change that led to each of its last OBJECT_CHANGES_MAX versions is kept
 * (common/mysql/table_change.h), so that a backup's rows can be converted. The SQL function
 * OBJECT_CHANGE_FUNCTION takes the key of a version, and returns its change, or NULL if unknown.
 *
 * Threads: pure.
 */
#ifndef DROVER_COMMON_PROTO_OBJECT_ID_H
#define DROVER_COMMON_PROTO_OBJECT_ID_H

#include "common/buf.h"

#define OBJECT_KEY_MIN (INT64_C(1) << 61)
#define OBJECT_KEY_LINEAGE OBJECT_KEY_MIN /* its "id" is the HLC time of the first event */

#define OBJECT_CHANGES_MAX 200
#define OBJECT_CHANGE_FUNCTION "drover_table_change"
#define OBJECT_IDS_FUNCTION "drover_object_ids"
#define OBJECT_IDS_QUERY \
	"SELECT json_group_object(id || '', applied) FROM drover_meta WHERE hlc = -3"

/* `table` is the id of a column's table, or 0 for a table itself. Case is ignored. */
int64_t object_key(int64_t table, struct slice name);
/* The key of the change that led to a version of a table. With version 0, the key whose "id" is the
 * table's current version. */
int64_t object_version_key(int64_t table, int64_t version);

#endif
