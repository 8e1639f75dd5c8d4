/* The records of feature level 4, which has no optional items (record.h).
 *
 * Releases up to 0.4.0 reject an unknown item, so two facts look like items without an effect:
 *   - The account follows BEGIN as a TABLE that no row uses. It has the number RECORD_USER_TABLE,
 *     a NUL byte as its name, no columns, and the account as the name of the rowid.
 *   - The origin of a schema change is a TEXT (origin.h).
 *
 * Threads: pure.
 */
#ifndef DROVER_COMMON_PROTO_RECORD_LEGACY_H
#define DROVER_COMMON_PROTO_RECORD_LEGACY_H

#include "common/proto/record.h"

/* Directly after a BEGIN; nothing for an empty account. */
void record_legacy_put_user(struct buf *b, struct slice account);
/* Takes that item if it is next, and returns the account. */
struct slice record_legacy_take_user(struct rd *r);

/* Appends an entry's payload as a release up to 0.4.0 can read it. Transactions and their changes
 * keep their numbers. A payload that cannot be decoded is appended as it is. */
void record_legacy_convert(struct slice payload, struct buf *out);

#endif
