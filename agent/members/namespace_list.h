/* Which namespaces exist, and which group holds each.
 *
 * The authoritative copy is the table `namespaces` of group 0, kept by consensus. This is the copy
 * in memory that requests are routed by; it is rebuilt whenever group 0 has applied a change. Ids
 * rise and are never reused.
 *
 * Threads: any.
 */
#ifndef DROVER_AGENT_MEMBERS_NAMESPACE_LIST_H
#define DROVER_AGENT_MEMBERS_NAMESPACE_LIST_H

#include "agent/members/member_list.h"
#include "agent/members/users.h"
#include "common/proto/namespace_options.h"
#include "common/buf.h"
#include "common/err.h"
#include "common/proto/sql.h"

#include <jansson.h>

#define META_GROUP 0
#define META_NS 1		/* group 0 has one namespace, which clients cannot name */
#define NAMESPACE_LIST_MAX 4096 /* namespaces in a cluster */

/* Group 0's content before its first entry. */
#define NAMESPACE_LIST_SCHEMA                                           \
	"CREATE TABLE namespaces(id INTEGER PRIMARY KEY AUTOINCREMENT," \
	" name TEXT NOT NULL UNIQUE COLLATE NOCASE);"                   \
	"INSERT INTO namespaces VALUES(1,'main');" MEMBERS_SCHEMA USERS_SCHEMA
/* This row of `secrets` has the highest id of a namespace from before feature level 5. */
#define NAMESPACE_LIST_LAST_OLD "'last old namespace'"
#define NAMESPACE_LIST_SELECT                                                                 \
	"SELECT id, n.name, coalesce(value, ''), id > (SELECT value FROM secrets WHERE name " \
	"= " NAMESPACE_LIST_LAST_OLD                                                          \
	") FROM namespaces n LEFT JOIN secrets s ON s.name = " NAMESPACE_OPTIONS_ROW          \
	" ORDER BY id"

struct namespace_list_row {
	uint64_t id;
	uint32_t group;
	char name[SQL_NAMESPACE_MAX];
	struct namespace_options options;
};

/* Has it user shards (common/proto/user_shard.h)? Each of them has a row with the same options. */
bool namespace_list_is_sharded(const struct namespace_list_row *row);
/* As in the answer to RPC_NAMESPACES. */
json_t *namespace_list_json(const struct namespace_list_row *row);

struct namespace_list;

int namespace_list_new(struct namespace_list **ret_namespace_list, uint32_t data_groups,
		       struct err *e);
void namespace_list_free(struct namespace_list *c);

/* The group of a namespace: ids are spread over the data groups. */
uint32_t namespace_list_group(const struct namespace_list *c, uint64_t id);

/* Replaces the content, unless `index` (applied by group 0) is lower than before: a store that was
 * rewound shows old content, and what is missing there has not been dropped. `rows` are sorted by
 * id; ids up to `highest` are never assigned again. Calls gone() for each namespace that was
 * dropped since the last call. Those that were also created since then have an empty name; on the
 * first call, these are all that were ever dropped. */
int namespace_list_set(struct namespace_list *c, const struct namespace_list_row *rows, size_t n,
		       uint64_t highest, uint64_t index,
		       void (*gone)(void *ctx, const struct namespace_list_row *row), void *ctx,
		       struct err *e);

/* By name, ignoring ASCII case; an empty name means "main". */
bool namespace_list_find(struct namespace_list *c, struct slice name,
			 struct namespace_list_row *ret_row);
bool namespace_list_by_id(struct namespace_list *c, uint64_t id,
			  struct namespace_list_row *ret_row);
bool namespace_list_name(struct namespace_list *c, uint64_t id, char *ret_name, size_t size);
/* Was this id assigned once and its namespace dropped since? */
bool namespace_list_dropped(struct namespace_list *c, uint64_t id);
/* The namespace with the lowest KEEP_LOG_AFTER in the group; false: none has one. */
bool namespace_list_keeps_log(struct namespace_list *c, uint32_t group,
			      struct namespace_list_row *ret_row);
/* A copy, for listings; the caller frees *ret_rows. */
int namespace_list_list(struct namespace_list *c, struct namespace_list_row **ret_rows,
			size_t *ret_n);

/* The error for a name that is not in the list: ERR_NOT_FOUND. */
int namespace_list_missing(struct slice name, struct err *e);

#endif
