/* Writes the title of a ledger, the file in which the mixed phase records the version of each row
 * (mix.h). The title is one line of JSON: the seed, the number of hot rows, and the ranges of rows
 * that the ledger covers.
 */
#ifndef DROVER_CONSOLE_TESTING_LOAD_RUN_MIX_TITLE_H
#define DROVER_CONSOLE_TESTING_LOAD_RUN_MIX_TITLE_H

#include "console/testing/load/datagen/schema.h"
#include "console/testing/load/run/deal.h"

void mix_title_write(struct buf *b, const struct data_schema *s, uint64_t seed, uint32_t hot_n,
		     const struct deal_range *ranges, size_t ranges_n);

#endif
