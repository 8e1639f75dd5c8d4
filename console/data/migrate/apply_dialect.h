/* Adapts a schema change and its session, so that it means in the target what it meant in the
 * source. What cannot be adapted is ERR_REFUSED.
 *
 * Threads: one.
 */
#ifndef DROVER_CONSOLE_DATA_MIGRATE_APPLY_DIALECT_H
#define DROVER_CONSOLE_DATA_MIGRATE_APPLY_DIALECT_H

#include "common/mysql/parse/tree.h"
#include "console/data/migrate/apply_rows.h"

struct adapted_change {
	struct buf sql; /* initialized by the caller */
	char sql_mode[512], time_zone[80];
};

/* `statement` is the tree of c->sql. `first` becomes the first item of an ALTER TABLE or RENAME
 * TABLE; it is empty or ends with a comma. Queries both sides, and changes neither. */
int apply_dialect_adapt(struct destination *d, const struct source_change *c,
			const struct ast *statement, const char *first,
			struct adapted_change *ret_change, struct err *e);

/* MariaDB loses foreign keys if one ALTER TABLE both copies and renames a table. So the adapted
 * statement lacks its RENAME TO, which this returns for the caller to run afterwards; or NULL. */
const struct ast *apply_dialect_late_rename(const struct destination *d,
					    const struct ast *statement);

/* The encoding of c->sql, as common/mysql/encoding.h names it; NULL: none is known. */
const char *apply_dialect_encoding(const struct source_change *c);
/* Copies the name in `x`, a node of the syntax tree of c->sql, converted to UTF-8. */
void apply_dialect_name(const struct source_change *c, const struct ast *x,
			char ret_name[REMOTE_NAME_SIZE]);

#endif
