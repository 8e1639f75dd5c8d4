/* Any bytes as a binary log. It is either decoded or refused. */
#include "tests/unit/kits/binlog_kit.h"
#include "tests/fuzz/target.h"

#include <stdlib.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct buf rows, kinds;
	struct err e = {0};

	buf_init(&rows, 1u << 20);
	buf_init(&kinds, 1u << 20);
	int rc = binlog_replay(slice_of(data, size), &rows, &kinds, &e);
	if (rc < 0 && rc != ERR_REFUSED)
		abort();
	buf_done(&rows);
	buf_done(&kinds);
	return 0;
}
