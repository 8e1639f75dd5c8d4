/* Any bytes as messages from peers and as their announcements: they are decoded or refused. */
#include "agent/members/announcement.h"
#include "agent/net/message.h"
#include "tests/fuzz/target.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct announcement a;
	struct message m;
	struct err e;

	if (message_get(&m, slice_of(data, size), &e) == 0)
		message_done(&m);
	announcement_get(&a, slice_of(data, size));
	return 0;
}
