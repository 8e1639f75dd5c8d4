/* Converts the values of a backup for columns whose MySQL type has changed since, if the
 * table's changes are not known: the backup is from another namespace, from before feature level 5,
 * or older than the changes that are kept (common/proto/object_id.h). It converts in one step, so
 * the result may differ from that of several ALTER TABLEs, and the caller must say so.
 *
 * SQLite stores any value in any column, and each MySQL type has its own stored format
 * (common/mysql/type.h). An unconverted value would be accepted, and then compare or read wrongly.
 *
 * Threads: one.
 */
#ifndef DROVER_CONSOLE_DATA_BACKUP_RETYPE_H
#define DROVER_CONSOLE_DATA_BACKUP_RETYPE_H

#include "common/err.h"
#include "common/proto/value.h"

struct my_table;
struct retype;

/* A table's definition in the backup and now, which must outlive the result, and the names that the
 * restored columns have in each. *ret_retype is NULL if the table has no MySQL definition or is
 * unchanged. ERR_NOMEM */
int retype_new(struct retype **ret_retype, const struct my_table *old, const struct my_table *now,
	       char *const *old_columns, char *const *columns, size_t columns_n, struct err *e);
void retype_free(struct retype *r);

/* Converts *v; the result is valid until the next call. Returns false, with *v unchanged, if the
 * value does not fit the new type or its conversion cannot be known. r may be NULL. */
bool retype_value(struct retype *r, size_t column, struct value *v);

#endif
