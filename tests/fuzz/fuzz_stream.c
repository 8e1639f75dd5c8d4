/* agent/stream/wire.h and filter.h: frames from another node, statements from the log. */
#include "agent/stream/filter.h"
#include "tests/fuzz/target.h"

#include <stdlib.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static const struct stream_names tables = {.n = 2, .name = {"t", "a b"}};
	static struct stream_subscribe subscribe;
	struct slice body = {data, size}, sql;
	enum filter_outcome outcome;
	struct stream_items items;
	struct stream_refused refused;
	struct stream_batch batch;
	struct stream_grant grant;
	struct stream_gone gone;
	struct buf out;

	stream_get_subscribe(&subscribe, body, NULL);
	stream_get_grant(&grant, body, NULL);
	stream_get_gone(&gone, body, NULL);
	stream_get_refused(&refused, body, NULL);
	if (stream_get_batch(&batch, body, NULL) == 0 && stream_items(&items, &batch, NULL) == 0)
		stream_items_done(&items);
	buf_init(&out, 1u << 20);
	struct logged_statement statement = {0};
	logged_statement_follow(&statement, NULL,
				&(struct record){.kind = RECORD_TEXT, .text = body});
	filter_text(&tables, &statement, &out, &sql);
	logged_statement_done(&statement);
	filter_tables(&tables, body, &out, &outcome, NULL);
	buf_done(&out);
	return 0;
}
