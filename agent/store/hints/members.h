/* The words of a multi-valued index (word_index.h): hashes of the scalars in a JSON value.
 *
 * Invariant: scalars that json_node_equal() finds equal have the same hash, whatever type the key
 * casts them to. So a value that contains a scalar, or overlaps it, has that scalar's hash.
 *
 * Threads: pure.
 */
#ifndef DROVER_AGENT_STORE_HINTS_MEMBERS_H
#define DROVER_AGENT_STORE_HINTS_MEMBERS_H

#include "agent/store/hints/row_list.h"
#include "common/mysql/fulltext_query.h"

/* Fills the empty list with the sorted hashes of the scalars at or below `path`. Invalid JSON has
 * none. false: some may be missing, for lack of memory or time. */
bool members_of(struct slice document, const char *path, struct row_list *ret_hashes);
struct fulltext_key members_key(int64_t hash);
/* The search for `all` members of the JSON text, or for any. false: an index cannot find them,
 * because it is neither a scalar nor an array of scalars, or has too many or none. */
bool members_search(struct slice wanted, bool all, struct fulltext_search *ret);

#endif
