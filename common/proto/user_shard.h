/* Names of user shards, and which shard holds a user's tables.
 *
 * CREATE NAMESPACE app WITH (USER_SHARDS = 4) also creates the namespaces `app~1` to `app~4`, whose
 * parent is `app`. No other namespace has a ~ in its name. agent/request/per_user/route.h has
 * the design.
 *
 * The hash decides where stored data is looked for, so it must never change.
 *
 * Threads: pure.
 */
#ifndef DROVER_COMMON_PROTO_USER_SHARD_H
#define DROVER_COMMON_PROTO_USER_SHARD_H

#include "common/err.h"
#include "common/proto/sql.h"

#define USER_SHARD_PARENT_MAX (SQL_NAMESPACE_MAX - 4) /* bytes of a parent's name */

/* From 1 to shards_n. Case is ignored, and so is the host of name@host. */
unsigned user_shard_of(struct slice user, unsigned shards_n);

/* The user of a table like notes@alice; empty for a definition (notes@) or a shared table. */
struct slice user_shard_owner(struct slice table);

/* `parent` may be the name of another shard. */
void user_shard_name(const char *parent, unsigned shard, char ret_name[SQL_NAMESPACE_MAX]);
/* The name itself, unless it is a shard's. */
struct slice user_shard_parent(struct slice namespace);
/* 0: it is not the name of a shard. */
unsigned user_shard_number(const char *namespace);
/* Is it `parent` or one of its shards? Ignores case. */
bool user_shard_within(struct slice namespace, const char *parent);

/* Each shard has a change feed of its own. Finds the namespace whose feed `shard` means: "shared",
 * a number, or NULL for a namespace without shards. ERR_INVALID, with advice that names `option`.
 */
int user_shard_feed(const char *namespace, unsigned shards_n, const char *shard, const char *option,
		    char ret_name[SQL_NAMESPACE_MAX], struct err *e);

#endif
