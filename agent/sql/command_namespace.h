/* The statements on namespaces, for command_parse(). */
#ifndef DROVER_AGENT_SQL_COMMAND_NAMESPACE_H
#define DROVER_AGENT_SQL_COMMAND_NAMESPACE_H

#include "common/proto/namespace_options.h"
#include "common/proto/sql.h"

/* CREATE NAMESPACE [IF NOT EXISTS] name [WITH (options)]; ALTER NAMESPACE name WITH|SET (options);
 * DROP NAMESPACE [IF EXISTS] name [CASCADE]; SHOW NAMESPACES. */
enum namespace_verb {
	NAMESPACE_NONE,
	NAMESPACE_CREATE,
	NAMESPACE_ALTER,
	NAMESPACE_DROP,
	NAMESPACE_SHOW
};

struct namespace_statement {
	enum namespace_verb verb;
	bool if_clause;
	char name[SQL_NAMESPACE_MAX];
	struct namespace_options options;
};

/* 0 with verb NONE: the statement is other SQL. ERR_INVALID: a namespace statement that is
 * malformed; names are letters, digits, _ and -, beginning with a letter. */
int namespace_parse(struct slice sql, struct namespace_statement *ret_statement, struct err *e);

#endif
