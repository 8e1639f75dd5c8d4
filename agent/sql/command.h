/* drover's own statements, about users, the cluster and the node's state.
 *
 *   CREATE USER [IF NOT EXISTS] account [IDENTIFIED BY|PASSWORD] 'text' [ROLE role]
 *   ALTER USER account [IDENTIFIED BY|PASSWORD 'text'] [ROLE role]
 *   … PASSWORD HASH 'text'                 what 'drover user export' has kept of one
 *   … IDENTIFIED WITH plugin AS 'hash'     MySQL's; also IDENTIFIED BY PASSWORD 'hash'
 *   SET PASSWORD [FOR account] = 'text'
 *   … RETAIN CURRENT PASSWORD              after the password of ALTER USER or SET PASSWORD
 *   ALTER USER account DISCARD OLD PASSWORD
 *   ALTER USER USER() | CURRENT_USER …     only for passwords
 *   DROP USER [IF EXISTS] account
 *   GRANT role ON namespace TO account
 *   GRANT privilege, … ON namespace.* TO account      also ON *.* and ON namespace.table
 *   REVOKE [role | privilege, …] ON namespace.* FROM account
 *   REVOKE ALL [PRIVILEGES], GRANT OPTION FROM account
 *   SHOW GRANTS [FOR account]
 *   FLUSH TABLE [name]
 *   CLUSTER LIST | STATUS | SNAPSHOT | STEPDOWN | TRIGGER ELECTION | TRANSFER LEADER node
 *   CLUSTER SET NODE node [PRIORITY number] [ZONE 'name']
 *   CLUSTER PIN {ALL | GROUP number} TO node
 *   CLUSTER UNPIN {ALL | GROUP number}
 *   CLUSTER LOCK TAKE | GIVE | SEE | RENEW | LIST | CLEAR   for the agents themselves:
 *                                          agent/request/admin/lock_rows.h
 *   CLUSTER EVENT …                        likewise: agent/request/admin/event_rows.h
 *   CLUSTER VARIABLES …                    likewise: agent/request/admin/variable_rows.h
 *   CLUSTER KILL TRANSACTION id
 *   CLUSTER KILL CONNECTION | QUERY id     of a proxy's client, on whichever node it is
 *   KILL [SESSION] id
 *   SELECT … FROM system.users …           any SELECT that names a table of `system`
 *
 * There are also those of command_namespace.h and command_conflict.h. The service parses every
 * request of one statement without a descriptor here, so that RPC, HTTP and MySQL support the same
 * statements. A role is admin, writer, reader or none; an account is name or name@host
 * (common/proto/account.h). MySQL's other clauses are refused if they ask for a restriction, since
 * nothing would enforce it.
 *
 * Threads: pure.
 */
#ifndef DROVER_AGENT_SQL_COMMAND_H
#define DROVER_AGENT_SQL_COMMAND_H

#include "agent/sql/command_conflict.h"
#include "agent/sql/command_namespace.h"
#include "common/err.h"
#include "common/link.h"
#include "common/proto/account.h"
#include "common/proto/member.h"
#include "common/proto/privileges.h"
#include "common/proto/sql.h"

enum command_verb {
	COMMAND_NONE, /* some other SQL */
	COMMAND_CREATE_USER,
	COMMAND_ALTER_USER,
	COMMAND_DROP_USER,
	COMMAND_GRANT,
	COMMAND_REVOKE,
	COMMAND_SHOW_GRANTS,
	COMMAND_FLUSH,
	COMMAND_CLUSTER_LIST,
	COMMAND_CLUSTER_STATUS,
	COMMAND_CLUSTER_KILL,
	COMMAND_KILL_PROXIED,
	COMMAND_CLUSTER_SNAPSHOT,
	COMMAND_CLUSTER_TRANSFER, /* node 0: to the most up-to-date node */
	COMMAND_CLUSTER_SET,
	COMMAND_CLUSTER_PIN, /* without a node: UNPIN */
	COMMAND_CLUSTER_LOCK,
	COMMAND_CLUSTER_EVENT,
	COMMAND_CLUSTER_VARIABLES,
	COMMAND_KILL,
	COMMAND_SYSTEM,
	COMMAND_NAMESPACE,
	COMMAND_CONFLICT,
};

enum command_lock { LOCK_TAKE, LOCK_GIVE, LOCK_SEE, LOCK_RENEW, LOCK_LIST, LOCK_CLEAR };
enum command_variables { VARIABLES_SET, VARIABLES_RESET, VARIABLES_AWAIT };
enum command_event {
	EVENTS_LIST,
	EVENTS_TIMES,
	EVENTS_APPROVE,
	EVENTS_CLAIM,
	EVENTS_UPDATE,
	EVENTS_FORGET,
	EVENTS_SWITCH
};

struct parsed_command {
	enum command_verb verb;
	bool if_clause;
	char user[ACCOUNT_MAX]; /* SHOW GRANTS, SET PASSWORD: empty for the own account */
	bool sets_password;	/* ALTER USER was written as SET PASSWORD, or for USER() */
	bool has_password;
	bool password_is_param; /* it is the statement's only parameter */
	bool password_is_hash;
	char password[512]; /* an exported hash is longer than any password */
	bool retains_password, discards_password;
	bool has_role;
	enum link_role role;		   /* 0: none */
	char namespace[SQL_NAMESPACE_MAX]; /* GRANT, REVOKE; "*": everywhere */
	char place[PRIVILEGES_PLACE_MAX];  /* `namespace`, plus the table if one is named */
	bool has_privileges;		   /* the statement lists privileges, not a role */
	uint32_t privileges;		   /* common/proto/privileges.h */
	bool revokes_everything;	   /* in every namespace */
	bool bare;			   /* ON name, without .* */
	size_t place_at;		   /* where that name is in the text */
	char node[LINK_NAME_MAX];	   /* TRANSFER, SET, PIN: an id or a name */
	bool has_priority, has_zone;	   /* SET */
	uint64_t priority;
	char zone[MEMBER_ZONE_MAX];
	bool all_groups; /* PIN */
	uint64_t group;
	uint64_t session;	/* KILL, KILL_PROXIED */
	bool only_query;	/* KILL_PROXIED */
	uint64_t transaction;	/* CLUSTER KILL */
	enum command_lock lock; /* CLUSTER LOCK */
	enum command_event event;
	enum command_variables variables;
	struct slice tables; /* FLUSH: "a, shop.b", in the statement's text */
	struct namespace_statement on_namespace;
	struct conflict_statement on_conflict;
};

/* Cheap for other SQL. ERR_INVALID: the statement is drover's own, but malformed. ERR_UNSUPPORTED:
 * it asks for something that cannot be enforced. */
int command_parse(struct slice sql, struct parsed_command *ret_command, struct err *e);

#endif
