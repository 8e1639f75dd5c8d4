/* The permissions that a statement needs: which privileges on which objects, and who must have
 * them.
 *
 * A list of permissions depends only on the statement and the schema, never on users or grants. So
 * it is kept with a cached plan, a prepared statement or a trigger, and checked against the current
 * grants at each use. Triggers store it, so the encoding is permanent.
 *
 * Inside a view, trigger or routine, the innermost definer that is known must have the
 * privileges. If there is none, the caller must.
 *
 * Threads: pure.
 */
#ifndef DROVER_COMMON_PROTO_PERMISSION_H
#define DROVER_COMMON_PROTO_PERMISSION_H

#include "common/err.h"
#include "common/proto/privileges.h"

#define PERMISSIONS_BYTES_MAX (1u << 20)

enum permission_flag {
	PERMISSION_ANY = 1,	   /* one of the privileges is enough */
	PERMISSION_OF_DEFINER = 2, /* not checked if no definer is known */
};

struct permission {
	uint32_t privileges;
	uint32_t flags;
	struct slice database; /* empty: the one in which it is checked */
	struct slice object;   /* a table, view or routine; empty: the whole database */
	struct slice view;     /* the view through which the caller uses it, or empty */
	struct slice definers; /* permission_put_definers() */
};

/* Finds an account's effective privileges on a table, or with an empty name on the database. An
 * empty account is the caller. false: the account is unknown. */
typedef bool permission_lookup(void *ctx, struct slice account, struct slice database,
			       struct slice table, uint32_t *ret_privileges);

struct permission_checker {
	permission_lookup *lookup;
	void *ctx;
	const char *caller; /* for messages; NULL: not known */
	struct slice database;
};

/* Appends the definers that apply inside an object of `definer`, which is used under `outer`. None
 * is listed twice, so recursion makes only finitely many lists. */
void permission_put_definers(struct buf *b, struct slice definer, struct slice outer);
void permission_put(struct buf *list, const struct permission *r);

/* Both return ERR_AUTH with MySQL's number if a privilege is missing or the list is malformed. */
int permission_check(const struct permission *r, const struct permission_checker *c, struct err *e);
int permission_check_list(struct slice list, const struct permission_checker *c, struct err *e);

#endif
