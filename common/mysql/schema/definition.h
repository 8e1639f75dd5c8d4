/* How procedures and functions are stored: each is a view in its database's file, hidden from MySQL
 * clients. So they are replicated, copied and backed up as all definitions are, and nodes of an
 * older version need no changes: they see a view of one row.
 *
 *   CREATE VIEW `PROCEDURE p` AS SELECT …'CREATE PROCEDURE …' AS definition, '…' AS sql_mode, …
 *
 * The text is the client's; code.h compiles it when it is called. Pure. */
#ifndef DROVER_COMMON_MYSQL_SCHEMA_DEFINITION_H
#define DROVER_COMMON_MYSQL_SCHEMA_DEFINITION_H

#include "common/mysql/marks.h"
#include "common/mysql/schema/attributes.h"

struct definition {
	enum word word; /* PROCEDURE, FUNCTION, or EVENT (event.h) */
	struct slice name;
	struct slice view;    /* the name of the view that stores it */
	struct slice sql;     /* CREATE PROCEDURE `p`(…) …, without its database and definer */
	struct slice modes;   /* the sql_mode that it was made with, which it runs with */
	struct slice created; /* 2024-01-05 10:11:12, in UTC */
	uint16_t collation;   /* its database's */
	struct attributes attributes;
};

/* Reads a view's name and SQL. false: it is an ordinary view, not a routine. */
bool definition_read(struct slice view, struct slice sql, struct ast_memory *memory,
		     struct definition *ret);
/* The content of the next string or blob, which *at is moved past. */
struct slice definition_next_string(struct slice sql, size_t *at, struct ast_memory *memory);

#endif
