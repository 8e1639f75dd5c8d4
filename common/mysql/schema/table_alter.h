/* What ALTER TABLE does to keys, constraints and expressions. Private to table_alter*.c. */
#ifndef DROVER_COMMON_MYSQL_SCHEMA_TABLE_ALTER_H
#define DROVER_COMMON_MYSQL_SCHEMA_TABLE_ALTER_H

#include "common/mysql/schema/draft.h"

/* --- table_alter.c --- */
bool alter_has(const struct table_draft *d, uint32_t column); /* it has not been dropped */

/* --- table_alter_key.c --- */
/* DROP of anything but a column, or DROP_INDEX. */
void alter_drop(struct table_draft *d, const struct ast *drop);
/* A KEY, FOREIGN or CHECK; `flags`: of the statement around it. */
void alter_add_key(struct table_draft *d, const struct ast *x, unsigned flags);
/* Adjusts the existing keys to the changes of their columns, and applies RENAME KEY, ALTER KEY and
 * ALTER CHECK. */
void alter_keys(struct table_draft *d, const struct ast *alter);
/* Each foreign key still needs a key that begins with its columns. */
void alter_check_foreigns(struct table_draft *d);

/* --- table_alter_text.c --- */
/* Reads the old table's expressions again: columns in them may have new names, or be gone. */
void alter_read_again(struct table_draft *d);
/* CONVERT TO CHARACTER SET */
void alter_convert(struct table_draft *d, const struct ast *option);

#endif
