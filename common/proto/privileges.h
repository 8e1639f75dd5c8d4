/* Sets of privileges: what an account may do in one table, in one namespace, or in all of them.
 *
 * A set is a mask. The masks are stored in group 0 (agent/members/users.h), so a bit never changes
 * its meaning. The roles are particular sets. They are stored by their names, as before there were
 * single privileges, and have the meaning that they always had:
 *
 *   - A reader has SELECT, and with it what a reader could always do without being granted it:
 *     EXECUTE and SHOW VIEW.
 *   - A writer or admin of one namespace has everything in it, but cannot create or drop the
 *     namespace itself. The privileges CREATE and DROP include that.
 *
 * Threads: pure.
 */
#ifndef DROVER_COMMON_PROTO_PRIVILEGES_H
#define DROVER_COMMON_PROTO_PRIVILEGES_H

#include "common/buf.h"
#include "common/proto/account.h"

enum privilege {
	PRIVILEGE_SELECT = 1 << 0,
	PRIVILEGE_INSERT = 1 << 1,
	PRIVILEGE_UPDATE = 1 << 2,
	PRIVILEGE_DELETE = 1 << 3,
	PRIVILEGE_CREATE = 1 << 4,
	PRIVILEGE_DROP = 1 << 5,
	PRIVILEGE_INDEX = 1 << 6,
	PRIVILEGE_ALTER = 1 << 7,
	PRIVILEGE_CREATE_VIEW = 1 << 8,
	PRIVILEGE_TRIGGER = 1 << 9,
	PRIVILEGE_TEMPORARY = 1 << 10,
	PRIVILEGE_CREATE_ROUTINE = 1 << 11,
	PRIVILEGE_ALTER_ROUTINE = 1 << 12,
	PRIVILEGE_EXECUTE = 1 << 13,
	PRIVILEGE_LOCK_TABLES = 1 << 14,
	PRIVILEGE_SHOW_VIEW = 1 << 15,
	PRIVILEGE_REFERENCES = 1 << 16,
	PRIVILEGE_EVENT = 1 << 17,
	PRIVILEGE_CREATE_NAMESPACE = 1 << 18,
	PRIVILEGE_DROP_NAMESPACE = 1 << 19,
	/* The set was granted as this role. */
	PRIVILEGE_AS_READER = 1 << 20,
	PRIVILEGE_AS_ADMIN = 1 << 21,
};

#define PRIVILEGES_ALL 0xfffffu
#define PRIVILEGES_READER ((uint32_t)(PRIVILEGE_SELECT | PRIVILEGE_AS_READER))
#define PRIVILEGES_WRITER 0x3ffffu
#define PRIVILEGES_ADMIN (PRIVILEGES_WRITER | PRIVILEGE_AS_ADMIN)
/* Those that change rows or the schema, or keep others from doing so. */
#define PRIVILEGES_WRITING 0x25ffeu
/* Those that statements in SQLite's SQL can need (agent/store/sqlite/needs.h). */
#define PRIVILEGES_OF_SQL 0x3ffu

/* Those that can be granted on a table. */
#define PRIVILEGES_OF_TABLE (PRIVILEGES_OF_SQL | PRIVILEGE_SHOW_VIEW | PRIVILEGE_REFERENCES)

/* The *place* of a grant is "*", "namespace" or "namespace.table". Namespaces have no dots. */
#define PRIVILEGES_TABLE_MAX 193 /* 64 characters and the NUL */
#define PRIVILEGES_PLACE_MAX (64 + PRIVILEGES_TABLE_MAX)
#define PRIVILEGES_STORED_MAX 16 /* bytes of the stored form, NUL included */

struct grant {
	char user[ACCOUNT_MAX];
	char place[PRIVILEGES_PLACE_MAX];
	uint32_t set;
};

/* What one of MySQL's names gives, as "insert" or "CREATE VIEW"; 0: there is no such privilege. */
uint32_t privileges_named(const char *name);
/* What the holder of a set may do: a subset of PRIVILEGES_ALL. */
uint32_t privileges_effective(uint32_t set);
uint32_t privileges_without(uint32_t set, uint32_t revoked);
/* Appends MySQL's names in MySQL's order; "USAGE" for none, and "ALL PRIVILEGES". */
void privileges_print(uint32_t set, const char *between, struct buf *b);

/* The name of the role that is exactly this set, "none" included; NULL: no role is. */
const char *privileges_role(uint32_t set);
/* The stored form: a role's name, or the mask as a decimal number. */
void privileges_store(uint32_t set, char *ret_text);
bool privileges_load(struct slice text, uint32_t *ret_set);

struct slice privileges_namespace_of(const char *place);
const char *privileges_table_of(const char *place); /* "": it is not a table */
/* Appends "SELECT, INSERT ON `shop`.`t`". */
void privileges_print_grant(uint32_t set, const char *place, struct buf *b);

/* Whether a grant on the table `granted` applies to this one. That on `notes` also covers the
 * per-user tables `notes@` and `notes@ann`. */
bool privileges_cover(struct slice granted, struct slice table);
/* `table_grants` lists an account's grants in one namespace: wire_bytes() of a table's name and
 * wire_varint() of its set, for each. Returns the set that applies to this table. */
uint32_t privileges_on_table(struct slice table_grants, struct slice table);

#endif
