/* Decides which command may write to a migration's target.
 *
 * A command puts its token into the bookmarks: as `follower` while it copies or follows, so that a
 * second one is refused; as `owner` while it applies; and as `waiter` to ask the owner for a turn.
 * Only `owner` matters for safety, since every commit checks it.
 *
 * A token counts as long as its connection holds the named lock of that name. A dead node's locks
 * take 20 seconds to expire, so a token also names its process, which settles most cases at once.
 *
 * Threads: one.
 */
#ifndef DROVER_CONSOLE_DATA_MIGRATE_CLAIM_H
#define DROVER_CONSOLE_DATA_MIGRATE_CLAIM_H

#include "console/data/migrate/migration.h"

#define CLAIM_WAIT_MS (10 * 60 * 1000) /* the owner may be in a long schema change */

/* Sets m->token, which ends with this connection. */
int claim_new_token(struct migration *m, struct remote *target, struct err *e);

/* ERR_REFUSED: another command copies or follows one of the databases. */
int claim_follow(const struct migration *m, struct remote *target, struct err *e);

/* Waits until this command is the owner, or is interrupted. ERR_REFUSED: after wait_ms. */
int claim_acquire(const struct migration *m, struct remote *target, uint64_t wait_ms,
		  struct err *e);
int claim_release(const struct migration *m, struct remote *target, struct err *e);
/* Whether another command waits for a turn, or has taken over. */
int claim_is_wanted(const struct migration *m, struct remote *target, bool *ret_wanted,
		    struct err *e);

#endif
