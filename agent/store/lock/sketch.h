/* A Bloom filter of the integers in the first columns of some rows. It shows cheaply that none of
 * the rows can satisfy `column = value`.
 *
 * Threads: pure.
 */
#ifndef DROVER_AGENT_STORE_LOCK_SKETCH_H
#define DROVER_AGENT_STORE_LOCK_SKETCH_H

#include "agent/store/schema/relations.h"

#define SKETCH_WORDS 32

struct sketch {
	uint64_t words[SKETCH_WORDS];
};

void sketch_add_row(struct sketch *s, struct hook_row *row);
void sketch_merge(struct sketch *s, const struct sketch *other);
/* `column` as in relation_part. */
bool sketch_may_have(const struct sketch *s, uint64_t table, int column, const struct value *v);

#endif
