/* CLUSTER VARIABLES: changes the values of MySQL's global variables that group 0 holds.
 *
 * They are the cluster-wide settings mysql.NAME (agent/members/settings.h), so they reach new
 * nodes and backups as all settings do. Each statement has one parameter:
 *
 *   SET    changes, as JSON (agent/planner/context/persisted.h); stores all or none
 *   RESET  the same, but it removes the values of these names, or with {} all; the count of
 *          changed rows says how many there were
 *   AWAIT  an index of group 0; waits until each member has applied it, and returns a row with
 *          the name and the error of each that fails to, or cannot use a stored value
 *
 * All may be repeated, and need an admin and FEATURE_GLOBAL_VARIABLES.
 *
 * Threads: variable_rows_work: a worker of the pool; the others: any.
 */
#ifndef DROVER_AGENT_REQUEST_ADMIN_VARIABLE_ROWS_H
#define DROVER_AGENT_REQUEST_ADMIN_VARIABLE_ROWS_H

#include "agent/request/base/service.h"

#define VARIABLE_ROWS_WHAT "cluster-wide MySQL variables" /* for features_missing() */

void variable_rows_work(struct job *take_job);
/* Describes a SET or RESET for the cluster's events. */
void variable_rows_describe(const struct job *job, struct buf *text);
/* Checks changes, and adds the statements that make them to a write of group 0. */
int variable_rows_add(struct job *job, json_t *changes, struct err *e);

/* These two are settings_changes() and settings_variables(), for the MySQL server. */
uint64_t variable_rows_changes(const struct service *svc);
json_t *variable_rows_state(const struct service *svc);

#endif
