/* The DEFINER and the other attributes (schema/attributes.h) of a new object, and how SHOW and
 * information_schema report them.
 *
 * Views and triggers always get a definer. A routine gets one only with mysql_compat, a DEFINER
 * clause or SQL SECURITY DEFINER, because earlier releases ran all routines with their caller's
 * privileges.
 */
#ifndef DROVER_AGENT_PLANNER_DDL_DEFINER_H
#define DROVER_AGENT_PLANNER_DDL_DEFINER_H

#include "agent/planner/emit.h"

/* The account that the statement's DEFINER clause names, or else the session's. Fails with 1227 if
 * a user who is not an admin names another one, and warns if it does not exist. NULL for a client
 * that has no account and is not an admin. */
const char *definer_of(struct emit *m, const struct ast *create);
/* The attributes of an object that is created in database `c`. Before FEATURE_APPLICATIONS none are
 * stored, and a clause that is therefore ignored gives a warning. */
struct attributes definer_attributes(struct emit *m, const struct catalog *c,
				     const struct ast *create);

/* "name@host" and "DEFINER=`name`@`host` ". Both are empty without a definer. One that was neither
 * named nor recorded under mysql_compat is shown only with that setting and in a dump. */
struct slice definer_column(struct emit *m, const struct attributes *a);
struct slice definer_clause(struct emit *m, const struct attributes *a);
/* Is it reported as SQL SECURITY INVOKER? With mysql_compat and in a dump, an object without a
 * definer is, so that it does not get the privileges of the user who loads it. */
bool definer_shows_invoker(const struct emit *m, const struct attributes *a);

/* Gives a routine's attributes the SQL SECURITY of `create`. Only its definer or an admin may
 * change that. With DEFINER, a routine that has none gets the user's account. */
void definer_alter_security(struct emit *m, const struct catalog *c, const struct ast *create,
			    struct attributes *a);

#endif
