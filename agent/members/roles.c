#include "agent/members/roles.h"

#include "common/proto/privileges.h"

#include <string.h>
#include <strings.h>

#define BIT(role) (1u << (role))
#define ADMIN BIT(LINK_ROLE_ADMIN)
#define WRITER (ADMIN | BIT(LINK_ROLE_WRITER))
#define READER (WRITER | BIT(LINK_ROLE_READER))
#define NODE BIT(LINK_ROLE_NODE)
#define JOIN BIT(LINK_ROLE_JOIN)
#define PROXY BIT(LINK_ROLE_PROXY)

static const unsigned methods[] = {
	[RPC_SQL] = READER | NODE,
	[RPC_FETCH] = READER | NODE,
	[RPC_STATUS] = READER | NODE,
	[RPC_WAL] = READER | NODE,
	[RPC_BARRIER] = ADMIN | NODE,
	[RPC_DIGEST] = READER | NODE,
	[RPC_TRANSFER] = ADMIN,
	[RPC_NAMESPACES] = READER | NODE,
	/* A joining node has to find the leader. */
	[RPC_GROUPS] = READER | NODE | JOIN,
	[RPC_FAULT] = ADMIN,
	/* A joining node has to find a member that can sign its certificate (member.c). */
	[RPC_MEMBER] = READER | NODE | JOIN,
	[RPC_JOIN] = JOIN,
	[RPC_SNAPSHOT] = ADMIN,
	/* A snapshot contains all data, so only roles that may read everything can have it. */
	[RPC_SNAPSHOT_OPEN] = ADMIN | NODE,
	[RPC_SNAPSHOT_READ] = ADMIN | NODE,
	[RPC_CERT] = READER | NODE | JOIN,
	[RPC_CERT_SET] = ADMIN,
	[RPC_CONFIG] = ADMIN,
	[RPC_LOGIN] = ADMIN,
	[RPC_OFFLINE] = ADMIN,
	[RPC_ALERTS] = ADMIN | NODE,
	[RPC_REPAIR] = ADMIN | NODE,
	[RPC_EVENT] = ADMIN | NODE,
	[RPC_ACTIVITY] = NODE,
	[RPC_PREPARE] = NODE,
	[RPC_OBSERVE] = READER,
	[RPC_CHUNK] = READER | NODE,
	[RPC_BACKUP] = READER | NODE, /* every op except "status" needs an admin */
	[RPC_HEALTH] = READER | PROXY,
};

const char *roles_name(enum link_role role)
{
	static const char *const names[] = {
		[LINK_ROLE_NODE] = "node",     [LINK_ROLE_ADMIN] = "admin",
		[LINK_ROLE_WRITER] = "writer", [LINK_ROLE_READER] = "reader",
		[LINK_ROLE_JOIN] = "join",     [LINK_ROLE_PROXY] = "proxy",
	};

	return role >= LINK_ROLE_NODE && role <= LINK_ROLE_PROXY ? names[role] : "none";
}

enum link_role roles_parse(struct slice name, bool *ret_known)
{
	for (int r = 0; r <= LINK_ROLE_PROXY; r++) {
		const char *word = roles_name((enum link_role)r);
		if (r != LINK_ROLE_NODE && r != LINK_ROLE_JOIN && name.n == strlen(word) &&
		    strncasecmp((const char *)name.p, word, name.n) == 0) {
			*ret_known = true;
			return (enum link_role)r;
		}
	}
	*ret_known = false;
	return 0;
}

uint32_t roles_privileges(enum link_role role)
{
	return BIT(role) & (WRITER | NODE) ? PRIVILEGES_ALL
	       : BIT(role) & READER	   ? PRIVILEGES_READER
					   : 0;
}

bool roles_may_call(enum link_role role, unsigned method)
{
	return method < sizeof methods / sizeof methods[0] && (methods[method] & BIT(role));
}

/* The log shows what everybody does, with names and addresses. */
bool roles_may_watch(enum link_role role, const char *topic)
{
	bool is_log = strcmp(topic, "log") == 0 || strcmp(topic, "log_records") == 0;

	return (is_log ? ADMIN : READER | NODE) & BIT(role);
}
