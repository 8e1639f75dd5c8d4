/* Lists the accounts of a side, and the definers of its objects.
 *
 * Threads: one.
 */
#ifndef DROVER_CONSOLE_DATA_MIGRATE_ACCOUNTS_LIST_H
#define DROVER_CONSOLE_DATA_MIGRATE_ACCOUNTS_LIST_H

#include "console/data/migrate/migration.h"

#define ACCOUNTS_NATIVE "mysql_native_password"
#define ACCOUNTS_SHA2 "caching_sha2_password"
/* SQL for the two parts of user@host. */
#define ACCOUNTS_SPLIT(x)                                                                  \
	"LEFT(" x ", CHAR_LENGTH(" x ") - INSTR(REVERSE(" x "), '@')), SUBSTRING_INDEX(" x \
	", '@', -1)"

struct listed_account {
	char user[2 * REMOTE_NAME_SIZE], host[REMOTE_NAME_SIZE];
	char plugin[65]; /* "": a user of the cluster that has only a key */
	char hash[128];	 /* as the plugin stores it */
	bool locked, expired, needs_tls;
	bool needs_more; /* a client certificate, or a second factor */
	bool has_limits; /* on resources, failed logins or the password's age */
	bool is_role;
};

struct listed_accounts {
	struct listed_account *all; /* the caller frees it, after a failure too */
	size_t n;
};

/* Omits the accounts that belong to the server itself. ERR_AUTH: the user may not read them. */
int accounts_list(struct remote *r, struct listed_accounts *ret_accounts, struct err *e);
/* The rows have a user and a host. */
int accounts_list_definers(const struct migration *m, struct remote *source,
			   struct remote_rows *ret_definers, struct err *e);

#endif
