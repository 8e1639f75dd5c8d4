/* What a ledger of the mixed phase says about itself: seed, hot rows, and which rows of which
 * tables its keys are. One line of JSON. */
#ifndef DROVER_CONSOLE_TESTING_LOAD_RUN_MIX_TITLE_H
#define DROVER_CONSOLE_TESTING_LOAD_RUN_MIX_TITLE_H

#include "console/testing/load/datagen/schema.h"
#include "console/testing/load/run/deal.h"

void mix_title_write(struct buf *b, const struct data_schema *s, uint64_t seed, uint32_t hot_n,
		     const struct deal_range *ranges, size_t ranges_n);

#endif
