/* Which rows a user may see, by whatever way they are read. SQL, the change feed over HTTP, the log
 * over RPC (`drover wal`, the console) and the tables of `system` check it here.
 *
 *   - Admins and nodes see everything: a replica holds all data that pass its filters, and applies
 *     these same rules to its own users.
 *   - Other users see the namespaces in which they have the privilege SELECT. With SELECT on
 *     single tables they see the rows of those, and no schema changes.
 *   - There they see the tables without an @ in their names. Of the tables kept per user
 *     (per_user/route.h) they see the definition `notes@` and their own, `notes@alice`. They see no
 *     temporary tables of MySQL sessions.
 *   - Of group 0 they see namespaces and members, but not users, grants, keys and tokens.
 *
 * Of a log entry they see their visible rows, and the definitions that name no other user's table.
 * The answer kept for retries is removed, since it may contain rows of anything that the request
 * read. The client's id is replaced by another one, always the same, since with the real id one
 * could request that answer. The names of other accounts are removed.
 *
 * Rights are looked up for every check, so a feed that checks each entry ends when they are lost.
 *
 * Not needed where only admins and nodes have access (roles.h): snapshots, and therefore backups,
 * and the agents' logs. Metrics and status contain numbers, never rows.
 *
 * Threads: any.
 */
#ifndef DROVER_AGENT_REQUEST_BASE_VISIBILITY_H
#define DROVER_AGENT_REQUEST_BASE_VISIBILITY_H

#include "common/link.h"
#include "common/proto/change.h"

/* Begins the values in group 0's `secrets` that not even admins see in the log. */
#define VISIBILITY_SECRET "secret:"
#define VISIBILITY_BYTES_MAX (32u << 20) /* a rewritten entry is smaller */

struct visibility {
	struct service *service;
	const char *user;    /* the account (common/proto/account.h) */
	enum link_role role; /* for all namespaces, at login */
	uint64_t version;    /* of the login (users.h); 0: logged in by key, or anonymous */
};

/* The user's current role for all namespaces; *ret_role 0: none, but there may be grants. false:
 * the user was dropped or has another password or role, and must log in again. */
bool visibility_role(const struct visibility *s, enum link_role *ret_role);
bool visibility_all(enum link_role role);
bool visibility_namespace(const struct visibility *s, struct slice name); /* even partly */
bool visibility_table(const struct visibility *s, uint32_t group, struct slice table);

/* Reduces the entry to what the user may see: its payload is unchanged, rewritten in *scratch, or
 * empty. ERR_CORRUPT, ERR_NOMEM. */
int visibility_entry(const struct visibility *s, uint32_t group, struct log_entry *entry,
		     struct buf *scratch, struct err *e);

#endif
