/* Copies the accounts that have privileges on the databases or define objects there.
 *
 * No account gets more privileges than it has in the source, or becomes easier to log in to.
 *
 * Threads: one.
 */
#ifndef DROVER_CONSOLE_MIGRATE_ACCOUNTS_H
#define DROVER_CONSOLE_MIGRATE_ACCOUNTS_H

#include "console/migrate/migration.h"

#include <jansson.h>

/* Safe to repeat. *ret_accounts is an array; each element has "account", "password_kept", and a
 * one-line "message" that says what was done and what is left to do. */
int accounts_copy(const struct migration *m, json_t **ret_accounts, struct err *e);

#endif
