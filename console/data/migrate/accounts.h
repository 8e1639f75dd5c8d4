/* Copies the accounts that have privileges on the databases or define objects there.
 *
 * No account gets more privileges than it has in the source, or becomes easier to log in to.
 * One that exists in the target gets the missing grants if it has the same hash, and is otherwise
 * left alone. Nothing is ever revoked.
 *
 * Threads: one.
 */
#ifndef DROVER_CONSOLE_DATA_MIGRATE_ACCOUNTS_H
#define DROVER_CONSOLE_DATA_MIGRATE_ACCOUNTS_H

#include "console/data/migrate/migration.h"

#include <jansson.h>

#define ACCOUNTS_LOCAL_WARNING                                                                 \
	"it can log in only on a node's own machine, and not through a proxy, which needs an " \
	"account for any host"

/* Safe to repeat. *ret_accounts is an array; each element has "account", "exists", "local",
 * "password_kept", "needs_attention", and a one-line "message" that says what was done and what is
 * left to do. */
int accounts_copy(const struct migration *m, json_t **ret_accounts, struct err *e);
/* The same report, without changing anything. */
int accounts_preview(const struct migration *m, json_t **ret_accounts, struct err *e);

/* A trial cluster has no TLS. There, root can log in locally without a password until an account
 * named root is created, so root is not copied to it. */
static inline bool accounts_is_trial(const struct side *cluster)
{
	return !conf_tls_on(&cluster->cli->conf->tls);
}

#endif
