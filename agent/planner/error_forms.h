/* The errors whose numbers depend on mysql_compat. Without it they are MariaDB's, as released.
 *
 * Code that raises an error need not know the setting. It uses the released number, which stored
 * triggers and older nodes also send, or MySQL's where MySQL tells more cases apart. An error that
 * is in neither table stays as it is.
 *
 * Threads: pure.
 */
#ifndef DROVER_AGENT_PLANNER_ERROR_FORMS_H
#define DROVER_AGENT_PLANNER_ERROR_FORMS_H

#include "common/err.h"

/* For any error that has its number. */
void error_as_mysql(struct err *e);
/* For an error of the planner. */
void error_as_released(struct err *e);

/* The i-th conversion of error_as_mysql() for SQL functions. false: there are no more. */
bool error_form_at(unsigned i, struct err *ret_released, struct err *ret_mysql);

#endif
