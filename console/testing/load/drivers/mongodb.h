/* MongoDB: a collection for each table, a document for each row (document.h).
 *
 * The address's write concern applies to all writes. Its read preference applies to `get`;
 * everything else reads from the primary, so that a lagging secondary is not taken for lost rows.
 *
 * The row's key is the document's _id, so a batch can be written again: what is there is refused by
 * the server as a duplicate, which is then no error.
 */
#ifndef DROVER_CONSOLE_TESTING_LOAD_DRIVERS_MONGODB_H
#define DROVER_CONSOLE_TESTING_LOAD_DRIVERS_MONGODB_H

#include "console/testing/load/drivers/source.h"

extern const struct source_kind source_mongodb;

#endif
