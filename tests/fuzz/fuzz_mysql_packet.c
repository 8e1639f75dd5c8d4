/* Any bytes as packets of a MySQL client: frames, logins, parameters. */
#include "agent/mysql/wire/params.h"
#include "tests/fuzz/target.h"

static void decode(struct slice in)
{
	struct param params[20] = {{0}};
	struct packet_login l;
	struct rd r = rd_of(in);

	packet_login_decode(in, &l);
	packet_change_user_decode(in, CAN_PLUGIN_AUTH, &l);
	params_decode(&r, params, 20, &(bool){false});
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct packet_in in;
	size_t at = 0;
	bool whole;

	decode((struct slice){data, size});
	packet_in_init(&in, 4096);
	while (at < size) {
		int64_t took = packet_feed(&in, 0, data + at, size - at, &whole);
		if (took < 0)
			break;
		at += (size_t)took;
		if (whole) {
			decode(buf_slice(&in.payload));
			packet_in_done(&in);
			packet_in_init(&in, 4096);
		}
	}
	packet_in_done(&in);
	return 0;
}
