/* Prepared statements with a name: PREPARE, EXECUTE, DEALLOCATE PREPARE.
 *
 * The prepared text replaces the client's during translation. A retry, for example after missing
 * table definitions have been read, starts from the client's statement. */
#ifndef DROVER_AGENT_MYSQL_SESSION_NAMED_H
#define DROVER_AGENT_MYSQL_SESSION_NAMED_H

#include "common/mysql/parse/tree.h"
#include "common/proto/sql.h"

struct mysql_session;

void named_prepare(struct mysql_session *s, const struct ast *x);
void named_execute(struct mysql_session *s, const struct ast *x);
/* `r` has the values of the expressions in a PREPARE or EXECUTE, which had to be evaluated by a
 * query first. That statement then begins again. */
void named_evaluated(struct mysql_session *s, const struct sql_result *r);
void named_deallocate(struct mysql_session *s, const struct ast *x);

#endif
