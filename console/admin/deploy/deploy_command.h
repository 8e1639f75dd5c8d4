/* The part of `deploy` that `up` uses. Threads: the command's. */
#ifndef DROVER_CONSOLE_ADMIN_DEPLOY_DEPLOY_COMMAND_H
#define DROVER_CONSOLE_ADMIN_DEPLOY_DEPLOY_COMMAND_H

#include "console/cluster/outcomes.h"

/* Installs those nodes of the set that are controlled over ssh and are not on their hosts yet, and
 * returns an outcome for each of them. Starts nothing. Errors: those of standing_check and
 * admin_lock_take. */
int deploy_missing(struct cli *cli, const struct node_set *set, struct outcomes *ret_outcomes,
		   struct err *e);

#endif
