/* What a session's account may do, and which databases it sees.
 *
 * Privileges are looked up for every statement, so a GRANT applies to open connections at once.
 * Inside a routine with a definer, that account takes the place of the session's.
 * `session` is a mysql_session: these are also callbacks of plan_session.
 *
 * Threads: the one that has the connection; access_database: the session's loop.
 */
#ifndef DROVER_AGENT_MYSQL_SESSION_ACCESS_H
#define DROVER_AGENT_MYSQL_SESSION_ACCESS_H

#include "agent/request/base/local_api.h"
#include "common/proto/permission.h"

/* The account whose privileges apply now, and its role. */
const char *access_account(const void *session);
enum link_role access_role(const void *session);
/* The account's privileges on the database or any of its tables; "*": those for all databases. */
uint32_t access_privileges(const void *session, const char *database);
permission_lookup access_lookup;
struct grant *access_grants(void *session, const char *table, size_t *ret_n);
/* The i-th database in which the account has any privilege; NULL after the last. */
const char *access_database(void *session, size_t i);
/* Appends its options, as in CREATE NAMESPACE. */
void access_options(void *session, const char *database, struct buf *b);
bool access_has_account(void *session, const char *account);
enum definer_state access_definer(const void *session, const char *account);
bool access_definer_is_valid(void *session, const char *account);

#endif
