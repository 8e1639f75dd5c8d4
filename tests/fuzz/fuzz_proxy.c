/* Any bytes as the input of a proxy, from a client or a node, and as a proxy's input to a node. */
#include "agent/mysql/wire/ticket.h"
#include "console/proxy/decode.h"
#include "console/proxy/state.h"
#include "tests/fuzz/target.h"

#include <assert.h>

static void decode_packets(struct slice in)
{
	struct whole_packet p;

	for (; decode_packet(in, 4096, &p) == 1; in = slice_from(in, p.frames.n)) {
		struct relay_hello hello;
		struct ticket ticket;
		struct greeting g;
		struct slice text;
		assert(p.frames.n <= in.n);
		if (decode_greeting(p.payload, &g))
			assert(g.capabilities_at + 2 <= p.payload.n);
		decode_error(p.payload, &text);
		relay_hello_decode(p.payload, &hello);
		ticket_get(p.payload, &ticket);
		bool forged =
			ticket_open_item(&(struct ticket_keys){.incarnation = 1}, 0, &p.payload);
		assert(!forged);
	}
}

/* Appends all that the proxy would pass on or keep. */
static void split(struct slice in, size_t step, struct buf *out)
{
	struct proxy_positions positions = {0};
	struct state_items items = {0};
	struct relay_message m;
	struct splitter s;
	int rc = 0;

	splitter_init(&s);
	while (in.n && rc >= 0) {
		struct slice piece = slice_of(in.p, in.n < step ? in.n : step);
		in = slice_from(in, piece.n);
		while ((rc = splitter_feed(&s, &piece, out, &m)) == 1) {
			positions_update(&positions, m.positions);
			items_update(&items, m.items);
		}
	}
	positions_put(&positions, &(uint64_t){0}, out);
	items_put(&items, out);
	items_done(&items);
	splitter_done(&s);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct buf whole, pieces;

	decode_packets(slice_of(data, size));
	buf_init(&whole, RELAY_BYTES_MAX);
	buf_init(&pieces, RELAY_BYTES_MAX);
	split(slice_of(data, size), size, &whole);
	split(slice_of(data, size), 1 + size % 9, &pieces);
	assert(slice_eq(buf_slice(&whole), buf_slice(&pieces)));
	buf_done(&whole);
	buf_done(&pieces);
	return 0;
}
