/* The columns of a table map event.
 *
 * By default a log gives only their storage formats. Signedness, character sets and the members of
 * ENUM and SET come from a relation, which must agree with all that the log does give. Pure.
 */
#ifndef DROVER_CONSOLE_DATA_MIGRATE_BINLOG_TABLE_H
#define DROVER_CONSOLE_DATA_MIGRATE_BINLOG_TABLE_H

#include "console/data/migrate/binlog/scalar.h"
#include "console/data/migrate/relation.h"

#define BINLOG_COLUMNS_MAX 4096

/* MariaDB logs these as BINARY. */
enum binlog_notation { NOTATION_NONE, NOTATION_UUID, NOTATION_INET };

struct binlog_column {
	unsigned type;
	bool compressed;
	unsigned length_bytes; /* of the length before each value; 0: all have `bytes` */
	unsigned bytes;	       /* of CHAR and VARCHAR: at most */
	unsigned precision, scale;
	/* From the relation: */
	bool is_unsigned;
	enum binlog_notation notation;
};

struct binlog_table {
	struct binlog_column *columns; /* to be freed, also after a failure */
	size_t columns_n, json_n;
	const struct relation *relation; /* without hidden columns, which come last */
};

/* `r` is after the table's name. */
int binlog_table_read(struct binlog_table *t, struct rd *r, struct err *e);
/* Sets the relation, which may be NULL. ERR_REFUSED: it describes another table. */
int binlog_table_describe(struct binlog_table *t, const struct relation *relation,
			  enum flavor source, struct err *e);

#endif
